using Pipeline.Grid.Journaling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Scheduling;

/// <summary>
/// Commits the calls of a single process to the log. The log has every acknowledged call, so no call waits for a prerequisite.
/// </summary>
internal sealed class LoggedCalls(GridShard shard, HostCommands hosts) : IHostCalls, ICallRouter
{
    public bool SeesOtherLeases => false;

    public Task<T> RouteAsync<T>(Func<IHostCalls, Task<T>> call, CancellationToken ct) => call(this);

    public Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct) =>
        shard.ExecuteAsync(t => hosts.Request(t, host, request), ct);

    public Task<T> ExecuteAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct) =>
        shard.ExecuteAsync(decide, ct);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
