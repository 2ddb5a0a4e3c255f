using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The rows of <c>information_schema.closed_files</c>: a closed table's deliveries, and what has become of them since.</summary>
internal sealed class ClosedFileRows(DatasetCatalog datasets)
{
    public const string Columns = "table_schema table_name closed_at source_table source_version file_name content_hash row_count "
        + "delivered_at is_included state later_change";

    /// <summary>The rows of one table without its name, for the sources that the user may read.</summary>
    public async Task<IEnumerable<object?[]>> OfAsync(DeltaSnapshot? table, CancellationToken ct)
    {
        if (table is null || !ClosedTable.Is(table)) return [];
        var lists = ClosedList.Of(table).DistinctBy(list => ClosedList.KeyOf(list.Read)).ToList();
        var visible = await datasets.Access.FilterAsync(lists, list => DataUse.Dataset(list.Read.Dataset), ct);
        if (visible.Count < lists.Count)
            ReadWarnings.Add([$"The files of '{table.Dataset}' from sources that you may not read are left out."]);
        var (closedAt, rows) = (ClosedList.TimeOf(table), new List<object?[]>());
        foreach (var list in visible)
        {
            long? version = list.Read.Version < 0 ? null : list.Read.Version;
            rows.AddRange((await CompareAsync(list, ct)).Select(row => (object?[])[closedAt, list.Read.Dataset, version, .. row]));
        }

        return rows;
    }

    private static object?[] RowOf(ClosedFile file, bool isIncluded, string? change) => file.State == ClosedFileState.NotLoaded
        ? [file.Name, null, null, file.At, false, "not loaded", null]
        : [file.Name, file.Hash, file.Rows, file.At, isIncluded, file.State == ClosedFileState.Flagged ? "flagged" : "loaded", change];

    // A moved file keeps its time, and a file that is delivered again with equal content keeps its hash.
    private static IEnumerable<(string? Name, string? Hash, DateTimeOffset? At)> IdsOf(string name, string? hash, DateTimeOffset at) =>
        hash is null ? [(name, null, at)] : [(name, null, at), (name, hash, null), (null, hash, at)];

    private static IEnumerable<(string? Name, string? Hash, DateTimeOffset? At)> IdsOf(FileRecord file) =>
        file.AllNames().SelectMany(name => IdsOf(RowOrigins.AsUploaded(name), file.Hash, file.At));

    private async Task<IEnumerable<object?[]>> CompareAsync(ClosedList list, CancellationToken ct)
    {
        if (list.Files is null) return [[null, null, null, null, null, "unknown", null]];
        var ofApp = datasets.OfApp().ForStatement();
        var source = (await ofApp.Relations.FindOrUnreadableAsync(list.Read.Dataset, ct)).Table;
        if (source?.Metadata.Id != list.Read.TableId) return list.Files.Select(file => RowOf(file, isIncluded: true, "unknown"));

        var current = FileRecords.Of(source).Values.Concat(await FileRecords.InFilesAsync(ofApp.Store, source, source.Files.Values, ct))
            .Where(file => !file.IsSkipped()).ToList();
        var (currentIds, currentNames) = (current.SelectMany(IdsOf).ToHashSet(), current.Select(file => file.ShownName()).ToHashSet());
        var listedIds = list.Files.Where(file => file.State != ClosedFileState.NotLoaded)
            .SelectMany(file => IdsOf(file.Name, file.Hash, file.At)).ToHashSet();
        var flagged = FileRecords.DefectsOf(source).Select(one => one.File.Name).ToHashSet();
        var later = await new PeriodDeliveries(ofApp, source, list.Read).FindAsync(IsLater, ct);
        return list.Files.Select(file => RowOf(file, isIncluded: true, ChangeOf(file)))
            .Concat(later.Select(file => RowOf(ClosedFile.Of(file, flagged.Contains(file.Name)), isIncluded: false, "added")));

        bool IsLater(FileRecord file) => !file.IsSkipped() && !(file.Version <= list.Read.Version) && !IdsOf(file).Any(listedIds.Contains);

        string? ChangeOf(ClosedFile file)
        {
            if (IdsOf(file.Name, file.Hash, file.At).Any(currentIds.Contains)) return null;
            return currentNames.Contains(file.Name) ? "replaced" : "removed";
        }
    }
}
