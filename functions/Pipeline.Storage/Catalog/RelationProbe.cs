namespace Pipeline.Storage;

/// <summary>Which objects a name has. Finding that reads no content, and takes one round of requests on a warm instance.</summary>
/// <param name="HasLog">Whether it has a Delta log that is not <see cref="LogFolder.IsVacant">vacant</see>.</param>
/// <param name="ViewFile">The file of a plain view, a source or a sink; null for none.</param>
/// <param name="HasObjects">Whether its folder has more than a vacant log.</param>
internal sealed record RelationProbe(bool HasLog, ObjectInfo? ViewFile, bool HasObjects)
{
    /// <summary>For a table that this instance has cached, whether it has newer commits.</summary>
    public LogProbe? Cached { get; private init; }

    /// <summary>Whether the name is known to be free although it has a log, because of a transaction.</summary>
    public bool IsVacant { get; init; }

    /// <summary>Without a log, the entry at which a new table begins.</summary>
    public long? LogStart { get; private init; }

    /// <summary>A <see cref="System.Diagnostics.Stopwatch"/> timestamp from before its requests.</summary>
    public long StartedAt { get; init; }

    /// <summary>Identifies the version of a table or a view; null if only reading it would tell.</summary>
    public string? Version => HasLog ? Cached?.Version : ViewFile?.ETag;

    /// <summary>False if no table has been deleted under the name, as far as its log tells.</summary>
    public bool MayFollowAnotherTable => (LogStart ?? Cached?.Snapshot.Layout.FirstEntry) != 0;

    public static RelationProbe Of(LogProbe cached) => new(HasLog: true, ViewFile: null, HasObjects: true) { Cached = cached };

    public static async Task<RelationProbe> ReadAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var hasObjects = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/", ct);
        var viewFile = store.FindAsync(DatasetFolders.Container, ViewFiles.PathOf(name), ct);
        var hasLog = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/{DeltaPath.Log}/", ct);
        await Task.WhenAll(hasObjects, viewFile, hasLog);
        if (!await hasLog) return new RelationProbe(HasLog: false, await viewFile, await hasObjects) { LogStart = 0 };

        var mayBeVacant = await DeltaLogListing.StartAsync(store, name, ct) is > 0 and var start
            && await store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(name, start), ct) is null
            && await store.FindAsync(DatasetFolders.Container, DeltaPath.Commit(name, start - 1), ct) is not null;
        return (mayBeVacant ? await ReadVacantAsync(store, name, ct) : null) ?? new(HasLog: true, await viewFile, HasObjects: true);
    }

    /// <summary>The probe of a name whose log is vacant; null if it is not.</summary>
    public static async Task<RelationProbe?> ReadVacantAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var listing = DeltaLogListing.AllAsync(store, name, ct);
        var viewFile = store.FindAsync(DatasetFolders.Container, ViewFiles.PathOf(name), ct);
        var hasObjects = HasMoreThanLeftoversAsync(store, name, ct);
        await Task.WhenAll(listing, viewFile, hasObjects);
        return await listing is { IsVacant: true } log
            ? new(HasLog: false, await viewFile, await hasObjects) { LogStart = log.Start } : null;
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
