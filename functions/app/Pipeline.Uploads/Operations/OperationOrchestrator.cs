using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;

namespace Pipeline.Uploads;

/// <summary>Runs a request in the background.</summary>
public static class OperationOrchestrator
{
    /// <summary>The function's name.</summary>
    internal const string Name = "DatasetOperation";

    /// <summary>Runs the operation. Parts are removed in a step of their own, so that a repeated assembly still finds them.</summary>
    [Function(Name)]
    public static async Task<OperationResponse> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context,
        DatasetOperation operation)
    {
        // An interrupted deletion can be taken over after a minute.
        var retries = TaskOptions.FromRetryPolicy(new RetryPolicy(6, TimeSpan.FromSeconds(5), 2));
        var response = await context.CallActivityAsync<OperationResponse>(nameof(OperationActivities.RunOperation), operation, retries);
        if (response.Status == StatusCodes.Status201Created)
            await context.CallActivityAsync(nameof(OperationActivities.RemoveUploadParts), operation, retries);
        return response;
    }
}
