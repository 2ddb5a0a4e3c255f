using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The rows of <c>information_schema.files</c> and <c>check_results</c>, for the tables that the user may read.</summary>
internal sealed class LoadHistory(DatasetCatalog datasets)
{
    public const string FileColumns = "table_schema table_name file_name content_hash row_count delivered_at state notes";
    public const string CheckColumns = "table_schema table_name check_clause action violations";

    /// <summary>One row for each delivered file. If its latest version is not loaded, that one counts.</summary>
    public Task<IEnumerable<object?[]>> FilesAsync(CancellationToken ct) => SelectAsync(async (summary, table) =>
    {
        var unloaded = summary.HasUnloadedFiles ? (await UnloadedList.ReadAsync(datasets.Store, summary.Name, ct)).Entries.Values : [];
        var rows = unloaded.Select(entry => (File: entry.ToView(), State: entry.IsWaiting ? "waiting" : "not loaded"))
            .Select(one => (object?[])[one.File.Path, null, null, one.File.Since, one.State, $"{one.File.Reason} {one.File.Remedy}"]);
        if (table is null || !TableRules.IsMaintained(table)) return rows;
        var defects = FileRecords.DefectsOf(table).ToLookup(one => one.File.Name, one => one.Defect.Explain(table.Dataset, one.File));
        var loaded = FileRecords.Of(table).Values.Concat(await FileRecords.InFilesAsync(datasets.Store, table, table.Files.Values, ct));
        return rows.UnionBy(loaded.Select(file => RowOf(file, [.. defects[file.Name]])), row => row[0]);
    }, ct);

    /// <summary>One row for each check of a table's last checked write.</summary>
    public Task<IEnumerable<object?[]>> CheckResultsAsync(CancellationToken ct) => SelectAsync((_, table) => Task.FromResult(
        CheckResult.Of(table?.Metadata).Select(one => (object?[])[one.Check, $"{one.Action}".ToLowerInvariant(), one.Violations])), ct);

    private static object?[] RowOf(FileRecord file, List<string> defects)
    {
        var notes = string.Join(' ', defects.Append(file.DescribeGuesses())).Trim();
        if (file.IsSkipped()) return [file.ShownName(), null, null, file.At, "not loaded", notes];
        return [file.ShownName(), file.Hash, file.Rows, file.At, defects.Count > 0 ? "flagged" : "loaded", notes.Length > 0 ? notes : null];
    }

    private async Task<IEnumerable<object?[]>> SelectAsync(
        Func<DatasetSummary, DeltaSnapshot?, Task<IEnumerable<object?[]>>> rowsOf, CancellationToken ct)
    {
        var all = (await datasets.Summaries.ListAsync(ct)).FindAll(one => ObjectName.IsSegment(one.Name));
        return (await Concurrent.SelectAsync(all, WithNameAsync, ct)).SelectMany(rows => rows);

        async Task<IEnumerable<object?[]>> WithNameAsync(DatasetSummary one)
        {
            var relation = await datasets.Relations.FindOrUnreadableAsync(one.Name, ct);
            // A query's result would not inherit the policy.
            var policy = await LakeListing.FindAsync(datasets.Store, $"{one.Name}/{DataUse.PolicyFile}", ct);
            if (relation is UnreadableRelation || policy is not null)
            {
                ReadWarnings.Add([$"'{one.Name}' is not listed, because it has a residency policy or cannot be read."]);
                return [];
            }

            object[] name = one.Schema is null ? [SchemaNames.Public, one.Name] : [one.Schema, SchemaNames.WithoutPrefix(one.Name)];
            return (await rowsOf(one, relation.Table)).Select(row => (object?[])[.. name, .. row]);
        }
    }
}
