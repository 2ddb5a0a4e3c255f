using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Finds the last jobs of subscriptions and schedules that export. A monthly report's job is rarely a recent one.</summary>
internal sealed class StandingExports(JobService jobs, IObjectStore store, DurableTaskClient client)
{
    /// <summary>The ids of the last jobs of the subscriptions that export.</summary>
    public async Task<IEnumerable<string>> ListSubscribedAsync(CancellationToken ct)
    {
        var subscriptions = new SubscriptionStore(jobs, store);
        var exporting = (await subscriptions.ListAsync(ct)).FindAll(one => one.LeavesBy.Count > 0);
        var views = await Concurrent.SelectAsync(exporting, one => subscriptions.ViewAsync(one, [], ct), ct);
        return views.Select(view => view.LastJobId).OfType<string>();
    }

    /// <summary>A job, or the steps of a workflow, as far as they still exist and the user may see them.</summary>
    public async Task<List<JobView>> FindRunsAsync(string jobId, CancellationToken ct)
    {
        if (await FindAsync(jobId, ct) is not { } job) return [];
        if (job.Kind != WorkflowSpec.Kind) return [job];
        // The ids of a workflow's steps start with the workflow's id.
        var ids = await store.ListAsync(JobFiles.Container, jobId, ct).Select(file => file.Path.Split('/')[0]).Distinct().ToListAsync(ct);
        return [.. (await Concurrent.SelectAsync(ids, id => FindAsync(id, ct), ct)).OfType<JobView>()];
    }

    private async Task<JobView?> FindAsync(string id, CancellationToken ct) =>
        await jobs.Access.AllowsAsync(DataUse.Result(id), ct) ? await jobs.FindAsync(client, id, ct) : null;
}
