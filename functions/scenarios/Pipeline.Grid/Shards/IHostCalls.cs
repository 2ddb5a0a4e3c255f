using Pipeline.Grid.Journaling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Scheduling;

/// <summary>Decides the calls of a shard's hosts, and makes them durable.</summary>
internal interface IHostCalls
{
    Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct);

    /// <summary>Runs any other command, on a state that knows what the prerequisites ask for.</summary>
    Task<T> ExecuteAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct);
}
