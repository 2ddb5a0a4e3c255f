using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Decides whether a job's tasks go to pools, and to which. The app's own instances come first if they have the labels.</summary>
internal sealed class PoolPlacement(TaskPlacement instances, PoolStore pools, PoolRules rules, RunnerPresence presence, TimeProvider time)
{
    /// <summary>Whether tasks with some labels go to pools.</summary>
    public async Task<bool> UsesPoolsAsync(IReadOnlyList<string> labels, CancellationToken ct) =>
        labels.Count > 0 && !await instances.HasAsync(labels, ct) && (await pools.ListAsync(ct)).Any(pool => pool.Has(labels));

    /// <summary>The runners for tasks with some labels.</summary>
    public async Task<RunnerSite> FindSiteAsync(IReadOnlyList<string> labels, CancellationToken ct)
    {
        if (await UsesPoolsAsync(labels, ct))
            return RunnerSite.Pools;
        return labels.Count > 0 && instances.IsCluster ? RunnerSite.Members : RunnerSite.None;
    }

    /// <summary>The slots of the runners that are up in the pools with some labels.</summary>
    public async Task<int> CountSlotsAsync(IReadOnlyList<string> labels, CancellationToken ct)
    {
        var slots = 0L;
        foreach (var pool in (await pools.ListAsync(ct)).Where(pool => pool.Has(labels)))
            slots += (await presence.ListAsync(pool, ct)).Where(one => time.GetUtcNow() <= one.DueAt).Sum(one => (long)one.State.Slots);
        return (int)Math.Min(slots, int.MaxValue);
    }

    /// <summary>Checks where the current user's job can run, and returns whether that is on pools.</summary>
    /// <exception cref="SpecException">Nothing has the labels.</exception>
    /// <exception cref="DataPolicyException">No pool with the labels may run the job.</exception>
    public async Task<bool> CheckAsync(IReadOnlyList<string> labels, Func<DataUse> use, CancellationToken ct)
    {
        if (!await UsesPoolsAsync(labels, ct))
        {
            if (labels.Count > 0)
                await instances.CheckAsync(labels, (await pools.ListAsync(ct)).SelectMany(pool => pool.Labels), ct);
            return false;
        }
        await FindAsync(labels, await AccessContext.FindUserAsync(ct), [.. use().Subjects], ct);
        return true;
    }

    /// <summary>The pools that may run a task; at least one.</summary>
    /// <exception cref="SpecException">No pool has the labels.</exception>
    /// <exception cref="DataPolicyException">No pool with the labels may run the task.</exception>
    public async Task<List<RunnerPool>> FindAsync(
        IReadOnlyList<string> labels, Identity? user, IReadOnlyList<string> subjects, CancellationToken ct)
    {
        var allowed = new List<RunnerPool>();
        Exception? denial = null;
        foreach (var pool in (await pools.ListAsync(ct)).Where(pool => pool.Has(labels)))
        {
            if (await rules.FindDenialAsync(pool, user, subjects, ct) is { } found)
                denial ??= found;
            else
                allowed.Add(pool);
        }
        return allowed.Count > 0 ? allowed : throw denial ?? new SpecException(
            "/requires", $"No pool has the labels {string.Join(", ", labels)} any more. Add one with 'pipeline pools add'.");
    }
}
