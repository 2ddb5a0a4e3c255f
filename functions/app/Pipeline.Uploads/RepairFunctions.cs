using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Repairs datasets that version 1.0 wrote.</summary>
public sealed class RepairFunctions(DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>
    /// Makes a dataset from Pipeline 1.0 readable by other engines: creates its Delta log, drops column mapping, and converts files whose
    /// types differ from the schema. It changes nothing if the dataset is already valid.
    /// </summary>
    [Function("RepairDataset")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(DatasetView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> RepairAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/datasets/{name}/repair")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var table = await tables.RepairAsync(name, cancellationToken);
        return await CommitResponse.CreateAsync(table, () => datasets.DescribeAsync(name, cancellationToken));
    }
}
