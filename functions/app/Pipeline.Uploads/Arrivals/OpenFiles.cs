using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Looks up a table's files that have a note or an entry in its list, at a cost that does not grow with the folder.</summary>
/// <remarks>A file that no notification has named is not among them. The next marker or sweep finds that one.</remarks>
internal sealed class OpenFiles
{
    /// <summary>The files that an import has just ended with, which may have lost their notes.</summary>
    public IReadOnlyList<string> Imported { get; init; } = [];

    /// <summary>The versions among them that are loaded, and so need no look-up.</summary>
    public IReadOnlySet<(string Path, string ETag)> Loaded { get; init; } = new HashSet<(string, string)>();

    /// <summary>The open files and their receipts, by path; null if only a listing can decide on them.</summary>
    public async Task<Dictionary<string, ObjectInfo>?> FindAsync(
        IObjectStore store, DeltaSnapshot table, UnloadedList stored, CancellationToken ct)
    {
        var entries = stored.Entries.Values.Where(entry => !Loaded.Contains((entry.Path, entry.ETag))).ToList();
        if (!TableRules.IsMaintained(table)) return null;
        if (entries.Exists(entry => entry.Cause is UnloadedCause.Missing or UnloadedCause.NameTooLong)) return null;
        var notes = await store.ListAsync(DatasetFolders.Container, ImportReceipts.WaitingFolderOf(table.Dataset), ct)
            .Take(NotifiedFiles.MaxFiles).ToListAsync(ct);
        var paths = notes.Select(note => ImportReceipts.FileOfNote(note.Path)).Union(entries.Select(entry => entry.Path))
            .Union(Imported.Except(Loaded.Select(version => version.Path))).ToList();
        if (paths.Count >= NotifiedFiles.MaxFiles) return null;
        if (!paths.TrueForAll(path => NotifiedFiles.IsPlainCopy(path) && !HasTombstone(path))) return null;
        var receipts = paths.Where(TableFile.MayBe).Select(ImportReceipts.DonePathOf);
        var found = await Concurrent.SelectAsync([.. paths, .. receipts], path => store.FindAsync(DatasetFolders.Container, path, ct), ct);
        return found.OfType<ObjectInfo>().Concat(notes).ToDictionary(file => file.Path, StringComparer.Ordinal);

        // In a copy of a store, only the time of the log's first entry shows that such a file is not new.
        bool HasTombstone(string path) => table.Removed.ContainsKey((DeltaPath.FromObject(table.Dataset, path), null));
    }
}
