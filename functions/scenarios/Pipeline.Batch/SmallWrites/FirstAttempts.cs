using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Decides which attempt to plan a job is its <see cref="FirstAttempt"/>: the one that stores the plan.</summary>
internal sealed class FirstAttempts(BatchPublisher publisher, JobPlans plans, TimeProvider time)
{
    /// <summary>Stores a plan, and meanwhile fetches all that its commit needs.</summary>
    /// <returns>The plan that holds; the attempt is null if that is another one.</returns>
    public async Task<(BatchPlan Plan, FirstAttempt? Attempt)> StoreAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var store = publisher.Store;
        var resolved = publisher.Datasets.Relations.ForCommit();
        var dataset = plan.WrittenRows is null ? null : plan.Output!.Dataset;
        var marker = dataset is null ? Task.FromResult<ObjectInfo?>(null) : SuccessMarkers.FindAsync(store, dataset, ct);
        await using var cancellation = JobCancellation.Watch(store, run.JobId, time, ct);
        var storing = plans.WriteAsync(run, plan, ct);
        await Task.WhenAll(
            storing, marker, cancellation.IsJobCancelledAsync(), resolved.PrefetchAsync([], dataset is null ? [] : [dataset], ct),
            IGuardedStore.PrefetchAsync(store, JobFiles.Results, BatchFiles.Summary(run), ct));
        var stored = await storing;
        return (stored, ReferenceEquals(stored, plan) ? new FirstAttempt(resolved, await marker) : null);
    }
}
