namespace Pipeline.Streams;

/// <summary>The ownership of an app that runs as one process: it owns every partition, and stores nothing.</summary>
internal sealed class SoleOwnership : IPartitionOwnership, IPartitionOwners
{
    public TimeSpan AdoptionDelay => TimeSpan.Zero;

    public Task RenewAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<bool> TryAcquireAsync(StreamPlace place, bool requestsHandover, CancellationToken cancellationToken) =>
        Task.FromResult(true);

    public Task AcquireAsync(StreamPlace place, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<bool> IsOwnerAsync(StreamPlace place, CancellationToken cancellationToken) => Task.FromResult(true);

    public Task ReleaseAsync(StreamPlace place, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IPartitionOwners> ListAsync(CancellationToken cancellationToken) => Task.FromResult<IPartitionOwners>(this);

    public Task SweepAsync(IEnumerable<ActiveStream> streams, CancellationToken cancellationToken) => Task.CompletedTask;

    public bool IsFree(StreamPlace place) => true;

    public bool IsExpired(StreamPlace place) => false;

    public bool MayRetain(StreamPlace place) => true;

    public Task ReleaseUnusedAsync(IEnumerable<StreamPlace> used, CancellationToken cancellationToken) => Task.CompletedTask;
}
