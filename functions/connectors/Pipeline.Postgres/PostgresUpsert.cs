using Npgsql;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Postgres;

/// <summary>
/// Upserts rows in one transaction: COPY into a temporary table with the target's types, then update the existing keys and insert
/// the others. Rows that are already as they should be are not written, so a repetition changes nothing and fires no row triggers.
/// </summary>
internal sealed class PostgresUpsert(PostgresServer server, DatabaseSink sink, IReadOnlyList<ColumnSchema> result)
{
    private const string Number = "__pipeline_row";

    private readonly IReadOnlyList<ColumnSchema> _result = ParquetCarrier.WithStoredNames(result);

    /// <summary>Whether the last row of a key counts, as in a stream. Otherwise a duplicate key is an error.</summary>
    public bool LastRowWins { get; init; }

    /// <summary>The number of rows, the first ones, that delete their keys.</summary>
    public long Deletes { get; init; }

    /// <summary>If set, the deletes are ignored unless the key has one of these columns of the result.</summary>
    public IReadOnlyList<string>? DeletesNeedAnyOf { get; init; }

    /// <summary>Runs while the rows are locked; throwing rolls the transaction back.</summary>
    public Func<CancellationToken, Task>? BeforeCommit { get; init; }

    /// <summary>Checks the table, its columns, its unique index and the role's privileges.</summary>
    public Task CheckAsync(CancellationToken ct) => server.RunAsync(readOnly: true, async connection =>
    {
        var target = await FindAsync(connection, ct);
        await connection.ExecuteAsync($"EXPLAIN {Upsert(target, target.Table)}", ct);
        return true;
    }, ct);

    /// <summary>Upserts the rows of Parquet files.</summary>
    public Task RunAsync(IAsyncEnumerable<string> files, CancellationToken ct) => server.RunAsync(readOnly: false, async connection =>
    {
        var target = await FindAsync(connection, ct);
        var (columns, key) = (Names(target.Columns), Names(target.Key));
        // A connection reuses the table: one for each output of a stream would bloat the catalog.
        await connection.ExecuteAsync($"CREATE TEMP TABLE IF NOT EXISTS {target.Staged} ON COMMIT DELETE ROWS AS "
            + $"SELECT 0::bigint AS {Number}, {columns} FROM {target.Table} WITH NO DATA", ct);
        await foreach (var file in files.WithCancellation(ct)) await CopyAsync(connection, target, file, ct);
        await CheckKeysAsync(connection, target, ct);

        var latest = $"(SELECT DISTINCT ON ({key}) * FROM {target.Staged} ORDER BY {key}, {Number} DESC)";
        // In key order, so that concurrent writers do not deadlock. Unchanged rows are locked too, for BeforeCommit.
        if (target.Values.Count > 0)
        {
            await connection.ExecuteAsync($"SELECT count(*) FROM (SELECT FROM {target.Table} t JOIN {latest} s ON {target.Matches} "
                + $"ORDER BY {Names(target.Key, "t.")} FOR NO KEY UPDATE OF t) locked", ct);
        }

        var keyNames = target.Columns.Zip(result).Where(pair => target.Key.Contains(pair.First)).Select(pair => pair.Second.Name);
        if (Deletes > 0 && DeletesNeedAnyOf?.Intersect(keyNames).Any() != false)
        {
            await connection.ExecuteAsync(
                $"DELETE FROM {target.Table} t USING {latest} s WHERE s.{Number} <= {Deletes} AND {target.Matches}", ct);
        }

        await connection.ExecuteAsync(Upsert(target, $"(SELECT {columns} FROM {latest} latest WHERE {Number} > {Deletes})"), ct);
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

        using var rows = PortableFile.OpenText(csv);
        await using var copy = await connection.BeginTextImportAsync($"COPY {target.Staged} FROM STDIN (FORMAT csv)", ct);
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
            (await connection.QueryAsync(
                $"SELECT ROW({key})::text FROM {target.Staged} {clause} LIMIT 1", [], row => row.GetString(0), ct)).FirstOrDefault();
    }

    // INSERT computes defaults and checks NOT NULL before it finds a conflict, so it gets only the missing keys; ON CONFLICT is for those
    // that a concurrent writer adds. Both parts of the statement see one snapshot, so no key falls between them.
    private static string Upsert(Target target, string rows)
    {
        var insert = $"INSERT INTO {target.Table} AS t ({Names(target.Columns)}) OVERRIDING SYSTEM VALUE "
            + $"SELECT {Names(target.Columns, "s.")} FROM {rows} s WHERE NOT EXISTS (SELECT FROM {target.Table} t WHERE {target.Matches}) "
            + $"ORDER BY {Names(target.Key, "s.")} ON CONFLICT ({Names(target.Key)})";
        if (target.Values.Count == 0) return $"{insert} DO NOTHING";
        var update = $"UPDATE {target.Table} t SET {Assignments("s")} FROM {rows} s WHERE {target.Matches} AND {Differs("s")}";
        return $"WITH updated AS ({update}) {insert} DO UPDATE SET {Assignments("excluded")} WHERE {Differs("excluded")}";

        string Assignments(string source) => string.Join(", ", target.Values.Select(column => $"{column.Sql} = {source}.{column.Sql}"));

        // Rows are compared as text, because json and some other types have no equality.
        string Differs(string source) => $"ROW({Names(target.Values, "t.")})::text <> ROW({Names(target.Values, $"{source}.")})::text";
    }

    private static string Names(IEnumerable<PostgresColumn> columns, string prefix = "") =>
        string.Join(", ", columns.Select(c => prefix + c.Sql));

    private sealed record Target(string Table, IReadOnlyList<PostgresColumn> Columns, IReadOnlyList<PostgresColumn> Key)
    {
        /// <summary>The columns that are updated.</summary>
        public IReadOnlyList<PostgresColumn> Values { get; } = [.. Columns.Except(Key)];

        /// <summary>The temporary table. Its name changes with the columns' types.</summary>
        public string Staged { get; } =
            $"pg_temp.pipeline_{Fingerprint.Of([Table, .. Columns.Select(column => $"{column.Sql} {column.Declared}")])}";

        /// <summary>The condition that rows <c>t</c> and <c>s</c> have the same key.</summary>
        public string Matches => string.Join(" AND ", Key.Select(column => $"t.{column.Sql} = s.{column.Sql}"));
    }
}
