using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Removes the folders that deleted tables and ended transactions leave. Users' own may have access lists, so they stay.</summary>
internal static class EmptyFolders
{
    public static async Task RemoveAsync(IObjectStore store, CancellationToken ct)
    {
        if (store.AccountOf(DatasetFolders.Container) is not IHierarchicalStore lake) return;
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
