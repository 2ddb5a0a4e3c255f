using System.Runtime.CompilerServices;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Looks at the task hub, and tells how many orchestrations run, which have not moved for long and which jobs
/// have failed since the last look: in logs by their ids, in figures for alerts (see <see cref="PipelineMeter"/>).
/// The timer <c>SampleMetrics</c> does so every five minutes.</summary>
public sealed partial class JobWatch(IEnumerable<IJobKind> kinds, IConfiguration configuration, TimeProvider time, ILogger<JobWatch> logger)
{
    /// <summary>The setting that says after how long without a step an orchestration counts as stuck; 26 hours unless set: a task may take 24.</summary>
    public const string StuckAfterSetting = "PipelineStuckAfter";

    // Above what a task may take. What waits by looking again and again (a grid job for volunteers, an upload for its end) moves much oftener.
    internal static readonly TimeSpan UsualStuckAfter = TimeSpan.FromHours(26);

    // A look costs no more than this, however much is in the task hub.
    internal const int MostLookedAt = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    // Jobs older than this are not looked through again for failures.
    private static readonly TimeSpan OldestJob = TimeSpan.FromDays(30);

    /// <summary>Looks.</summary>
    public async Task RunAsync(TimerInfo timer, DurableTaskClient client, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var query = new OrchestrationQuery(
            Statuses: [OrchestrationRuntimeStatus.Running, OrchestrationRuntimeStatus.Pending], PageSize: 1000);
        Report(await FirstAsync(client, query, cancellationToken).ToListAsync(cancellationToken), []);
        await LookForFailuresAsync(client, timer?.ScheduleStatus?.Last is { Year: > 2000 } last ? new DateTimeOffset(last.ToUniversalTime()) : now - Interval, now, cancellationToken);
    }

    /// <summary>Tells of orchestrations and new failures that were read already.</summary>
    internal void Report(IReadOnlyList<OrchestrationMetadata> running, IEnumerable<JobView> failed)
    {
        var stuckBefore = time.GetUtcNow() - StuckAfter();
        var stuck = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var instance in running)
        {
            if (instance.LastUpdatedAt >= stuckBefore)
                continue;
            stuck[instance.Name] = stuck.GetValueOrDefault(instance.Name) + 1;
            LogStuck(instance.Name, instance.InstanceId, instance.LastUpdatedAt);
        }

        PipelineMeter.OrchestrationsRunning.Record(running.Count);
        foreach (var (orchestrator, count) in stuck)
            PipelineMeter.OrchestrationsStuck.Record(count, new KeyValuePair<string, object?>("orchestrator", orchestrator));
        foreach (var job in failed)
            ReportFailed(job.Kind, job.Id, job.UpdatedAt);
    }

    private async Task LookForFailuresAsync(DurableTaskClient client, DateTimeOffset since, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var query = new OrchestrationQuery(CreatedFrom: now - OldestJob, Statuses: [OrchestrationRuntimeStatus.Failed], PageSize: 1000);
        await foreach (var instance in FirstAsync(client, query, cancellationToken))
        {
            if (instance.LastUpdatedAt <= since || instance.LastUpdatedAt > now
                || await client.GetInstanceAsync(instance.InstanceId, getInputsAndOutputs: true, cancellationToken) is not { } whole
                || kinds.Of(whole) is not { } kind || IsCancelled(whole))
            {
                continue;
            }
            ReportFailed(kind.Kind, instance.InstanceId, instance.LastUpdatedAt);
        }
    }

    private void ReportFailed(string kind, string id, DateTimeOffset at)
    {
        PipelineMeter.JobsFailed.Add(1, new KeyValuePair<string, object?>("kind", kind));
        LogFailed(kind, id, at);
    }

    private async IAsyncEnumerable<OrchestrationMetadata> FirstAsync(DurableTaskClient client, OrchestrationQuery query, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var looked = 0;
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
        {
            yield return instance;
            if (++looked < MostLookedAt)
                continue;
            LogTooMany(MostLookedAt, string.Join(" or ", query.Statuses!));
            yield break;
        }
    }

    // A cancelled job may end by the word of its tasks, which is a failure to the task hub alone.
    private static bool IsCancelled(OrchestrationMetadata job) =>
        job.SerializedCustomStatus is not (null or "null") && job.ReadCustomStatusAs<JobState>()?.Error is { IsCancellation: true };

    private TimeSpan StuckAfter()
    {
        if (configuration[StuckAfterSetting] is not { Length: > 0 } text)
            return UsualStuckAfter;
        return Duration.TryParse(text, out var after) && after > TimeSpan.Zero
            ? after
            : throw new StorageException($"The setting {StuckAfterSetting} is '{text}'; it must be a duration such as 6h.");
    }

    [LoggerMessage(1, LogLevel.Warning, "Orchestration {Orchestrator} '{InstanceId}' has made no progress since {LastUpdatedAt:u}")]
    private partial void LogStuck(string orchestrator, string instanceId, DateTimeOffset lastUpdatedAt);

    [LoggerMessage(2, LogLevel.Warning, "The {Kind} job '{InstanceId}' failed at {At:u}")]
    private partial void LogFailed(string kind, string instanceId, DateTimeOffset at);

    [LoggerMessage(3, LogLevel.Warning, "More than {Count} orchestrations are {Status}; the rest are not checked")]
    private partial void LogTooMany(int count, string status);
}
