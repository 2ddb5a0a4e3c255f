using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace Pipeline.Uploads;

/// <summary>
/// Requests that may outlast the 230 seconds that Azure allows. A client that sends <c>Prefer: respond-async</c> (RFC 7240)
/// gets 202 and the URL of an operation, which returns the request's own response when it is done. Other clients wait for the response.
/// </summary>
public static class OperationFunctions
{
    /// <summary>The description of the header of 202.</summary>
    internal const string Location = "Location: The URL of the operation. Only with the request header Prefer: respond-async.";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>Returns the response of a request that continues in the background. Waits up to 20 seconds; 202 if it is
    /// still running.</summary>
    [Function("GetOperation")]
    [RequiresRole(Role.Submitter)]
    [Answers(201, typeof(UploadedFile))]
    [Answers(202)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public static async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/operations/{id}")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        if (!Guid.TryParseExact(id, "N", out var guid)
            || await client.GetInstanceAsync(InstanceOf(guid), cancellationToken) is not { Name: OperationOrchestrator.Name })
            return Responses.NotFound($"There is no operation '{id}'.");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(MaxWait);
        OrchestrationMetadata ended;
        try
        {
            ended = await client.WaitForInstanceCompletionAsync(InstanceOf(guid), getInputsAndOutputs: true, timeout.Token);
        }
        catch (Exception) when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return Accepted(request, guid);
        }

        if (ended.RuntimeStatus != OrchestrationRuntimeStatus.Completed)
        {
            return Responses.Problem(ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable,
                $"The operation did not complete. Send its request again. {ended.FailureDetails?.ErrorMessage}".TrimEnd());
        }

        var response = ended.ReadOutputAs<OperationResponse>()!;
        return response.Body is null ? new StatusCodeResult(response.Status)
            : new ContentResult { StatusCode = response.Status, ContentType = response.ContentType, Content = response.Body };
    }

    /// <summary>The size above which a request runs in the background: 0 with the preference <c>wait=0</c>, and null if it
    /// must not.</summary>
    internal static long? Threshold(HttpRequest request, long defaultSize)
    {
        var preferences = request.Headers.GetCommaSeparatedValues("Prefer").ToHashSet(StringComparer.OrdinalIgnoreCase);
        return !preferences.Contains("respond-async") ? null : preferences.Contains("wait=0") ? 0 : defaultSize;
    }

    /// <summary>Starts an operation.</summary>
    internal static async Task<IActionResult> StartAsync(
        HttpRequest request, DurableTaskClient client, DatasetOperation operation, CancellationToken cancellationToken)
    {
        var id = Guid.NewGuid();
        await client.ScheduleNewOrchestrationInstanceAsync(
            OperationOrchestrator.Name, operation, new StartOrchestrationOptions(InstanceOf(id)), cancellationToken);
        return Accepted(request, id);
    }

    private static string InstanceOf(Guid id) => $"operation-{id:N}";

    private static StatusCodeResult Accepted(HttpRequest request, Guid id)
    {
        request.HttpContext.Response.Headers.Location = $"{request.PathBase}/api/operations/{id:N}";
        return new StatusCodeResult(StatusCodes.Status202Accepted);
    }
}
