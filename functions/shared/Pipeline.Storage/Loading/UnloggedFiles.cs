namespace Pipeline.Storage;

/// <summary>Finds the files in a table's folder that its log does not know.</summary>
internal static class UnloggedFiles
{
    /// <summary>Whether the log has this version of a file, as a part of the table or as a tombstone.</summary>
    public static bool IsKnown(DeltaSnapshot? table, DeltaAdd file) => table?.Files.GetValueOrDefault(file.Key) is { } live
        ? IsVersion(live, file.Size, file.ModificationTime)
        : table?.Removed.GetValueOrDefault(file.Key) is { } removed && IsVersion(removed, file.Size, file.ModificationTime);

    /// <summary>The data files that the log lacks: those that wait, and those that <see cref="DatasetUploads.IsOfOtherWriter"/>.</summary>
    /// <param name="store">Where datasets are.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="table">Its latest version; null where it has no log.</param>
    /// <param name="ct">Stops the search.</param>
    public static async Task<IReadOnlyList<ObjectInfo>> FindAsync(
        IObjectStore store, string dataset, DeltaSnapshot? table, CancellationToken ct)
    {
        // What other programs leave in the folders of their tables is nobody's upload.
        var files = await CopyPins.Of(store).ListOwnAsync(dataset, table, ct);
        var isOurs = table?.IsOfPipeline
            ?? files.Exists(f => DatasetPseudonyms.IsSetting(f.Path));
        return NotInLog(dataset, table, files, isOurs);
    }

    /// <summary>The same in a listing: the files that the API has stored and, if wanted, those that were copied.</summary>
    public static List<ObjectInfo> NotInLog(string dataset, DeltaSnapshot? table, List<ObjectInfo> files, bool includesCopies)
    {
        var live = table?.Files.Values.DistinctBy(f => f.Path).ToDictionary(
            f => DeltaPath.ToObject(dataset, f.Path), StringComparer.Ordinal) ?? [];
        var gone = table?.Removed.Values.DistinctBy(f => f.Path)
            .ToDictionary(f => DeltaPath.ToObject(dataset, f.Path), StringComparer.Ordinal) ?? [];
        var firstCommit = files.Find(f => DeltaPath.Parse(f.Path) is not null)?.LastModified;
        var waiting = new List<ObjectInfo>();
        foreach (var file in files)
        {
            var isRenamed = DatasetUploads.IsRenamed(file.Path);
            if (!isRenamed && !(includesCopies && DatasetFolders.IsDataFile(file.Path))) continue;
            // A blob can also be overwritten in place, or copied again after it has left the table.
            var modified = file.LastModified.ToUnixTimeMilliseconds();
            var isKnown = live.TryGetValue(file.Path, out var known) ? IsVersion(known, file.Length, modified)
                : gone.TryGetValue(file.Path, out var removed)
                    && (IsVersion(removed, file.Length, modified) || WasRestored(removed, modified));
            if (!isKnown) waiting.Add(file);
        }

        return waiting;

        // In a copy of the store, every object is new: the log is younger than its tombstones, and about as old as the files.
        bool WasRestored(DeltaRemove removed, long modified) => firstCommit is { } log
            && log.AddSeconds(-5).ToUnixTimeMilliseconds() > removed.DeletionTimestamp
                && modified <= log.AddDays(1).ToUnixTimeMilliseconds();
    }

    // The times of renamed files say nothing: nobody uploads under those names, but a restored backup has new times.
    private static bool IsVersion(DeltaAdd live, long size, long modified) =>
        live.Size == size && (modified <= live.ModificationTime || DatasetUploads.HasSuffix(live.Path));

    private static bool IsVersion(DeltaRemove removed, long size, long modified) =>
        (modified <= (removed.DeletionTimestamp ?? long.MaxValue) && (removed.Size ?? size) == size)
            || DatasetUploads.HasSuffix(removed.Path);
}
