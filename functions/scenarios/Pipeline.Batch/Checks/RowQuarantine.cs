using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Takes the rows that violate a check with <c>ON VIOLATION QUARANTINE</c> out of a commit, and writes them to the table's quarantine just
/// before it. All names derive from those of the job's files, so it may run twice.
/// </summary>
internal sealed class RowQuarantine(DatasetCatalog datasets, TableCommitter tables, BatchPlan plan, TableChange change)
{
    private const string Owner = "pipeline.quarantineOf";
    private const string Rows = "rows";

    private static readonly ColumnSchema s_reason = new("failed_check", "VARCHAR");

    private readonly string _dataset = plan.Checks!.Dataset;
    private readonly string _quarantine = CheckResult.QuarantineOf(plan.Checks!.Dataset);
    private readonly List<DataCheck> _checks = plan.Checks!.Quarantining();
    private readonly Dictionary<string, long> _counts = [];
    private readonly List<DeltaAdd> _setAside = [];

    private IReadOnlyList<ColumnSchema> Columns => change.Columns ?? ParquetCarrier.WithStoredNames(plan.Written());

    // The first check that a row violates; null if it passes all.
    private string Reason =>
        $"CASE {string.Concat(_checks.Select(one => $"WHEN NOT (\n{one.Text}\n) THEN {SqlText.Literal(one.Text)} "))}END";

    /// <summary>The change with only the rows that pass.</summary>
    /// <exception cref="StorageException">The others cannot be stored.</exception>
    public async Task<TableChange> SplitAsync(CancellationToken ct)
    {
        if (_checks.Count == 0) return change;
        await EnsurePossibleAsync(ct);
        var passed = new List<DeltaAdd>();
        foreach (var file in change.Added) passed.Add(await SplitAsync(file, ct));
        return change with { Added = passed, Discarded = [.. change.Discarded, .. change.Added.Except(passed)] };
    }

    /// <summary>Commits the other rows, and returns how many of them each check has in the quarantine.</summary>
    /// <param name="output">The table as it is about to be.</param>
    /// <param name="ct">Cancels the commit.</param>
    public async Task<IEnumerable<CheckResult>> CommitAsync(DatasetSnapshot output, CancellationToken ct)
    {
        if (_checks.Count == 0) return [];
        var after = await tables.CommitAsync(_quarantine, table => ChangeOf(table, output), ct, replacesAll: change.IsWhole);
        if (_setAside.Count > 0) ReadWarnings.Add([$"Set aside {ReadReport.Plural(_counts.Values.Sum(), "row")} in '{_quarantine}'."]);
        var earlier = CheckResult.Of(after?.Files.Count > _setAside.Count ? output.Metadata : null);
        return _checks.Select(check => new CheckResult(
            check.Text, check.Action,
            _counts.GetValueOrDefault(check.Text) + earlier.Where(e => e.Check == check.Text).Sum(e => e.Violations)));
    }

    private async Task EnsurePossibleAsync(CancellationToken ct)
    {
        if (tables.Staging is not null) throw Impossible("it is written in a transaction");
        if (await datasets.Relations.HasPseudonymsAsync(_dataset, ct)) throw Impossible("it has pseudonymised columns");
        if (Columns.Any(column => SqlNames.Same(column.Name, s_reason.Name))) throw Impossible($"it has a column '{s_reason.Name}'");
        if (await datasets.ExistsAsync(_quarantine, ct)) EnsureIsOwn(await tables.FindLogAsync(_quarantine, ct));
    }

    private void EnsureIsOwn(DeltaSnapshot? quarantine)
    {
        if (quarantine?.Metadata.Configuration.GetValueOrDefault(Owner) != _dataset) throw Impossible($"'{_quarantine}' is another table");
    }

    private StorageException Impossible(string reason) =>
        new($"Cannot set rows of '{_dataset}' aside, because {reason}. Nothing was written. Change that, or write ON VIOLATION WARN.");

    private TableChange? ChangeOf(DeltaSnapshot? table, DatasetSnapshot output)
    {
        if (table is not null) EnsureIsOwn(table);
        var isDone =
            _setAside is [var first, ..] ? UnloggedFiles.IsKnown(table, first) : !change.IsWhole || table?.Files.Count is null or 0;
        var inherited = TableLineage.Of(output.Metadata).Sources.Select(source => source.InAnotherTable());
        return isDone ? null : new TableChange("WRITE")
        {
            Added = _setAside,
            Removed = change.IsWhole ? [.. table?.Files.Values ?? []] : [],
            Columns = [.. Columns, s_reason],
            IsWhole = change.IsWhole || table is null,
            Sources = [new DataSource(DataUse.Dataset(_dataset)), .. inherited],
            Properties = new Dictionary<string, string> { [Owner] = _dataset },
        };
    }

    private async Task<DeltaAdd> SplitAsync(DeltaAdd file, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var (passing, failing) = (folder.File("passing.parquet"), folder.File("failing.parquet"));
        var partitions = file.PartitionValues.Keys.ToList();
        var inFile = Columns.ExceptBy(partitions, column => column.Name, StringComparer.OrdinalIgnoreCase).ToList();
        using (var session = await TableValidator.OpenAsync(
            datasets.Store, datasets, _dataset, file, new TableSchema(Rows, Columns), partitions, folder, ct, passing, failing))
        {
            if (!await CountAsync(session, ct)) return file;
            await WriteAsync(session, $"SELECT {Names(inFile)} FROM {Rows} c WHERE {Reason} IS NULL", inFile, passing);
            await WriteAsync(
                session, $"SELECT {Names(Columns)}, {Reason} FROM {Rows} c WHERE {Reason} NOTNULL", [.. Columns, s_reason], failing);
        }

        var hash = Fingerprint.Of(file.Path)[..12];
        var path = DeltaPath.ToObject(_dataset, file.Path);
        _setAside.Add(await StoreAsync(_quarantine, $"{_quarantine}/rows~{hash}{DatasetFolders.Extension}", failing, ct));
        var passed = await StoreAsync(_dataset, DatasetUploads.RewrittenName(path, hash), passing, ct);
        return passed with { PartitionValues = file.PartitionValues, Tags = file.Tags };

        static string Names(IEnumerable<ColumnSchema> columns) => string.Join(", ", columns.Select(column => SqlText.Name(column.Name)));

        Task WriteAsync(DuckDbSession session, string sql, IReadOnlyList<ColumnSchema> columns, string target) =>
            session.WriteAsync(sql, DeltaTypes.StoredColumns(columns), target, plan.Output!.Compression, [], ct);
    }

    // Returns whether any row violates a check.
    private Task<bool> CountAsync(DuckDbSession session, CancellationToken ct) =>
        session.RunAsync($"SELECT {Reason}, count(*) FROM {Rows} c WHERE {Reason} NOTNULL GROUP BY 1", reader =>
        {
            var before = _counts.Values.Sum();
            while (reader.Read()) _counts[reader.GetString(0)] = _counts.GetValueOrDefault(reader.GetString(0)) + reader.GetInt64(1);
            return _counts.Values.Sum() > before;
        }, ct);

    private async Task<DeltaAdd> StoreAsync(string dataset, string path, string local, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(local);
        var stored = await datasets.Store.CommitAsync(DatasetFolders.Container, path, content, ct);
        return DeltaFiles.Describe(dataset, stored, await datasets.Footers.ReadAsync(stored, ct), []);
    }
}
