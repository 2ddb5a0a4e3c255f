using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Hash-partitions the rows of a window state into Parquet files for a shuffle.</summary>
internal sealed class ShuffleWriter : IDisposable
{
    private const string Table = SplitNames.Prefix + "shuffled";
    private const string Target = SplitNames.Prefix + "target";

    private readonly DuckDbSession _session;
    private readonly WindowedPlan _plan;
    private readonly string _file;
    private readonly string _columns;
    private readonly PreparedSql _targets;
    private readonly PreparedSql _write;
    private readonly ScratchTable _scratch;
    private (string Hash, PreparedSql Statement)? _fill;

    /// <param name="session">Where the state is.</param>
    /// <param name="plan">The query.</param>
    /// <param name="file">The file that each part is written to in turn.</param>
    public ShuffleWriter(DuckDbSession session, WindowedPlan plan, string file)
    {
        (_session, _plan, _file) = (session, plan, file);
        IReadOnlyList<ColumnSchema> columns = [.. plan.StateColumns, new(WindowSql.Horizon, "BIGINT")];
        _columns = string.Join(", ", columns.Select(c => c.Name));
        session.Execute($"CREATE TABLE {Table} AS {SqlText.EmptySelect([.. columns, new(Target, "BIGINT")])}");
        _targets = session.Prepare($"SELECT DISTINCT {Target} FROM {Table} ORDER BY 1");
        _write = session.PrepareExact($"SELECT {_columns} FROM {Table} WHERE {Target} = {StatementValues.First}", columns, file);
        _scratch = new ScratchTable(session, Table);
    }

    /// <summary>The parts that have rows, each in the order of its batches.</summary>
    public async Task<IReadOnlyList<ShufflePart>> WriteAsync(int partitions, ShuffleBy by, CancellationToken cancellationToken)
    {
        var hash = ShuffleHash.Of(_plan, by, partitions) ?? "0";
        if (_fill?.Hash != hash)
        {
            _fill?.Statement.Dispose();
            _fill = (hash,
                _session.Prepare($"INSERT INTO {Table} SELECT {_columns}, {hash} FROM {WindowSql.State} ORDER BY {WindowSql.Batch}"));
        }

        _fill.Value.Statement.Run(cancellationToken);
        var parts = new List<ShufflePart>();
        foreach (var partition in _targets.Read(cancellationToken).Select(row => (int)row[0]))
        {
            var rows = _write.Run(cancellationToken, partition);
            parts.Add(new ShufflePart(partition, await PortableFile.ReadAllBytesAsync(_file, cancellationToken), rows));
        }

        _scratch.Clear();
        return parts;
    }

    public void Dispose()
    {
        _fill?.Statement.Dispose();
        _targets.Dispose();
        _write.Dispose();
        _scratch.Dispose();
    }
}
