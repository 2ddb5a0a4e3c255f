using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Applies a change set by copy-on-write: each data file with a changed row is written again, and inserted rows become new files. Updated
/// rows keep their place, so a file keeps its range of keys and the origin of its rows.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="footers">Reads footers.</param>
/// <param name="table">The table.</param>
/// <param name="nameOf">Names the files that it writes, by their numbers from 0.</param>
/// <param name="options">The limits of its DuckDB session.</param>
/// <param name="columns">The columns that the table will have; null if they stay.</param>
internal sealed class ChangeWriter(
    IObjectStore store, FooterReader footers, DeltaSnapshot table, Func<int, string> nameOf, DuckDbSessionOptions options,
    IReadOnlyList<DeltaColumn>? columns = null)
{
    private const int Update = (int)RowAction.Update;
    private const int Delete = (int)RowAction.Delete;

    private static readonly string s_rowId = SqlText.Name(MetadataColumns.RowId);
    private static readonly string s_action = SqlText.Name(ChangeQuery.Action);

    private readonly ParquetFetcher _fetcher = new(store, footers);
    private readonly IReadOnlyList<ColumnSchema> _columns = FileSchema.Stored(columns ?? table.Columns);
    private readonly IReadOnlyList<string> _partitionBy = table.Metadata.PartitionColumns;
    private readonly List<DeltaAdd> _added = [];

    /// <summary>Stores the new files.</summary>
    public DataFileWriter Files { get; init; } = new(store, footers);

    /// <summary>Whether the table has just been resolved, so that its files may be read from the <see cref="ChunkCache"/>.</summary>
    public bool UsesCache { get; init; }

    private IReadOnlyList<ColumnSchema> InFiles => field ??= [.. _columns.Where(column => !IsPartition(column))];

    /// <summary>The numbers of the data files that a change set touches, ascending. It reads only the row ids.</summary>
    public static async Task<List<int>> TouchedAsync(IReadOnlyList<ParquetFile> changes, TaskFolder folder, CancellationToken ct)
    {
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(new TableSchema("changes", [new(MetadataColumns.RowId, "BIGINT")]), changes);
        session.Confine();
        var sql = $"SELECT DISTINCT {s_rowId} >> {MetadataColumns.RowBits} FROM changes WHERE {s_rowId} IS NOT NULL ORDER BY 1";
        return (await session.RunAsync(sql, RowOrigins.ReadNumbers, ct)).ConvertAll(number => (int)number);
    }

    /// <summary>Writes the files. Calling another writer with the same arguments reuses them.</summary>
    /// <param name="changes">The changes of these files, and possibly of others.</param>
    /// <param name="files">The data files to rewrite, by ascending number.</param>
    /// <param name="inserts">Whether the inserted rows are written too.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">A row is updated from several source rows.</exception>
    public async Task<FileChanges> WriteAsync(
        ChangeSet changes, IReadOnlyList<(int Number, SnapshotFile File)> files, bool inserts, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        // With several threads, the number of files for a partition can differ between attempts.
        using var session = DuckDbSession.Open(options with
        {
            TempDirectory = folder.Path,
            Threads = _partitionBy.Count > 0 ? 1 : options.Threads,
        });
        var types = _columns.ToDictionary(column => column.Name, column => column.Type);
        session.AddTable(
            new TableSchema("change_set", [.. changes.Columns.Select(c => c with { Type = types.GetValueOrDefault(c.Name, c.Type) })]),
            changes.Files);
        var inPlace = files.Select(file => store.LocalPath(file.File.Object.Container, file.File.Object.Path)).OfType<string>();
        session.Confine([folder.Path + Path.DirectorySeparatorChar, .. inPlace]);
        var (updated, deleted, inserted) = (0L, 0L, 0L);
        if (files.Count > 0)
        {
            var values = string.Concat(changes.Updated.Select(column => $", {SqlText.Name(column)}"));
            await session.RunAsync($"CREATE TABLE changes AS SELECT {s_rowId}, {s_action}{values} FROM change_set "
                + $"WHERE {InRange(files[0].Number, files[^1].Number)}", _ => 0, ct);
            (updated, deleted, var duplicate) = await CountAsync(session, ct);
            foreach (var (number, file) in files)
            {
                using var own = folder.CreateChild();
                await RewriteAsync(session, own, changes.Updated, number, file, duplicate, ct);
            }
        }

        if (inserts && changes.Columns.Count > _columns.Count)
            inserted = await WritePartitionsAsync(session, folder, $"SELECT {Names(_columns)} FROM change_set WHERE {s_rowId} IS NULL", ct);
        return new FileChanges(_added, [.. files.Select(file => file.File.Entry!)], inserted, updated, deleted);
    }

    // Several source rows may delete a row, but they may not update it.
    private static Task<(long Updated, long Deleted, long? Duplicate)> CountAsync(DuckDbSession session, CancellationToken ct) =>
        session.RunAsync(
            $"SELECT count(*) FILTER (action = {Update}), count(*) FILTER (action = {Delete}), "
            + $"min(id) FILTER (n > 1 AND action = {Update}) "
            + $"FROM (SELECT {s_rowId} AS id, min({s_action}) AS action, count(*) AS n FROM changes GROUP BY 1)",
            reader => reader.Read() ? (reader.GetInt64(0), reader.GetInt64(1), reader.IsDBNull(2) ? (long?)null : reader.GetInt64(2))
                : default,
            ct);

    private async Task RewriteAsync(
        DuckDbSession session, TaskFolder folder, IReadOnlyList<string> updated, int number, SnapshotFile file, long? duplicate,
        CancellationToken ct)
    {
        if (duplicate is not null && duplicate >> MetadataColumns.RowBits != number) return;
        var (source, footer) = (file.Entry!, await footers.ReadAsync(file.Object, ct));
        var slice = new DatasetFile(file.Object, file.Partition, footer) { Deletes = file.Deletes }.Slice(InFiles);
        var local = await _fetcher.FetchAsync(slice with { Cacheable = UsesCache ? file.Object : null }, folder, ct);
        var schema = new TableSchema("file", [.. _columns, new(MetadataColumns.RowId, "BIGINT")]) { PartitionColumns = _partitionBy };
        session.ShowTable(schema, [local.ToFile(_partitionBy, file.Partition) with
        {
            Spans = [new RowSpan(0, MetadataColumns.FirstRowId(number))],
            HasPartitionFolders = false,
        }]);
        if (duplicate is { } id) throw await DuplicateAsync(session, id, ct);

        // A row whose partition changes leaves the file like a deleted one.
        var moves = string.Join(" OR ", _columns.Where(column => IsPartition(column) && updated.Contains(column.Name)).Select(column =>
            $"{SqlText.Name(column.Name)} IS DISTINCT FROM "
            + $"CAST({SqlText.LiteralOrNull(source.PartitionValues.GetValueOrDefault(column.Name))} "
            + $"AS {column.Type})").DefaultIfEmpty("false"));
        var own = $"(SELECT *, {s_action} = {Delete} OR {moves} AS \"$leaves\" FROM changes WHERE {InRange(number, number)})";
        var hasParts = FileOrigin.WriterOf(source) is not null;
        var rest = folder.File("rest.parquet");
        var written = await session.WriteAsync(
            $"SELECT {Values(InFiles, updated)} FROM file f LEFT JOIN {own} c USING ({s_rowId}) WHERE c.\"$leaves\" IS NOT TRUE"
            + (hasParts && await HasSeveralPartsAsync(source, ct) ? $" ORDER BY {s_rowId}" : ""), InFiles, rest, "zstd", [], ct,
                favorsSpeed: true);
        if (written.Sum(part => part.Rows) > 0)
        {
            var add = await AddAsync(rest, _partitionBy.ToDictionary(name => name, source.PartitionValues.GetValueOrDefault), ct);
            if (FileOrigin.IsTracked(source) && table.IsOfPipeline)
            {
                var sql = $"SELECT DISTINCT {s_rowId} - {MetadataColumns.FirstRowId(number)} FROM {own} WHERE \"$leaves\" ORDER BY 1";
                add = await FileOrigin.CutAsync(
                    store, table.Dataset, add, source, hasParts ? await session.RunAsync(sql, RowOrigins.ReadNumbers, ct) : [], ct);
            }

            _added.Add(AddedRows.AsRewrite(add, source));
        }

        var moved = $"(FROM {own} WHERE \"$leaves\" AND {s_action} = {Update})";
        if (moves != "false" && await session.RunAsync($"FROM {moved} LIMIT 1", reader => reader.Read(), ct))
            await WritePartitionsAsync(
                session, folder, $"SELECT {Values(_columns, updated)} FROM file f JOIN {moved} c USING ({s_rowId})", ct);
        await _fetcher.EnsureUnchangedAsync(slice, local, ct);
    }

    private async Task<bool> HasSeveralPartsAsync(DeltaAdd file, CancellationToken ct) =>
        (await FileOrigin.ReadAsync<System.Text.Json.JsonElement>(store, table.Dataset, file, ct)).Count > 1;

    private async Task<StorageException> DuplicateAsync(DuckDbSession session, long id, CancellationToken ct)
    {
        var values = _columns.Take(4).Select(column =>
            $"{SqlText.Literal($"{column.Name} = ")} || coalesce(left(CAST({SqlText.Name(column.Name)} AS VARCHAR), 40), 'NULL')");
        var row = await session.RunAsync($"SELECT concat_ws(', ', {string.Join(", ", values)}) FROM file WHERE {s_rowId} = {id}",
            reader => reader.Read() ? reader.GetString(0) : "", ct);
        return new StorageException($"Several source rows match one row of dataset '{table.Dataset}' ({row}), so nothing was changed. "
            + "Keep one row per key in the source: QUALIFY row_number() OVER (PARTITION BY key ORDER BY time DESC) = 1.");
    }

    private async Task<long> WritePartitionsAsync(DuckDbSession session, TaskFolder folder, string sql, CancellationToken ct)
    {
        var written = await session.WriteAsync(sql, _columns, folder.File("new"), "zstd", _partitionBy, ct, favorsSpeed: true);
        foreach (var file in written.Where(file => file.Rows > 0).OrderBy(file => file.Path, StringComparer.Ordinal))
            _added.Add(await AddAsync(file.Path, DeltaPartition.ValuesOf(file.Partition, _partitionBy), ct));
        return written.Sum(file => file.Rows);
    }

    private async Task<DeltaAdd> AddAsync(string local, Dictionary<string, string?> partition, CancellationToken ct) =>
        await Files.AddAsync(table.Dataset, nameOf(_added.Count), local, partition, ct) with { Footer = null };

    private bool IsPartition(ColumnSchema column) => _partitionBy.Contains(column.Name, StringComparer.OrdinalIgnoreCase);

    private static string Values(IEnumerable<ColumnSchema> columns, IReadOnlyList<string> updated) =>
        string.Join(", ", columns.Select(column =>
        SqlText.Name(column.Name) is var name && updated.Contains(column.Name)
            ? $"CASE WHEN c.{s_action} IS NULL THEN f.{name} ELSE c.{name} END" : $"f.{name}"));

    private static string Names(IEnumerable<ColumnSchema> columns) =>
        string.Join(", ", columns.Select(column => SqlText.Name(column.Name)));

    private static string InRange(int first, int last) =>
        $"{s_rowId} >= {MetadataColumns.FirstRowId(first)} AND {s_rowId} < {MetadataColumns.FirstRowId(last + 1)}";
}
