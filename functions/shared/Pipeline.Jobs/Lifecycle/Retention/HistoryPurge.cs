using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Pipeline.Jobs;

/// <summary>Takes what ended long ago out of the task hub, whose lists get slower with all that is in them. A job goes from the list of jobs
/// with it; its files have a period of their own.</summary>
public sealed partial class HistoryPurge(IConfiguration configuration, JobFileRetention files, TimeProvider time, ILogger<HistoryPurge> logger)
{
    /// <summary>The setting that says how long an orchestration is kept after its end; 90 days unless set.</summary>
    public const string RetentionSetting = "PipelineJobRetention";

    /// <summary>The most that one call takes away; the next goes on.</summary>
    internal const int MostAtOnce = 5_000;

    internal static readonly TimeSpan DefaultRetention = TimeSpan.FromDays(90);

    private static readonly OrchestrationRuntimeStatus[] s_ended = [OrchestrationRuntimeStatus.Completed, OrchestrationRuntimeStatus.Failed, OrchestrationRuntimeStatus.Terminated];

    /// <summary>Purges, every hour.</summary>
    [Function(nameof(HistoryPurge))]
    public async Task RunAsync([TimerTrigger("0 10 * * * *")] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        var before = time.GetUtcNow() - (Jobs.RetentionSetting.Read(configuration, RetentionSetting) ?? DefaultRetention);
        var old = new List<string>();
        var query = new OrchestrationQuery(CreatedTo: before, Statuses: s_ended, PageSize: 1000);
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
        {
            // What was created then may have ended yesterday.
            if (instance.LastUpdatedAt < before)
                old.Add(instance.InstanceId);
            if (old.Count == MostAtOnce)
                break;
        }

        // One by one, parts of jobs too: not every task hub takes an instance's children with it.
        foreach (var id in old)
            await client.PurgeInstanceAsync(id, cancellationToken);
        if (old.Count > 0)
            LogPurged(old.Count, before);
    }

    /// <summary>Deletes the files of old jobs, as a daily maintenance duty.</summary>
    internal Task ExpireFilesAsync(DurableTaskClient client, CancellationToken ct) => files.SweepAsync(client, ct);

    [LoggerMessage(1, LogLevel.Information, "Purged {Count} orchestrations that ended before {Before:u} from the task hub")]
    private partial void LogPurged(int count, DateTimeOffset before);
}
