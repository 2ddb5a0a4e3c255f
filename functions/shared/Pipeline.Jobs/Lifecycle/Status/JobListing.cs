using System.Runtime.CompilerServices;
using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Reads the jobs of the task hub in the order of their submission.</summary>
internal sealed class JobListing(JobService jobs, IEnumerable<IJobKind> kinds, TimeProvider time)
{
    // Before the first release there were no jobs; the search for older ones ends here.
    private static readonly DateTimeOffset Beginning = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // The hub lists by id; people want the newest. So we ask for windows of time that grow as they go back, and sort within each.
    // The hub's time of creation is never before the job's own: what was submitted before a window waits for its turn.
    public async IAsyncEnumerable<JobView> NewestFirstAsync(
        DurableTaskClient client, JobCursor? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var width = TimeSpan.FromHours(1);
        var waiting = new List<JobView>();
        // Clocks differ, and one may have been ahead for a while: the first window has all that is to come.
        var (from, until) = (time.GetUtcNow() - width, time.GetUtcNow().AddYears(100));
        while (until > Beginning)
        {
            var query = new OrchestrationQuery(CreatedFrom: from, CreatedTo: until, PageSize: 1000, FetchInputsAndOutputs: true);
            await foreach (var metadata in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
            {
                // The window's end is excluded, so that no job shows in two windows.
                if (metadata.CreatedAt < until && kinds.Of(metadata) is not null && !(JobMetadata.SubmittedAt(metadata) > after?.CreatedAt)
                    && await jobs.ViewAsync(metadata, cancellationToken) is { } job && after?.Precedes(job) != false)
                    waiting.Add(job);
            }
            waiting.Sort(JobCursor.NewestFirst);
            var ready = waiting.TakeWhile(job => job.CreatedAt >= from || from <= Beginning).ToList();
            waiting.RemoveRange(0, ready.Count);
            foreach (var job in ready)
                yield return job;
            width *= 4;
            (from, until) = (from - width, from);
        }
    }
}
