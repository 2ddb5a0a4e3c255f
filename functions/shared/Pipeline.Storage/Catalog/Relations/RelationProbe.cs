namespace Pipeline.Storage;

/// <summary>Which objects a name has. Finding that reads no content, and takes one round of requests on a warm instance.</summary>
/// <param name="Unused">Its state if that is free or vacant; null if only reading its log tells the state.</param>
/// <param name="ViewFile">The file of a plain view, a source or a sink; null for none.</param>
/// <param name="HasObjects">Whether its folder has more than a vacant log.</param>
internal sealed record RelationProbe(NameState.Unused? Unused, ObjectInfo? ViewFile, bool HasObjects)
{
    /// <summary>For a table that this instance has cached, whether it has newer commits.</summary>
    public LogProbe? Cached { get; private init; }

    /// <summary>Whether the name is known to be free although it has a log, because of a transaction.</summary>
    public bool IsOnlyReserved { get; init; }

    /// <summary>Whether it has a Delta log that is not vacant.</summary>
    public bool HasLog => Unused is null;

    /// <summary>A <see cref="System.Diagnostics.Stopwatch"/> timestamp from before its requests.</summary>
    public long StartedAt { get; init; }

    /// <summary>Identifies the version of a table or a view; null if only reading it would tell.</summary>
    public string? Version => HasLog ? Cached?.Version : ViewFile?.ETag;

    /// <summary>False if no table has been deleted under the name, as far as its log tells.</summary>
    public bool MayFollowAnotherTable => (Unused?.Start ?? Cached?.Snapshot.Layout.FirstEntry) != 0;

    public static RelationProbe Of(LogProbe cached) => new(Unused: null, ViewFile: null, HasObjects: true) { Cached = cached };

    public static async Task<RelationProbe> ReadAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var hasObjects = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/", ct);
        var viewFile = store.FindAsync(DatasetFolders.Container, DatasetFolders.ViewOf(name), ct);
        var hasLog = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/{DeltaPath.Log}/", ct);
        await Task.WhenAll(hasObjects, viewFile, hasLog);
        if (!await hasLog) return new RelationProbe(new NameState.Free(), await viewFile, await hasObjects);

        var mayBeVacant = await DeltaLogListing.StartAsync(store, name, ct) is > 0 and var start
            && await store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(name, start), ct) is null
            && await store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(name, start - 1), ct) is not null;
        return (mayBeVacant ? await ReadVacantAsync(store, name, ct) : null) ?? new(Unused: null, await viewFile, HasObjects: true);
    }

    /// <summary>The probe of a name whose log is vacant; null if it is not.</summary>
    public static async Task<RelationProbe?> ReadVacantAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var listing = DeltaLogListing.AllAsync(store, name, ct);
        var viewFile = store.FindAsync(DatasetFolders.Container, DatasetFolders.ViewOf(name), ct);
        var hasObjects = HasMoreThanLeftoversAsync(store, name, ct);
        await Task.WhenAll(listing, viewFile, hasObjects);
        return await listing is { IsVacant: true } log ? new(new NameState.Vacant(log.Start), await viewFile, await hasObjects) : null;
    }

    // Beside a pin, a file that needs a commit to count is taken for one of the dropped table.
    private static async Task<bool> HasMoreThanLeftoversAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var (hasPins, hasTableFiles) = (false, false);
        await foreach (var file in store.ListAsync(DatasetFolders.Container, $"{name}/", ct))
        {
            if (CopyLink.IsPin(file.Path)) hasPins = true;
            else if (DatasetFolders.IsTableFile(file.Path)) hasTableFiles = true;
            else if (!DeltaPath.IsInLogFolder(file.Path)) return true;
        }

        return hasTableFiles && !hasPins;
    }
}
