using Pipeline.Sql;
using static Pipeline.Sql.IncrementalPlan;

namespace Pipeline.Streams;

/// <summary>
/// The result of an <see cref="IncrementalQuery"/> as it was emitted. Its changes are checkpointed with the state: computing it again may
/// break ties otherwise or see other reference rows, and sinks must be told what they have to delete.
/// </summary>
internal sealed class ResultTable : ICheckpointedTable
{
    /// <summary>The column of a state's files that has the weight of a result row, and is null in other rows.</summary>
    public const string FileWeight = SplitNames.Prefix + "result_weight";

    public const string AllSql = $"FROM {Table}";

    /// <summary>The rows that <see cref="SelectPart"/> has chosen.</summary>
    public const string PartSql = $"FROM {Part}";

    private const string Table = SplitNames.Prefix + "emitted";
    private const string Part = Table + "_part";
    private const string Changes = Table + "_changes";
    private const string Log = Table + "_log";

    private readonly DuckDbSession _session;
    private readonly List<ColumnSchema> _columns;
    private readonly string _names;

    public ResultTable(DuckDbSession session, IReadOnlyList<ColumnSchema> result)
    {
        _session = session;
        _columns = [.. ParquetCarrier.WithStoredNames(result).Select((column, i) =>
            new ColumnSchema(SplitNames.Column(i), column.Type == "\"NULL\"" ? "INTEGER" : column.Type))];
        _names = string.Join(", ", _columns.Select(column => column.Name));
        session.Execute($"CREATE TABLE {Table} AS {SqlText.EmptySelect(_columns)}");
        session.Execute($"CREATE TABLE {Log} AS {SqlText.EmptySelect(_columns.Append(new(Weight, "INTEGER")))}");
    }

    public long Rows { get; private set; }

    /// <summary>How many changes are in no file yet.</summary>
    public long Undelivered { get; private set; }

    /// <summary>Its columns in a state's files.</summary>
    public IEnumerable<ColumnSchema> FileColumns =>
        _columns.Select((column, i) => column with { Name = FileName(i) }).Append(new(FileWeight, "INTEGER"));

    public string DeltaSql => FileSql(Weight, Log);

    public string SnapshotSql => FileSql("1", Table);

    private string Typed => string.Join(", ", _columns.Select(column => $"CAST({column.Name} AS {column.Type}) AS {column.Name}"));

    /// <summary>The name of a result column in a state's files.</summary>
    public static string FileName(int column) => $"{SplitNames.Prefix}result{SqlText.Number(column)}";

    /// <summary>A query for the result that a state's files hold.</summary>
    public string Read(IReadOnlyList<string> files)
    {
        var values = _columns.Select((column, i) => $"CAST({FileName(i)} AS {column.Type}) AS {column.Name}");
        var empty = SqlText.EmptySelect(FileColumns.Select(column => column with { Type = ParquetCarrier.Exact(column.Type)! }));
        var stored = $"FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true)";
        return Positive($"SELECT {string.Join(", ", values)}, {FileWeight} AS {Weight} FROM ({stored} UNION ALL BY NAME {empty}) "
            + $"WHERE {FileWeight} IS NOT NULL");
    }

    public void Restore(IReadOnlyList<string> files) => Rows = _session.Run($"INSERT INTO {Table} {Read(files)}", CancellationToken.None);

    /// <summary>Records that all changes are in files.</summary>
    public void Deliver()
    {
        if (Undelivered > 0)
            _session.Execute($"CREATE OR REPLACE TABLE {Log} AS FROM {Log} LIMIT 0");
        Undelivered = 0;
    }

    /// <summary>Replaces all rows, and returns the number of changes.</summary>
    public long Replace(string rows, CancellationToken cancellationToken)
    {
        var count = _session.Create($"{Table}_next", $"SELECT {Typed} FROM ({rows})", cancellationToken);
        var added = $"SELECT *, 1 AS {Weight} FROM {Table}_next";
        var changes = Record(Rows == 0 ? added : Net($"{added} UNION ALL SELECT *, -1 FROM {Table}"), cancellationToken);
        _session.Execute($"DROP TABLE {Table}; ALTER TABLE {Table}_next RENAME TO {Table}");
        Rows = count;
        return changes;
    }

    /// <summary>Applies changes, and returns the number of those that do not cancel out.</summary>
    public long Apply(string changes, CancellationToken cancellationToken)
    {
        var count = Record(Net($"SELECT {Typed}, {Weight} FROM ({changes})"), cancellationToken);
        if (count == 0)
            return 0;
        var removed = $"SELECT *, row_number() OVER () AS id, count(*) AS n FROM {Changes} WHERE {Weight} < 0 GROUP BY {_names}, {Weight}";
        Rows -= _session.Run($"DELETE FROM {Table} WHERE rowid IN (SELECT r.rowid FROM {Table} r JOIN ({removed}) k "
            + $"ON {Same(Enumerable.Range(0, _columns.Count))} QUALIFY row_number() OVER (PARTITION BY k.id) <= k.n)", cancellationToken);
        Rows += _session.Run($"INSERT INTO {Table} {Added}", cancellationToken);
        return count;
    }

    /// <summary>Chooses the rows that were added last and all that share a sink's key with a change. Returns their number.</summary>
    public long SelectPart(IReadOnlyList<IReadOnlyList<int>> keys, CancellationToken cancellationToken)
    {
        var rowIds = string.Join(" UNION ALL ", keys.Select(key => $"SELECT r.rowid FROM {Table} r SEMI JOIN {Changes} k ON {Same(key)}"));
        return _session.Create(Part, keys switch
        {
            [] => Added,
            [var only] => $"SELECT r.* FROM {Table} r SEMI JOIN {Changes} k ON {Same(only)}",
            _ => $"FROM {Table} WHERE rowid IN ({rowIds})",
        }, cancellationToken);
    }

    /// <summary>What some rows were before the last changes. They must include all that these added.</summary>
    public string Before(string rows) =>
        Positive($"SELECT *, 1 AS {Weight} FROM ({rows}) UNION ALL SELECT {_names}, -{Weight} FROM {Changes}");

    private string Added => $"SELECT {_names} FROM {Changes} WHERE {Weight} > 0";

    private string Net(string changes) => Consolidate(changes, _columns.Select(column => column.Name));

    private string Positive(string changes) => $"SELECT {_names} FROM ({Net(changes)}) WHERE {Weight} > 0";

    private string Same(IEnumerable<int> columns) =>
        string.Join(" AND ", columns.Select(i => $"r.{_columns[i].Name} IS NOT DISTINCT FROM k.{_columns[i].Name}"));

    private string FileSql(string weight, string table) =>
        $"SELECT {string.Join(", ", _columns.Select((column, i) => $"{column.Name} AS {FileName(i)}"))}, "
        + $"{weight} AS {FileWeight} FROM {table}";

    private long Record(string changes, CancellationToken cancellationToken)
    {
        var count = _session.Create(Changes, changes, cancellationToken);
        Undelivered += count == 0 ? 0 : _session.Run($"INSERT INTO {Log} FROM {Changes}", cancellationToken);
        return count;
    }
}
