using Pipeline.Grid.Journaling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Scheduling;

/// <summary>Commits calls to the shard's log. It knows all that was acknowledged, and so meets every prerequisite.</summary>
internal sealed class LoggedCalls(GridShard shard, HostCommands hosts) : IHostCalls
{
    public Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct) =>
        shard.ExecuteMergedAsync(t => hosts.Request(t, host, request), ct);

    public Task<T> ExecuteAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct) =>
        shard.ExecuteMergedAsync(decide, ct);
}
