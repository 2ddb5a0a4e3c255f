namespace Pipeline.Storage;

/// <summary>A store that lists the folders of a container without their objects.</summary>
internal interface IFolderStore
{
    /// <inheritdoc cref="FolderListing.ListFoldersAsync"/>
    Task<List<string>> ListFoldersAsync(string container, string prefix, CancellationToken ct);

    /// <inheritdoc cref="FolderListing.HasObjectsAsync"/>
    Task<bool> HasObjectsAsync(string container, string folder, CancellationToken ct);
}

/// <summary>Asks any store about its folders. One that is no <see cref="IFolderStore"/>, such as a user's own, lists its objects.</summary>
internal static class FolderListing
{
    /// <summary>The names of a container's top folders that start with a prefix, in ordinal order. A folder may be empty.</summary>
    public static async Task<List<string>> ListFoldersAsync(
        this IObjectStore store, string container, string prefix, CancellationToken ct)
    {
        var names = Find(store, container) is { } folders
            ? await folders.ListFoldersAsync(container, prefix, ct)
            : await store.ListAsync(container, prefix, ct).Select(file => file.Path.Split('/', 2))
                .Where(path => path.Length == 2).Select(path => path[0]).Distinct().ToListAsync(ct);
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <summary>Whether a folder, whose path ends with a slash, has an object at any depth.</summary>
    public static async Task<bool> HasObjectsAsync(this IObjectStore store, string container, string folder, CancellationToken ct) =>
        Find(store, container) is { } folders
            ? await folders.HasObjectsAsync(container, folder, ct)
            : await store.ListAsync(container, folder, ct).AnyAsync(ct);

    private static IFolderStore? Find(IObjectStore store, string container) => store switch
    {
        IFolderStore folders => folders,
        IObjectStoreLayer layer => Find(layer.Inner, container),
        TwoAccountObjectStore accounts => Find(accounts.Of(container), container),
        _ => null,
    };
}
