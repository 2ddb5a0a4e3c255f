using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>How many programs may run on all instances together, and whose turn it is.</summary>
/// <param name="Max">The limit for a job that has a running task.</param>
/// <param name="MaxForFirst">The limit for one that has none.</param>
internal sealed record ProgramQuota(int Max, int MaxForFirst)
{
    /// <summary>For instances without spare slots: a quarter stays free for other jobs.</summary>
    public static ProgramQuota Within(int slots) => new(Math.Max(1, slots - Math.Max(1, slots / 4)), Math.Max(1, slots - 1));

    public static ProgramQuota For(IReadOnlyList<ClusterMember> members)
    {
        var slots = members.Sum(member => member.Slots);
        var spares = members.Count(member => member.Slots > 1);
        return spares == 0 ? Within(slots) : new ProgramQuota(slots, slots + spares);
    }

    /// <summary>Why a task must wait; null if it may start.</summary>
    public SlotRefusal? Judge(SlotClaim task, IReadOnlyList<SlotClaim> others)
    {
        var running = others.Where(claim => !claim.IsWaiting).ToList();
        var byOwner = running.CountBy(claim => claim.Share.Owner).ToDictionary();
        var byJob = running.CountBy(claim => claim.Share.Job).ToDictionary();
        var free = FreeFor(task);
        if (free <= 0)
            return new SlotRefusal($"waiting for a slot; programs use {running.Count}");

        var ahead = others
            .Where(claim => claim.IsWaiting && claim.Share.Job != task.Share.Job)
            .Where(claim => FreeFor(claim) > 0 && Rank(claim).CompareTo(Rank(task)) < 0).ToList();
        // It may pass jobs that wait for something that it does not take, if a slot remains for each.
        var competes = ahead.Exists(claim => claim.Labels == task.Labels && (task.Reserves || !claim.Reserves));
        return competes || free <= ahead.Count ? new SlotRefusal("waiting for its turn behind other jobs") : null;

        int FreeFor(SlotClaim claim) => (byJob.ContainsKey(claim.Share.Job) ? Max : MaxForFirst) - running.Count;

        (int, double, long) Rank(SlotClaim claim) =>
            (byOwner.GetValueOrDefault(claim.Share.Owner), byJob.GetValueOrDefault(claim.Share.Job) / claim.Share.Weight(), claim.Since);
    }
}
