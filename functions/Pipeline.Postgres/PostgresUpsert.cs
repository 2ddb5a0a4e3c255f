using Npgsql;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Postgres;

/// <summary>
/// Upserts rows in one transaction: COPY into a temporary table with the target's types, then INSERT … ON CONFLICT. Rows that are
/// already as they should be are not updated, so a repetition changes nothing and fires no AFTER UPDATE triggers.
/// </summary>
internal sealed class PostgresUpsert(PostgresServer server, DatabaseSink sink, IReadOnlyList<ColumnSchema> result)
{
    private const string Staged = "pg_temp.pipeline_rows";
    private const string Number = "__pipeline_row";

    private readonly IReadOnlyList<ColumnSchema> _result = ParquetCarrier.WithStoredNames(result);

    /// <summary>Whether the last row of a key counts, as in a stream. Otherwise a duplicate key is an error.</summary>
    public bool LastRowWins { get; init; }

    /// <summary>The number of rows, the first ones, that delete their keys.</summary>
    public long Deletes { get; init; }

    /// <summary>Runs while the rows are locked; throwing rolls the transaction back.</summary>
    public Func<CancellationToken, Task>? BeforeCommit { get; init; }

    /// <summary>Checks the table, its columns, its unique index and the role's privileges.</summary>
    public Task CheckAsync(CancellationToken ct) => server.RunAsync(readOnly: true, async connection =>
    {
        var target = await FindAsync(connection, ct);
        await connection.ExecuteAsync($"EXPLAIN {Insert(target, $"SELECT {Names(target.Columns)} FROM {target.Table}")}", ct);
        return true;
    }, ct);

    /// <summary>Upserts the rows of Parquet files.</summary>
    public Task RunAsync(IAsyncEnumerable<string> files, CancellationToken ct) => server.RunAsync(readOnly: false, async connection =>
    {
        var target = await FindAsync(connection, ct);
        var (columns, key) = (Names(target.Columns), Names(target.Key));
        await connection.ExecuteAsync(
            $"CREATE TEMP TABLE {Staged} ON COMMIT DROP AS SELECT 0::bigint AS {Number}, {columns} FROM {target.Table} WITH NO DATA", ct);
        await foreach (var file in files.WithCancellation(ct)) await CopyAsync(connection, target, file, ct);
        await CheckKeysAsync(connection, target, ct);

        // In key order, so that concurrent writers do not deadlock.
        var latest = $"(SELECT DISTINCT ON ({key}) * FROM {Staged} ORDER BY {key}, {Number} DESC) s";
        if (Deletes > 0)
        {
            var matches = string.Join(" AND ", target.Key.Select(column => $"t.{column.Sql} = s.{column.Sql}"));
            await connection.ExecuteAsync($"DELETE FROM {target.Table} t USING {latest} WHERE s.{Number} <= {Deletes} AND {matches}", ct);
        }

        await connection.ExecuteAsync(Insert(target, $"SELECT {columns} FROM {latest} WHERE {Number} > {Deletes}"), ct);
        if (BeforeCommit is not null) await BeforeCommit(ct);
        return true;
    }, ct);

    private async Task<Target> FindAsync(NpgsqlConnection connection, CancellationToken ct)
    {
        var table = await PostgresTable.FindAsync(connection, sink.Table, ct);
        var names = sink.Key.Count > 0 ? sink.Key : table.Indexes.FirstOrDefault(index => index.IsPrimary).Columns
            ?? throw new StorageException(
                $"The PostgreSQL table {table.Sql} has no primary key. Set 'key' to columns with a unique index.");
        List<PostgresColumn> columns = [.. _result.Select(column => table.Column(column.Name))], key = [.. names.Select(table.Column)];
        return key.Except(columns).FirstOrDefault() is { } missing
            ? throw new StorageException($"The result has no column '{missing.Name}', which is in the key of {sink}. Add it to the query.")
            : new Target(table.Sql, columns, key);
    }

    private async Task CopyAsync(NpgsqlConnection connection, Target target, string parquet, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var csv = folder.File("rows.csv");
        using (var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path }))
        {
            session.AddTable(new TableSchema("result", _result), [new ParquetFile(parquet)]);
            session.Confine(csv);
            var values = _result.Zip(
                target.Columns, (from, to) => to.Format($"result.{SqlText.Name(from.Name)}", DuckDbType.Parse(from.Type)));
            await session.RunAsync(
                $"COPY (SELECT row_number() OVER (), {string.Join(", ", values.Select((value, i) => $"{value} AS c{i}"))} FROM result) "
                + $"TO {SqlText.Literal(csv)} (FORMAT csv, HEADER false, FORCE_QUOTE *, USE_TMP_FILE false)", reader => reader.Read(), ct);
        }

        using var rows = File.OpenText(csv);
        await using var copy = await connection.BeginTextImportAsync($"COPY {Staged} FROM STDIN (FORMAT csv)", ct);
        var buffer = new char[1 << 16];
        for (int read; (read = await rows.ReadAsync(buffer, ct)) > 0;) await copy.WriteAsync(buffer.AsMemory(0, read), ct);
    }

    // A unique index allows any number of nulls, so a repetition would add such a row again.
    private async Task CheckKeysAsync(NpgsqlConnection connection, Target target, CancellationToken ct)
    {
        var (key, isNull) = (Names(target.Key), string.Join(" OR ", target.Key.Select(column => $"{column.Sql} IS NULL")));
        if (await FirstAsync($"WHERE {Number} > {Deletes} AND ({isNull})") is not null)
            throw new StorageException($"A row has a null in the key ({key}) of {sink}, so nothing was written. Filter or coalesce it.");
        if (!LastRowWins && await FirstAsync($"GROUP BY {key} HAVING count(*) > 1") is { } duplicate)
            throw new StorageException($"Several rows have the key ({key}) = {duplicate} of {sink}, so nothing was written. "
                + "Keep one row per key, with GROUP BY or QUALIFY.");

        async Task<string?> FirstAsync(string clause) =>
            (await connection.QueryAsync($"SELECT ROW({key})::text FROM {Staged} {clause} LIMIT 1", [], row => row.GetString(0), ct))
                .FirstOrDefault();
    }

    // Rows are compared as text, because json and some other types have no equality.
    private static string Insert(Target target, string select)
    {
        var values = target.Columns.Except(target.Key).ToList();
        var action = values.Count == 0 ? "NOTHING"
            : $"UPDATE SET {string.Join(", ", values.Select(column => $"{column.Sql} = excluded.{column.Sql}"))} "
                + $"WHERE ROW({Names(values, "t.")})::text <> ROW({Names(values, "excluded.")})::text";
        return $"INSERT INTO {target.Table} AS t ({Names(target.Columns)}) OVERRIDING SYSTEM VALUE {select} "
            + $"ON CONFLICT ({Names(target.Key)}) DO {action}";
    }

    private static string Names(IEnumerable<PostgresColumn> columns, string prefix = "") =>
        string.Join(", ", columns.Select(c => prefix + c.Sql));

    private sealed record Target(string Table, IReadOnlyList<PostgresColumn> Columns, IReadOnlyList<PostgresColumn> Key);
}
