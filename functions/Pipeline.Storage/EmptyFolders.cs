using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A store whose folders may outlive their objects, as in Data Lake Storage.</summary>
internal interface IHierarchicalStore
{
    /// <summary>The folders that have no object at any depth, without a slash at the end.</summary>
    Task<List<string>> ListEmptyFoldersAsync(string container, CancellationToken ct);

    /// <summary>Deletes a folder, unless something is in it.</summary>
    Task DeleteFolderAsync(string container, string path, CancellationToken ct);
}

/// <summary>Removes the folders that deleted tables and ended transactions leave. Users' own may have access lists, so they stay.</summary>
internal static class EmptyFolders
{
    /// <summary>The folders that a path is in.</summary>
    public static IEnumerable<string> Above(string path) => path.Index().Where(one => one.Item == '/').Select(slash => path[..slash.Index]);

    public static async Task RemoveAsync(IObjectStore store, CancellationToken ct)
    {
        var account = store.Innermost() is TwoAccountObjectStore both ? both.Of(DatasetFolders.Container) : store.Innermost();
        if (account is not IHierarchicalStore lake) return;
        var empty = (await lake.ListEmptyFoldersAsync(DatasetFolders.Container, ct)).ToHashSet();
        foreach (var level in empty.Where(IsOurs).GroupBy(path => path.AsSpan().Count('/')).OrderByDescending(level => level.Key))
            await Concurrent.ForEachAsync(level, path => lake.DeleteFolderAsync(DatasetFolders.Container, path, ct), ct);

        bool IsOurs(string path)
        {
            var segments = path.Split('/');
            var dataset = segments[0];
            return segments is [_, TransactionRecord.Folder or CopyLink.Folder or DatasetFolders.Parts, ..]
                || DroppedNames.Contains(dataset) || SchemaNames.IsTemporary(dataset)
                || (empty.Contains(dataset) && empty.Contains($"{dataset}/{DeltaPath.Log}"));
        }
    }
}
