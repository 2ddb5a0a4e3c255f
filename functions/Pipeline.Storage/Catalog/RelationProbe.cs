namespace Pipeline.Storage;

/// <summary>Which objects a name has. Finding that takes one round of concurrent requests, and reads no content.</summary>
/// <param name="HasLog">Whether it has a Delta log.</param>
/// <param name="ViewFile">The file of a plain view, a source or a sink; null for none.</param>
/// <param name="HasObjects">Whether anything is in its folder.</param>
internal sealed record RelationProbe(bool HasLog, ObjectInfo? ViewFile, bool HasObjects)
{
    /// <summary>For a table that this instance has cached, whether it has newer commits.</summary>
    public LogProbe? Cached { get; private init; }

    /// <summary>Whether the name is known to be free although it has a log, because of a transaction.</summary>
    public bool IsVacant { get; init; }

    /// <summary>Identifies the version of a table or a view; null if only reading it would tell.</summary>
    public string? Version => HasLog ? Cached?.Version : ViewFile?.ETag;

    public static RelationProbe Of(LogProbe cached) => new(HasLog: true, ViewFile: null, HasObjects: true) { Cached = cached };

    public static async Task<RelationProbe> ReadAsync(IObjectStore store, string name, CancellationToken ct)
    {
        var hasObjects = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/", ct);
        var viewFile = store.FindAsync(DatasetFolders.Container, ViewFiles.PathOf(name), ct);
        var hasLog = store.HasObjectsAsync(DatasetFolders.Container, $"{name}/{DeltaPath.Log}/", ct);
        await Task.WhenAll(hasObjects, viewFile, hasLog);
        return new RelationProbe(await hasLog, await viewFile, await hasObjects || await hasLog);
    }
}
