using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The table of an <see cref="AccumulatorPlan"/>. Rows are appended, and merged when they have doubled.</summary>
internal sealed class Accumulators : ICheckpointedTable
{
    private const string Table = AccumulatorPlan.Table;
    private const string Mark = Table + "_row";
    private const long MinRowsToMerge = 1_000;

    private readonly DuckDbSession _session;
    private readonly AccumulatorPlan _plan;
    private readonly List<ColumnSchema> _inFiles;
    private long _merged;

    public Accumulators(DuckDbSession session, AccumulatorPlan plan)
    {
        (_session, _plan) = (session, plan);
        // An erasure finds the keys under these names.
        _inFiles = [.. plan.Keys.Select(key => key with { Name = EventHistory.FileName(1, key.Name) }), .. plan.Values];
        session.Execute($"CREATE TABLE {Table} AS {SqlText.EmptySelect([.. plan.Keys, .. plan.Values])}");
    }

    public long Rows { get; private set; }

    public long Undelivered { get; private set; }

    public IEnumerable<ColumnSchema> FileColumns => _inFiles.Append(new ColumnSchema(Mark, "BOOLEAN"));

    public string DeltaSql => FileSql($"FROM {Table} OFFSET {SqlText.Number(Rows - Undelivered)}");

    public string SnapshotSql => FileSql(_plan.MergedSql);

    private string Names => string.Join(", ", _inFiles.Select(column => SqlText.Name(column.Name)));

    /// <summary>Adds the events that have just been emitted, given the parameters of their query.</summary>
    public void Add(ReadOnlySpan<long> parameters, CancellationToken ct)
    {
        var rows = _session.Run($"INSERT INTO {Table} {HistoryPlan.Fill(_plan.DueSql, parameters)}", ct);
        (Rows, Undelivered) = (Rows + rows, Undelivered + rows);
    }

    /// <summary>The number of keys; exact above a limit.</summary>
    public long CountKeys(long limit) => Rows <= limit ? Rows : _session.Count($"({_plan.MergedSql})");

    public void Deliver()
    {
        Undelivered = 0;
        if (Rows < Math.Max(MinRowsToMerge, 2 * _merged)) return;
        _session.Execute($"CREATE OR REPLACE TABLE {Table} AS {_plan.MergedSql}");
        Rows = _merged = _session.Count(Table);
    }

    public void Restore(IReadOnlyList<string> files) => Rows = _session.Run(
        $"INSERT INTO {Table} SELECT {Names} FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true) "
            + $"WHERE {Mark}",
        CancellationToken.None);

    private string FileSql(string rows) => $"SELECT *, true AS {Mark} FROM ({rows}) AS stored({Names})";
}
