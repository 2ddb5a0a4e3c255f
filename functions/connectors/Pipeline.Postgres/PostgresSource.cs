using System.Globalization;
using System.Text.Json;
using Npgsql;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Postgres;

/// <summary>
/// Reads a table in ranges of one column, as Spark's JDBC source does. The bounds are quantiles of a sample, so that outliers and gaps do
/// not make ranges uneven. The first and last range are open, and the first has the nulls: every row is in exactly one.
/// </summary>
internal static class PostgresSource
{
    private const long RangeBytes = 32 << 20;
    private const int MaxDefaultRanges = 64;
    private const int MaxRanges = 1_000;
    private const long SampledBytesPerRange = 512 << 10;
    private const int MaxRowBytes = 32 << 20;
    private const long ConversionMemory = 512 << 20;

    /// <summary>Describes a table, whose name may end with <c>?partitionColumn=NAME&amp;partitions=COUNT</c> and other
    /// options.</summary>
    public static Task<DatasetSnapshot> FindAsync(PostgresServer server, ConnectedName name, CancellationToken ct)
    {
        var (tableName, partitionColumn, partitions, scale) = ParseName(name.Table);
        return server.RunAsync(readOnly: true, async connection =>
        {
            var table = await PostgresTable.FindAsync(connection, tableName, ct);
            if (table.Columns.Count == 0
                || table.Columns.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase).Count() < table.Columns.Count)
                throw new StorageException($"{table.Sql} has no columns, or two whose names differ only in case. Read it through a view.");
            // Each range is read at its own moment, so a row must not move between ranges. Keys rarely change.
            var column = (partitionColumn ?? table.Indexes.Select(index => index.Columns[0]).FirstOrDefault()) is { } by
                ? table.Column(by) : null;
            if (column is null && partitions > 1)
                throw new StorageException($"{table.Sql} has no key to partition it by. Add &partitionColumn=NAME.");
            var (rows, bytes) = await EstimateAsync(connection, table, ct);
            var count = column is null ? 1 : partitions ?? (int)Math.Clamp(bytes / RangeBytes, 1, MaxDefaultRanges);
            string?[] bounds = [null, .. count == 1 ? [] : await BoundsAsync(connection, table, column!, count, bytes, ct), null];
            var scales = await NumericScales.FindAsync(connection, table, scale, (rows, bytes), ct);
            var ranges = bounds.Zip(
                bounds.Skip(1), (lower, upper) => new Range(table.Sql, VersionOf(table), column?.Name, lower, upper, scales));
            return Snapshot($"{name.Connection}:{tableName}", table.WithScales(scales), [.. ranges], rows, bytes);
        }, ct);
    }

    /// <summary>Copies the needed columns of a range to a Parquet file.</summary>
    public static async Task<LocalSlice> FetchAsync(PostgresServer server, ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var range = JsonSerializer.Deserialize<Range>(slice.ETag, StoredJson.Options)!;
        using var scratch = TaskFolder.Create();
        var (csv, parquet) = (scratch.File("rows.csv"), folder.File($"{Guid.NewGuid():N}{DatasetFolders.Extension}"));
        var columns = await server.RunAsync(readOnly: true, connection => CopyAsync(connection, range, slice, csv, ct), ct);
        var types = string.Join(", ", Enumerable.Range(0, columns.Count + 1).Select(i => $"c{i}: 'VARCHAR'"));
        var sql = $"SELECT {string.Join(", ", columns.Select((column, i) => column.Parse($"c{i + 1}")))} "
            + $"FROM read_csv({SqlText.File(csv)}, auto_detect = false, header = false, delim = ',', quote = '\"', escape = '\"', "
            + $@"new_line = '\n', allow_quoted_nulls = false, parallel = false, max_line_size = {MaxRowBytes}, "
            + $"buffer_size = {MaxRowBytes}, columns = {{{types}}})";
        try
        {
            using var session = DuckDbSession.Open(
                new DuckDbSessionOptions { MemoryLimitBytes = ConversionMemory, TempDirectory = scratch.Path });
            await session.WriteResultAsync(sql, [.. columns.Select(c => new ColumnSchema(c.Name, c.Type!))], parquet, "snappy", [], ct);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException { IsTransient: false })
        {
            throw new StorageException($"Cannot read the PostgreSQL table {range.Table}: {e.Message}", e);
        }

        var footer = await FooterReader.ReadAsync(parquet, slice.Path, ct);
        return new LocalSlice(parquet, Rows: null, IsInPlace: false, new FileInfo(csv).Length)
        {
            Columns = footer.Columns,
            RowGroups = [new ParquetRowGroup(0, footer.Rows, [])],
            RowsFetched = footer.Rows,
        };
    }

    private static async Task<List<PostgresColumn>> CopyAsync(
        NpgsqlConnection connection, Range range, ParquetSlice slice, string csv, CancellationToken ct)
    {
        var table = (await PostgresTable.FindAsync(connection, range.Table, ct)).WithScales(range.Scales);
        if (VersionOf(table) != range.Version)
            throw new StorageException($"The columns of the PostgreSQL table {table.Sql} changed while the job ran. Restart the job.");
        // A slice may also name metadata columns, or only those. A file needs at least one column.
        var columns = table.Columns.IntersectBy(slice.Columns, column => column.Name)
            .DefaultIfEmpty(table.Columns.FirstOrDefault(column => column.Type is not null, table.Columns[0])).ToList();
        if (columns.Find(column => column.Type is null) is { } other)
            throw new StorageException(
                $"Column '{other.Name}' of the PostgreSQL table {table.Sql} has the unsupported type {other.Declared}. "
                + "Leave it out of the query, or cast it to text in a view.");

        // The constant keeps a row with a single null from being an empty line.
        var select = $"SELECT 0, {string.Join(", ", columns.Select(column => column.Export))} "
            + $"FROM {table.Sql} t WHERE {Condition(range, slice.Part)}";
        await using var file = new StreamWriter(csv, append: false, encoding: null, bufferSize: 1 << 16);
        await using var rows = await connection.BeginTextExportAsync($"COPY ({select}) TO STDOUT (FORMAT csv)", ct);
        var buffer = new char[1 << 16];
        for (int read; (read = await rows.ReadAsync(buffer, ct)) > 0;) await file.WriteAsync(buffer.AsMemory(0, read), ct);
        return columns;
    }

    private static string Condition(Range range, (int Number, int Of) part)
    {
        var column = range.Column is null ? "ROW(t.*)" : SqlText.Name(range.Column);
        var condition = (range.Lower, range.Upper) switch
        {
            (null, null) => "true",
            (null, { } upper) => $"({column} < {SqlText.Literal(upper)} OR {column} IS NULL)",
            ({ } lower, null) => $"{column} >= {SqlText.Literal(lower)}",
            ({ } lower, { } upper) => $"{column} >= {SqlText.Literal(lower)} AND {column} < {SqlText.Literal(upper)}",
        };
        return part.Of == 1 ? condition
            : $"{condition} AND (hashtext(coalesce({column}::text, '')) + 2147483648) * {part.Of} / 4294967296 = {part.Number}";
    }

    private static (string Table, string? Column, int? Partitions, int? Scale) ParseName(string name)
    {
        // A question mark in a quoted name is a part of it.
        var at = Enumerable.Range(0, name.Length).FirstOrDefault(i => name[i] == '?' && name.AsSpan(0, i).Count('"') % 2 == 0, name.Length);
        (string? Column, int? Partitions, int? Scale) options = default;
        foreach (var option in name[Math.Min(at + 1, name.Length)..].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            options = option.Split('=', 2) switch
            {
                ["partitionColumn", var column] => options with { Column = column },
                ["partitions", var text] when int.TryParse(text, CultureInfo.InvariantCulture, out var count)
                    && count is >= 1 and <= MaxRanges =>
                    options with { Partitions = count },
                ["numericScale", var text] when int.TryParse(text, CultureInfo.InvariantCulture, out var scale)
                    && scale is >= 0 and <= PostgresColumn.MaxScale =>
                    options with { Scale = scale },
                _ => throw new StorageException($"'{option}' is not a valid option. Use partitionColumn=NAME, "
                    + $"partitions=1 to {MaxRanges}, or numericScale=0 to {PostgresColumn.MaxScale}."),
            };
        }

        return (name[..at], options.Column, options.Partitions, options.Scale);
    }

    // The server's planner has an estimate for views and partitioned tables too.
    private static async Task<(long Rows, long Bytes)> EstimateAsync(NpgsqlConnection connection, PostgresTable table, CancellationToken ct)
    {
        var plans = await connection.QueryAsync($"EXPLAIN (FORMAT JSON) SELECT * FROM {table.Sql}", [], row => row.GetString(0), ct);
        using var document = JsonDocument.Parse(plans[0], new JsonDocumentOptions { MaxDepth = 1_000 });
        var plan = document.RootElement[0].GetProperty("Plan");
        var rows = (long)Math.Clamp(plan.GetProperty("Plan Rows").GetDouble(), 1, 1e11);
        return (rows, rows * Math.Clamp(plan.GetProperty("Plan Width").GetInt64(), 1, 1 << 16));
    }

    private static async Task<IEnumerable<string>> BoundsAsync(
        NpgsqlConnection connection, PostgresTable table, PostgresColumn column, int count, long bytes, CancellationToken ct)
    {
        var percent = Math.Min(100, 100.0 * count * SampledBytesPerRange / bytes);
        var sample = table.CanSample ? string.Create(CultureInfo.InvariantCulture, $"TABLESAMPLE SYSTEM ({percent:R}) REPEATABLE (0)") : "";
        var bounds = await connection.QueryAsync(
            $"SELECT unnest(percentile_disc($1) WITHIN GROUP (ORDER BY {column.Sql}))::text FROM {table.Sql} {sample}",
            [Enumerable.Range(1, count - 1).Select(i => (double)i / count).ToArray()], row => row.IsDBNull(0) ? null : row.GetString(0),
                ct);
        return bounds.OfType<string>().Distinct(StringComparer.Ordinal);
    }

    // A column of an unsupported type fails only the queries that read it. It looks large, so that count(*) does not.
    private static DatasetSnapshot Snapshot(string name, PostgresTable table, List<Range> ranges, long rows, long bytes)
    {
        (rows, bytes) = (Math.Max(1, rows / ranges.Count), Math.Max(1, bytes / ranges.Count));
        List<DatasetColumn> columns = [.. table.Columns.Select(column => new DatasetColumn(column.Name, column.Type ?? "VARCHAR", true))];
        var chunks = table.Columns.Select(column => new ParquetChunk(
            (bytes / columns.Count) + (column.Type is null ? 3 : column.BaseType == "numeric" || column.Depth > 0 ? 2 : 1), [],
            ChunkStatistics.Unknown));
        var footer = new ParquetFooter(columns, rows, [new ParquetRowGroup(0, rows, [.. chunks])], 0);
        var files = ranges.Select((range, i) => new ObjectInfo(
            DatasetFolders.Container, $"{name}/range-{i:D4}", bytes, JsonSerializer.Serialize(range, StoredJson.Options), default));
        return new DatasetSnapshot(
            name, null, columns, [], [.. files.Select(file => new SnapshotFile(file, []) { Rows = rows, Footer = footer })]);
    }

    private static string VersionOf(PostgresTable table) =>
        Fingerprint.Of(table.Columns.Select(column => $"{column.Sql} {column.Declared}"));

    /// <summary>The rows with <c>Lower &lt;= Column &lt; Upper</c>, of the table with the columns that <c>Version</c> identifies.</summary>
    /// <remarks><c>Scales</c> is for <see cref="PostgresTable.WithScales"/>; earlier versions stored none.</remarks>
    private sealed record Range(
        string Table, string Version, string? Column, string? Lower, string? Upper, Dictionary<string, int>? Scales = null);
}
