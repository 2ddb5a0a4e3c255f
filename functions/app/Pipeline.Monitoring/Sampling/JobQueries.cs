using Microsoft.DurableTask.Client;
using Pipeline.Jobs;

namespace Pipeline.Monitoring;

/// <summary>The task hub at one time.</summary>
/// <param name="At">The time.</param>
/// <param name="Running">The orchestrations that are pending or running.</param>
/// <param name="ActiveKinds">The kind of each that is a job.</param>
/// <param name="Failed">The jobs that failed recently. Errors that may quote data with a policy are withheld.</param>
internal sealed record JobSample(
    DateTimeOffset At, IReadOnlyList<OrchestrationMetadata> Running, IReadOnlyList<string> ActiveKinds, IReadOnlyList<JobView> Failed);

/// <summary>Finds the jobs that monitoring reports on. In Azure Tables, each query by status scans all instances.</summary>
internal sealed class JobQueries(JobService jobs, IEnumerable<IJobKind> kinds, TimeProvider time)
{
    /// <summary>How far back a sample has all failures.</summary>
    public static readonly TimeSpan FailureWindow = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_maxJobAge = TimeSpan.FromDays(30);

    /// <summary>The names of all job kinds.</summary>
    public IEnumerable<string> Kinds => kinds.Select(kind => kind.Kind);

    /// <summary>Takes a sample, which also has the failures after a time that lies further back.</summary>
    public async Task<JobSample> ReadAsync(DurableTaskClient client, DateTimeOffset? failedAfter, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var after = failedAfter < now - FailureWindow ? failedAfter.Value : now - FailureWindow;
        OrchestrationRuntimeStatus[] active = [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running];
        var running = await client
            .GetAllInstancesAsync(new OrchestrationQuery(Statuses: active, PageSize: 1000, FetchInputsAndOutputs: true))
            .Take(JobWatch.MostLookedAt).ToListAsync(cancellationToken);
        var failed = new List<JobView>();
        var query = new OrchestrationQuery(CreatedFrom: now - s_maxJobAge, Statuses: [OrchestrationRuntimeStatus.Failed], PageSize: 1000);
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
        {
            if (instance.LastUpdatedAt > after
                && await jobs.FindAsync(client, instance.InstanceId, cancellationToken) is { Status: JobStatus.Failed } job)
                failed.Add(job);
        }

        return new JobSample(now, running, [.. running.Select(instance => kinds.Of(instance)?.Kind).OfType<string>()], failed);
    }
}
