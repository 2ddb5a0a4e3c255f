namespace Pipeline.Storage;

/// <summary>Commits so that all readers see the version at once.</summary>
internal sealed class PublishingCommitter(DeltaLog log) : ICommitter
{
    public string FileOwner => "";

    public bool MayCreate(NameState state) => state is NameState.Unused;

    public async Task<CommitResult> TryCommitAsync(
        string dataset, DeltaSnapshot? before, string operation, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        string? id = null, long? start = null) =>
        await log.Transitions.TryCommitAsync(dataset, before, await log.InfoOfUserAsync(before, operation, id, ct), actions, start, ct);

    public Task NotifyAsync(string dataset, CancellationToken ct) => SuccessMarkers.WriteAsync(log.Store, dataset, ct);

    public Task NotifyAsync(string dataset, ObjectInfo? marker, CancellationToken ct) =>
        SuccessMarkers.ReplaceAsync(log.Store, dataset, marker, ct);
}
