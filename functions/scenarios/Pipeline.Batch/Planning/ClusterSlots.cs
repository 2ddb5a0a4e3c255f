using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>How many tasks the members of a cluster run at once. Cached, because counting reads the heartbeat of every member.</summary>
internal sealed class ClusterSlots(TaskPlacement placement, TimeProvider time)
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(10);

    private volatile Sample? _last;

    /// <summary>The number of slots; null if the app is no cluster, or no member runs tasks yet.</summary>
    public async Task<int?> CountAsync(CancellationToken cancellationToken)
    {
        if (_last is { } last && time.GetElapsedTime(last.Timestamp) < s_maxAge)
            return last.Slots;
        var members = await placement.FindMembersAsync([], cancellationToken);
        int? slots = members is { Count: > 0 } ? members.Sum(member => member.Slots) : null;
        _last = new Sample(slots, time.GetTimestamp());
        return slots;
    }

    private sealed record Sample(int? Slots, long Timestamp);
}
