using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Lists what is stored of datasets, without the vacant logs that deleted ones leave.</summary>
internal static class StoredData
{
    public static async Task<List<string>> PathsAsync(IObjectStore store, string prefix = "")
    {
        var all = await store.ListAsync(DatasetFolders.Container, prefix, default).ToListAsync();
        var logs = all.Where(file => DeltaPath.IsInLogFolder(file.Path)).GroupBy(file => file.Path.Split('/')[0])
            .Select(files => new LogFolder(files.Key, [.. files]));
        var vacant = logs.Where(log => log.IsVacant && !log.HistoryFiles.Any()).SelectMany(log => log.Objects);
        return [.. all.Except(vacant).Select(file => file.Path)];
    }
}
