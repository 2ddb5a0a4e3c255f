namespace Pipeline.Jobs;

/// <summary>The approximate cost of running a job on Azure, estimated from its plan.</summary>
/// <param name="Instances">The maximum number of concurrent instances.</param>
/// <param name="Executions">The number of function executions.</param>
/// <param name="GigabyteSeconds">Instance memory multiplied by execution time, in GB-seconds.</param>
/// <param name="Writes">Write and list operations in Blob storage.</param>
/// <param name="Reads">Read operations in Blob storage.</param>
/// <param name="HubOperations">Operations on the queues and tables of the task hub.</param>
/// <param name="BytesRead">Bytes read from Blob storage.</param>
/// <param name="Dollars">The total cost in US dollars.</param>
/// <param name="Prices">The price list used.</param>
public sealed record PlanCost(
    int Instances,
    long Executions,
    double GigabyteSeconds,
    long Writes,
    long Reads,
    long HubOperations,
    long BytesRead,
    double Dollars,
    string Prices);
