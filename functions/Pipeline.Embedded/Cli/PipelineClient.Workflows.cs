using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The steps of a workflow.</summary>
    public Task<WorkflowSteps> GetStepsAsync(string id, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, $"{JobPath(id)}/steps", null, CliJson.Default.WorkflowSteps, cancellationToken);

    /// <summary>The latest runs of a schedule.</summary>
    public Task<ScheduleRuns> ListScheduleRunsAsync(string name, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, $"api/schedules/{Segment(name, "schedule name")}/runs", null, CliJson.Default.ScheduleRuns, cancellationToken);

    /// <summary>Continues a workflow with a corrected spec.</summary>
    public Task<JobAccepted> RestartAsync(string id, ReadOnlyMemory<byte> spec, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, $"{JobPath(id)}/restart?corrected=1", Json(spec), CliJson.Default.JobAccepted, cancellationToken);

    /// <summary>Starts a backfill.</summary>
    public Task<JobAccepted> BackfillAsync(ReadOnlyMemory<byte> spec, BackfillRange range, CancellationToken ct) => SendAsync(
        HttpMethod.Post, $"api/backfills?from={range.From:O}&to={range.To:O}&parallel={range.Parallel}&rerun={(range.Rerun ? 1 : 0)}",
        Json(spec), CliJson.Default.JobAccepted, ct);

    /// <summary>All subscriptions.</summary>
    public Task<SubscriptionList> ListSubscriptionsAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/subscriptions", null, CliJson.Default.SubscriptionList, cancellationToken);

    /// <summary>Creates or replaces a subscription.</summary>
    public Task<SubscriptionView> SubscribeAsync(string name, ReadOnlyMemory<byte> spec, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, SubscriptionPath(name), Json(spec), CliJson.Default.SubscriptionView, cancellationToken);

    /// <summary>Deletes a subscription.</summary>
    public Task DeleteSubscriptionAsync(string name, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, SubscriptionPath(name), null, cancellationToken);

    private string SubscriptionPath(string name) => $"api/subscriptions/{Segment(name, "subscription name")}";
}
