using System.Data.Common;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds somebody's rows in single Parquet files, and writes files without them.</summary>
internal sealed class SubjectFiles(IObjectStore store, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    private const string Table = "t";
    private const long Memory = 512L << 20;

    /// <summary>How many rows a file has of somebody.</summary>
    /// <param name="file">The file.</param>
    /// <param name="schema">The columns of its table.</param>
    /// <param name="sql">What to look for there.</param>
    /// <param name="ct">Gives up.</param>
    public Task<long> CountAsync(DatasetFile file, TableSchema schema, SubjectSql sql, CancellationToken ct) =>
        ReadAsync(file, schema, sql.Columns, CountSql(sql), ReadCount, ct);

    /// <summary>The numbers of these rows among those that count, ascending.</summary>
    public Task<List<long>> NumbersAsync(DatasetFile file, TableSchema schema, SubjectSql sql, CancellationToken ct) =>
        ReadAsync(file, schema, sql.Columns, NumbersSql(sql), RowOrigins.ReadNumbers, ct);

    /// <summary>Copies the rows as lines of JSON.</summary>
    public Task<long> CopyAsync(DatasetFile file, TableSchema schema, SubjectSql sql, TextWriter rows, CancellationToken ct) =>
        ReadAsync(file, schema, schema.Columns, CopySql(sql), reader => Copy(reader, rows), ct);

    /// <summary>Writes a file without these rows, and without those that are deleted.</summary>
    /// <returns>How many rows it has; without any, nothing was written, unless it was to be.</returns>
    public async Task<long> WriteRestAsync(
        DatasetFile file, TableSchema schema, SubjectSql sql, string container, string target, WriteCondition condition, CancellationToken ct, bool evenEmpty = false)
    {
        using var folder = TaskFolder.Create();
        var local = folder.File("rest.parquet");
        var stored = schema.Columns.Where(c => !schema.PartitionColumns.Contains(c.Name, StringComparer.OrdinalIgnoreCase)).ToList();
        var rows = await OpenAsync(file, schema, stored, folder, local, async session => (await session.WriteAsync(
            $"SELECT {string.Join(", ", stored.Select(c => SqlText.Name(c.Name)))} FROM {Table} WHERE NOT {sql.Condition}",
            [.. stored.Select(c => new ColumnSchema(c.StoredName, c.Type))], local, "zstd", [], ct)).Sum(f => f.Rows), ct);
        if (rows == 0 && !evenEmpty) return 0;
        await using var content = PortableFile.OpenRead(local);
        await store.WriteAsync(container, target, content, condition, ct);
        return rows;
    }

    /// <summary>Counts the rows of a file on this machine, and copies them where somebody takes them.</summary>
    public static async Task<long> FindLocalAsync(string local, string name, DataSubject subject, TextWriter? rows, CancellationToken ct)
    {
        var schema = (await FooterReader.ReadAsync(local, name, ct)).Columns.ToTable(Table, []);
        if (SubjectSql.For(subject, schema.Columns) is not { } sql) return 0;
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = Memory });
        session.AddTable(schema, [new ParquetFile(local)]);
        session.Confine();
        return rows is null ? await session.RunAsync(CountSql(sql), ReadCount, ct) : await session.RunAsync(CopySql(sql), reader => Copy(reader, rows), ct);
    }

    /// <summary>Writes a file on this machine without somebody's rows.</summary>
    /// <returns>The numbers of these rows, ascending; where there are none, nothing was written.</returns>
    public static async Task<IReadOnlyList<long>> CutLocalAsync(string local, string target, DataSubject subject, CancellationToken ct)
    {
        if (SubjectSql.For(subject, (await FooterReader.ReadAsync(local, local, ct)).Columns.ToTable(Table, []).Columns) is not { } sql) return [];
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = Memory });
        // As they are stored: whoever wrote them knows their types.
        session.Execute($"CREATE VIEW {Table} AS FROM read_parquet({SqlText.File(local)}, hive_partitioning = false)");
        var numbers = await session.RunAsync(NumbersSql(sql), RowOrigins.ReadNumbers, ct);
        if (numbers.Count > 0) await session.RunAsync($"COPY (FROM {Table} WHERE NOT {sql.Condition}) TO {SqlText.Literal(target)} (FORMAT parquet, COMPRESSION zstd)", _ => true, ct);
        return numbers;
    }

    /// <summary>A file that belongs to no table, with the columns that it has.</summary>
    public async Task<(DatasetFile File, TableSchema Schema)> LoadAsync(ObjectInfo file, CancellationToken ct)
    {
        var footer = await footers.ReadAsync(file, ct);
        return (new DatasetFile(file, [], footer), footer.Columns.ToTable(Table, []));
    }

    private static string CountSql(SubjectSql sql) => $"SELECT count(*) FROM {Table} WHERE {sql.Condition}";

    private static string CopySql(SubjectSql sql) => $"SELECT CAST(to_json({Table}) AS VARCHAR) FROM {Table} WHERE {sql.Condition}";

    private static string NumbersSql(SubjectSql sql) => $"SELECT n FROM (SELECT row_number() OVER () - 1 AS n, {sql.Condition} AS hit FROM {Table}) WHERE hit ORDER BY n";

    private static long ReadCount(DbDataReader reader) => reader.Read() ? reader.GetInt64(0) : 0;

    private static long Copy(DbDataReader reader, TextWriter rows)
    {
        var count = 0L;
        for (; reader.Read(); count++) rows.WriteLine(JsonRows.QuoteNonFinite(reader.GetString(0)));
        return count;
    }

    /// <summary>Runs a query over some columns of a file, which it calls <c>t</c>.</summary>
    public async Task<T> ReadAsync<T>(
        DatasetFile file, TableSchema schema, IReadOnlyList<ColumnSchema> columns, string sql, Func<DbDataReader, T> read, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        return await OpenAsync(file, schema, columns, folder, null, session => session.RunAsync(sql, read, ct), ct);
    }

    private async Task<T> OpenAsync<T>(
        DatasetFile file, TableSchema schema, IReadOnlyList<ColumnSchema> columns, TaskFolder folder, string? output, Func<DuckDbSession, Task<T>> work, CancellationToken ct)
    {
        var slice = file.Slice(columns.Where(c => !schema.PartitionColumns.Contains(c.Name, StringComparer.OrdinalIgnoreCase)));
        var local = await fetcher.FetchAsync(slice, folder, ct);
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path, MemoryLimitBytes = Memory }, time);
        session.AddTable(schema with { Name = Table }, [local.ToFile(schema.PartitionColumns, file.Partition)]);
        session.Confine(output is null ? [] : [output]);
        var result = await work(session);
        await fetcher.EnsureUnchangedAsync(slice, local, ct);
        return result;
    }
}
