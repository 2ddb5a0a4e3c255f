using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Lists the files that notifications name as waiting, so that their table's readers are warned at once.</summary>
internal static class NotifiedFiles
{
    /// <summary>Each notification rewrites the list, so a larger delivery is left to the next listing of its folder.</summary>
    public const int MaxFiles = 64;

    /// <summary>Whether a file's fate does not depend on a writer's commit, or on a client that completes its upload.</summary>
    public static bool IsPlainCopy(string path) =>
        ArrivalFolder.IsCandidate(path) && !DeltaPath.HasUuid(path) && !DatasetUploads.IsOfOtherWriter(path)
            && !DatasetUploads.IsRenamed(path);

    /// <summary>Adds a file to its table's <see cref="UnloadedList"/>, unless the table has it or does not want it.</summary>
    public static async Task TryListAsync(DatasetCatalog catalog, WaitingLists lists, ObjectInfo file, CancellationToken ct)
    {
        var isParquet = DatasetFolders.IsDataFile(file.Path);
        if (!IsPlainCopy(file.Path) || !(isParquet || TableFile.Is(file.Path))) return;
        var dataset = file.Path[..file.Path.IndexOf('/')];
        try
        {
            if (await catalog.Log.FindAsync(dataset, ct) is not { } table || !TableRules.IsMaintained(table)) return;
            if (LoadOptions.Of(table).Ignores(file.Path)) return;
            if (isParquet && UnloggedFiles.IsKnown(table, DeltaFiles.Describe(dataset, file))) return;
            await lists.AddAsync(dataset, new(file.Path, file.ETag, UnloadedCause.Waiting, catalog.Time.GetUtcNow()), ct);
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            // The watch must still be signalled, and reports a table that cannot be read.
        }
    }
}
