namespace Pipeline.Grid.Scheduling;

/// <summary>Gives the calls of a shard's hosts to what decides them.</summary>
internal interface ICallRouter : IAsyncDisposable
{
    /// <summary>Whether other instances hold units, which they release without a commit.</summary>
    bool SeesOtherLeases { get; }

    /// <exception cref="GridRefusedException">Too many calls wait.</exception>
    Task<T> RouteAsync<T>(Func<IHostCalls, Task<T>> call, CancellationToken ct);
}
