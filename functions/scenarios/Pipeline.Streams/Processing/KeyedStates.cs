using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The states and timers of a process function by key. They are a table of the task, so its memory limit covers them.</summary>
internal sealed class KeyedStates : ICheckpointedTable
{
    /// <summary>The table with a row for each key. A null state is a tombstone.</summary>
    public const string Table = SplitNames.Prefix + "keyed";

    /// <summary>The table that takes the new key, state and timer of the keys of a step.</summary>
    public const string Changes = SplitNames.Prefix + "keyed_changes";

    // DuckDB frees deleted rows only with their table.
    private const long MinRowsToRewrite = 20_000;

    private static readonly ColumnSchema[] s_columns =
        [new("key", "VARCHAR"), new("state", "VARCHAR"), new("timer", "BIGINT"), new("version", "BIGINT")];

    private readonly DuckDbSession _session;
    private readonly List<ColumnSchema> _keys;
    private long _version;
    private long _delivered;
    private long _written;

    /// <param name="session">The task's database.</param>
    /// <param name="key">The key's columns. Files have them as a second table of events would, where an erasure finds them.</param>
    public KeyedStates(DuckDbSession session, IEnumerable<ColumnSchema> key)
    {
        (_session, _keys) = (session, [.. key.Select(column => column with { Name = EventHistory.FileName(1, column.Name) })]);
        session.Execute($"CREATE TABLE {Table} AS {SqlText.EmptySelect(s_columns)}");
        ClearChanges();
    }

    public long Rows { get; private set; }

    public long Undelivered { get; private set; }

    /// <summary>The earliest timer; null for none.</summary>
    public long? NextTimer { get; private set; }

    public IEnumerable<ColumnSchema> FileColumns => s_columns.Select(column => column with { Name = FileName(column) }).Concat(_keys);

    public string DeltaSql => FileSql($"version > {SqlText.Number(_delivered)}");

    public string SnapshotSql => FileSql("state IS NOT NULL");

    /// <summary>Replaces the states of the keys in <see cref="Changes"/>.</summary>
    public void Merge(long changes)
    {
        _session.Execute($"DELETE FROM {Table} WHERE key IN (SELECT key FROM {Changes})");
        _session.Execute($"INSERT INTO {Table} SELECT *, {SqlText.Number(++_version)} FROM {Changes}");
        Undelivered += changes;
        _written += changes;
        ClearChanges();
        Measure();
    }

    public void Deliver()
    {
        (_delivered, Undelivered) = (_version, 0);
        if (_written < Math.Max(MinRowsToRewrite, Rows)) return;
        _session.Execute($"CREATE OR REPLACE TABLE {Table} AS FROM {Table} WHERE state IS NOT NULL");
        _written = 0;
    }

    public void Restore(IReadOnlyList<string> files)
    {
        var stored = $"SELECT {string.Join(", ", s_columns.Select(column => $"{FileName(column)} AS {column.Name}"))} "
            + $"FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true)";
        _session.Execute($"INSERT INTO {Table} FROM ({stored}) WHERE key IS NOT NULL "
            + "QUALIFY row_number() OVER (PARTITION BY key ORDER BY version DESC) = 1");
        _version = _session.Read($"SELECT coalesce(max(version), 0) FROM {Table}", reader => reader.Read() ? reader.GetInt64(0) : 0);
        _delivered = _version;
        Measure();
    }

    private static string FileName(ColumnSchema column) => $"{Table}_{column.Name}";

    private string FileSql(string condition)
    {
        var keys = _keys.Select((column, i) => $"CAST(key ->> {SqlText.Number(i)} AS {column.Type}) AS {SqlText.Name(column.Name)}");
        var values = s_columns.Select(column => $"{column.Name} AS {FileName(column)}").Concat(keys);
        return $"SELECT {string.Join(", ", values)} FROM {Table} WHERE {condition}";
    }

    private void ClearChanges() => _session.Execute($"CREATE OR REPLACE TABLE {Changes} AS {SqlText.EmptySelect(s_columns[..^1])}");

    private void Measure() => (Rows, NextTimer) = _session.Read($"SELECT count(state), min(timer) FROM {Table}", reader =>
    {
        reader.Read();
        return (reader.GetInt64(0), reader.IsDBNull(1) ? default(long?) : reader.GetInt64(1));
    });
}
