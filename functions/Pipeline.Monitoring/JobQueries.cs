using System.Runtime.CompilerServices;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;

namespace Pipeline.Monitoring;

/// <summary>Finds the jobs that monitoring reports on, in the task hub.</summary>
internal sealed class JobQueries(JobService jobs, IEnumerable<IJobKind> kinds, TimeProvider time)
{
    private static readonly TimeSpan s_maxJobAge = TimeSpan.FromDays(30);

    /// <summary>The names of all job kinds.</summary>
    public IEnumerable<string> Kinds => kinds.Select(kind => kind.Kind);

    /// <summary>The kind of each job that is pending or running.</summary>
    public IAsyncEnumerable<string> ActiveKindsAsync(DurableTaskClient client)
    {
        OrchestrationRuntimeStatus[] active = [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running];
        return client.GetAllInstancesAsync(new OrchestrationQuery(Statuses: active, PageSize: 1000, FetchInputsAndOutputs: true))
            .Select(instance => kinds.Of(instance)?.Kind).OfType<string>();
    }

    /// <summary>The jobs that failed after a time. Errors that may quote data with a policy are withheld.</summary>
    public async IAsyncEnumerable<JobView> FailedAsync(
        DurableTaskClient client, DateTimeOffset after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var query = new OrchestrationQuery(
            CreatedFrom: time.GetUtcNow() - s_maxJobAge, Statuses: [OrchestrationRuntimeStatus.Failed], PageSize: 1000);
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
        {
            if (instance.LastUpdatedAt > after
                && await jobs.FindAsync(client, instance.InstanceId, cancellationToken) is { Status: JobStatus.Failed } job)
            {
                yield return job;
            }
        }
    }
}
