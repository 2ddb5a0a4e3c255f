namespace Pipeline.Storage;

/// <summary>A store whose folders may outlive their objects, as in Data Lake Storage.</summary>
internal interface IHierarchicalStore
{
    /// <summary>The folders that a path is in.</summary>
    static IEnumerable<string> Above(string path) => path.Index().Where(one => one.Item == '/').Select(slash => path[..slash.Index]);

    /// <summary>The folders that have no object at any depth, without a slash at the end.</summary>
    Task<List<string>> ListEmptyFoldersAsync(string container, CancellationToken ct);

    /// <summary>Deletes a folder, unless something is in it.</summary>
    Task DeleteFolderAsync(string container, string path, CancellationToken ct);
}
