using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The rows of <c>information_schema.files</c> and <c>check_results</c>, for the tables that the user may read.</summary>
internal sealed class LoadHistory(DatasetCatalog datasets)
{
    public const string FileColumns = "table_schema table_name file_name content_hash row_count delivered_at state notes "
        + "is_current lost_values added_in_version removed_in_version details";
    public const string CheckColumns = "table_schema table_name check_clause action violations";

    /// <summary>One row for each version of each delivered file.</summary>
    public Task<IEnumerable<object?[]>> FilesAsync(CancellationToken ct) => SelectAsync(async (summary, table) =>
    {
        var (unloaded, loaded) = await CurrentFilesAsync(summary, table, ct);
        var history = table is not null && TableRules.IsMaintained(table) ? (await PastFilesAsync(table, ct)).Select(RowOf) : [];
        return unloaded.Select(RowOf).Concat(loaded.Select(one => RowOf(one.File, StateOf(one.Issue), NotesOf(one), past: null)))
            .Concat(history);
    }, ct);

    /// <summary>The current files of one table; none if the table has a residency policy, which the names must not escape.</summary>
    /// <exception cref="NotFoundException">There is no such dataset.</exception>
    public async Task<List<DeliveredFile>> DeliveredAsync(string name, CancellationToken ct)
    {
        ObjectName.CheckSegment(name);
        await datasets.Access.EnsureAsync(DataUse.Dataset(name), Privilege.Select, ct);
        var summary = (await datasets.Summaries.FindAsync(name, ct)).Find(one => one.IsRelation || one.HasUnloadedFiles)
            ?? throw new NotFoundException($"There is no dataset '{name}'.");
        if (await FindListedAsync(summary, ct) is not { } relation) return [];
        var (unloaded, loaded) = await CurrentFilesAsync(summary, relation.Table, ct);
        return
        [
            .. unloaded.Select(Describe),
            .. loaded.Select(one => new DeliveredFile(one.File.ShownName(), one.File.At, StateOf(one.Issue), NotesOf(one))),
        ];
    }

    /// <summary>One row for each version of a file that a closed table was computed from, or that has followed.</summary>
    public Task<IEnumerable<object?[]>> ClosedFilesAsync(CancellationToken ct) =>
        SelectAsync((_, table) => new ClosedFileRows(datasets).OfAsync(table, ct), ct);

    /// <summary>One row for each check of a table's last checked write.</summary>
    public Task<IEnumerable<object?[]>> CheckResultsAsync(CancellationToken ct) => SelectAsync((_, table) => Task.FromResult(
        CheckResult.Of(table?.Metadata).Select(one => (object?[])[one.Check, $"{one.Action}".ToLowerInvariant(), one.Violations])), ct);

    private async Task<(List<UnloadedEntry> Unloaded, List<LoadedFile> Loaded)> CurrentFilesAsync(
        DatasetSummary summary, DeltaSnapshot? table, CancellationToken ct)
    {
        List<UnloadedEntry> unloaded =
            summary.HasUnloadedFiles ? [.. (await UnloadedList.ReadAsync(datasets.Store, summary.Name, ct)).Entries.Values] : [];
        if (table is null || !TableRules.IsMaintained(table)) return (unloaded, []);
        var issues = FileIssue.InLog(table).ToLookup(issue => issue.Path);
        var missing = unloaded.Where(entry => entry.Cause == UnloadedCause.Missing).Select(entry => entry.Name);
        var loaded = FileRecords.Of(table).Values.Concat(await FileRecords.InFilesAsync(datasets.Store, table, table.Files.Values, ct))
            .ExceptBy(missing, file => file.ShownName());
        return (unloaded, [.. loaded.Select(file => new LoadedFile(file, issues[file.ShownName()].FirstOrDefault()))]);
    }

    // Those of the versions that the user may read.
    private async Task<List<PastRecord>> PastFilesAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var all = FileRecords.History(table).ToList();
        var first = all.Count == 0 ? 0 : await new VersionReader(datasets).FirstCoveredAsync(table, ct);
        return first <= 0 ? all : all.FindAll(past => past.Version > first);
    }

    private static DeliveredFile Describe(UnloadedEntry entry)
    {
        var file = entry.ToView();
        return new DeliveredFile(file.Path, file.Since, entry.IsWaiting ? "waiting" : "not loaded", $"{file.Reason} {file.Remedy}");
    }

    private static object?[] RowOf(UnloadedEntry entry)
    {
        var (file, details) = (Describe(entry), JsonSerializer.Serialize(new { entry.Cause }, StoredJson.Options));
        return [file.Path, null, null, file.At, file.State, file.Notes, true, null, null, null, details];
    }

    private static string StateOf(FileIssue? issue) =>
        issue?.Kind switch { null => "loaded", FileIssueKind.NotLoaded => "not loaded", _ => "flagged" };

    private static string NotesOf(LoadedFile one) => $"{one.Issue?.Explanation} {one.File.DescribeGuesses()}".Trim();

    private static object?[] RowOf(PastRecord past) =>
        RowOf(past.File, past.IsSuperseded ? "superseded" : "removed", past.File.DescribeGuesses(), past);

    private static object?[] RowOf(FileRecord file, string state, string notes, PastRecord? past)
    {
        var hasRows = !file.IsSkipped();
        var version = file.Version == FileRecord.EarlierVersion ? null : file.Version;
        return
        [
            file.ShownName(), file.Hash, hasRows ? file.Rows : null, file.At, state, notes.Length > 0 ? notes : null,
            past is null, hasRows ? file.LostValues() : null, version, past?.Version, DetailsOf(file),
        ];
    }

    private static string? DetailsOf(FileRecord file)
    {
        var formerNames = file.FormerNames?.Select(RowOrigins.AsUploaded);
        var members = file.Members?.Select(member => new { member.Name, member.Hash, member.Rows });
        var details = JsonSerializer.Serialize(
            new { file.Layout, file.Defects, file.Changes, members, formerNames, file.ZippedIn }, StoredJson.Options);
        return details == "{}" ? null : details;
    }

    private async Task<IEnumerable<object?[]>> SelectAsync(
        Func<DatasetSummary, DeltaSnapshot?, Task<IEnumerable<object?[]>>> rowsOf, CancellationToken ct)
    {
        var all = (await datasets.Summaries.ListAsync(ct)).FindAll(one => ObjectName.IsSegment(one.Name));
        return (await Concurrent.SelectAsync(all, WithNameAsync, ct)).SelectMany(rows => rows);

        async Task<IEnumerable<object?[]>> WithNameAsync(DatasetSummary one)
        {
            if (await FindListedAsync(one, ct) is not { } relation)
            {
                ReadWarnings.Add([$"'{one.Name}' is not listed, because it has a residency policy or cannot be read."]);
                return [];
            }

            object[] name = one.Schema is null ? [SchemaNames.Public, one.Name] : [one.Schema, SchemaNames.WithoutPrefix(one.Name)];
            return (await rowsOf(one, relation.Table)).Select(row => (object?[])[.. name, .. row]);
        }
    }

    // Null for a table that cannot be read or has a policy: a query's result would not inherit the policy.
    private async Task<Relation?> FindListedAsync(DatasetSummary one, CancellationToken ct)
    {
        var relation = await datasets.Relations.FindOrUnreadableAsync(one.Name, ct);
        var policy = await LakeListing.FindAsync(datasets.Store, $"{one.Name}/{DataUse.PolicyFile}", ct);
        return relation is UnreadableRelation || policy is not null ? null : relation;
    }

    private sealed record LoadedFile(FileRecord File, FileIssue? Issue);
}
