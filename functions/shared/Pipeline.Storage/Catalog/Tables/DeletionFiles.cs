namespace Pipeline.Storage;

/// <summary>
/// Chooses the objects that a deletion removes, outside the log. What others have just written for the next dataset stays.
/// </summary>
/// <param name="deleting">The deletion.</param>
/// <param name="isAbandoned">Whether a data file is too old to be waiting for its commit.</param>
/// <param name="abandonedAt">For a takeover, the last sign of the former writer. Blobs that were copied after it stay.</param>
internal sealed class DeletionFiles(NameState.Deleting deleting, Func<ObjectInfo, bool> isAbandoned, DateTimeOffset? abandonedAt)
{
    private readonly string _dataset = deleting.Version.Dataset;
    private readonly HashSet<string> _logged = deleting.Version.LoggedObjects();

    /// <summary>The objects to remove, among those of the dataset's folder.</summary>
    public IEnumerable<ObjectInfo> Among(List<ObjectInfo> folder)
    {
        var all = folder.FindAll(file => !DeltaPath.IsInLogFolder(file.Path));
        var spared = WithOrigins(all.Where(AwaitsCommit).Select(file => file.Path));
        var isInScope = InScope();
        var isRemoved = all.ToLookup(file => !spared.Contains(file.Path) && !IsCopiedAfterAbandonment(file) && isInScope(file.Path));
        var removed = isRemoved[true].Select(file => file.Path).Concat(InheritedPolicy.UnusedAmong(isRemoved[false]));
        return all.IntersectBy(removed, file => file.Path);
    }

    private Predicate<string> InScope() => deleting.Mark.Scope switch
    {
        DeletionScope.Renamed => path => !IsCopiedBlob(path),
        DeletionScope.Table => path => path != DatasetFolders.ViewOf(_dataset),
        DeletionScope.Log => WithOrigins(_logged).Contains,
        DeletionScope.Copy => WithOrigins(_logged).Concat(TableCopy.Settings.Select(name => $"{_dataset}/{name}")).ToHashSet().Contains,
        _ => _ => true,
    };

    private bool AwaitsCommit(ObjectInfo file) =>
        DatasetFolders.IsTableFile(file.Path) && !_logged.Contains(file.Path) && !isAbandoned(file);

    private bool IsCopiedAfterAbandonment(ObjectInfo file) => file.LastModified > abandonedAt && IsCopiedBlob(file.Path);

    private bool IsCopiedBlob(string path) =>
        !DatasetFolders.IsHiddenFile(path) && !DatasetFolders.IsTableFile(path) && !_logged.Contains(path);

    private HashSet<string> WithOrigins(IEnumerable<string> paths) =>
        [.. paths.SelectMany(path => new[] { path, DatasetFolders.OriginsOf(_dataset, path) })];
}
