namespace Pipeline.Sql;

/// <summary>What a table's log says of a file.</summary>
/// <param name="Partition">The values of the partition columns, in their order.</param>
/// <param name="Statistics">Its rows, and the statistics that were asked for.</param>
internal sealed record LoggedFile(IReadOnlyList<string?> Partition, RowGroupStatistics Statistics);

/// <summary>The files of a table with the statistics of some columns; null unless its log counts the rows of each.</summary>
internal delegate IReadOnlyList<LoggedFile>? LogReader(string table, IReadOnlyList<ColumnSchema> columns);

/// <summary>
/// Answers a query from a table's log, if it filters and groups only by partition columns, and its aggregates are counts, or minima and
/// maxima with exact statistics.
/// </summary>
internal sealed class LogQuery
{
    private readonly ExpressionCompiler _compiler;
    private readonly ScanNode _scan;
    private readonly HashSet<PlanColumn> _partitions;
    private readonly PlanColumn _rows;

    // The columns of the relation that has a row for each file.
    private readonly List<(PlanColumn Column, Func<LoggedFile, string?> Value)> _fields = [];
    private readonly List<ColumnSchema> _statistics = [];
    private readonly List<Func<LoggedFile, bool>> _requirements = [];

    private LogQuery(ExpressionCompiler compiler, ScanNode scan)
    {
        (_compiler, _scan) = (compiler, scan);
        _rows = AddField("BIGINT", file => SqlText.Number(file.Statistics.RowCount - file.Statistics.Deleted));
        _partitions = [];
        foreach (var (index, name) in scan.Table.PartitionColumns.Index())
        {
            var column = scan.Read.FirstOrDefault(own => SqlNames.Same(own.Title, name));
            if (column is null || !IsPlainPartitionColumn(scan.Table, column)) continue;
            _partitions.Add(column);
            _fields.Add((column, file => file.Partition[index]));
        }
    }

    /// <summary>The SQL of a plan that shares no CTE, without any table; null if the log cannot answer it.</summary>
    public static string? Write(ExpressionCompiler compiler, PlanNode plan, LogReader readLog)
    {
        if (plan.Descendants().OfType<ScanNode>().ToList() is not [var scan]) return null;
        var aggregate = plan.Descendants().OfType<AggregateNode>().FirstOrDefault(node => ReferenceEquals(SourceOf(node.Input), scan));
        return aggregate is null ? null : new LogQuery(compiler, scan).Write(plan, aggregate, readLog);
    }

    /// <summary>Whether a column of a scan is a partition column whose strings in the log need only a cast.</summary>
    public static bool IsPlainPartitionColumn(TableSchema table, PlanColumn column) =>
        table.PartitionColumns.Contains(column.Title, StringComparer.OrdinalIgnoreCase)
        && (column.Type is "VARCHAR" or "BOOLEAN" || TopRowsPredicate.HasExactBounds(column.Type));

    private static PlanNode SourceOf(PlanNode node)
    {
        while (node is ProjectNode project) node = project.Input;
        return node;
    }

    // The same expression over the columns of the scan.
    private static SqlExpr OverScan(SqlExpr value, PlanNode input)
    {
        for (; input is ProjectNode project; input = project.Input)
            value = value.Substitute(project.Items.ToDictionary(item => item.Column, item => item.Value));
        return value;
    }

    private string? Write(PlanNode plan, AggregateNode aggregate, LogReader readLog)
    {
        List<Assignment> groups = [.. aggregate.Groups.Select(group => group with { Value = OverScan(group.Value, aggregate.Input) })];
        if (!_scan.Conditions.Concat(groups.Select(group => group.Value)).All(IsOfPartition)) return null;
        var calls = new List<Assignment>();
        foreach (var call in aggregate.Calls)
        {
            if (OverFiles(OverScan(call.Value, aggregate.Input)) is not { } value) return null;
            calls.Add(call with { Value = _compiler.FromText($"CAST({value} AS {call.Column.Type})") });
        }

        if (readLog(_scan.Table.Name, _statistics) is not { } files || !files.All(file => _requirements.TrueForAll(holds => holds(file))))
            return null;
        var relation = LiteralTable.Sql(
            _fields.ConvertAll(own => new ColumnSchema(own.Column.Name, own.Column.Type)), files, (file, i) => _fields[i].Value(file));
        var rows = (_scan with { Read = _fields.ConvertAll(own => own.Column) })
            .Where([.. _scan.Conditions, _compiler.FromText($"{_rows} > 0")]);
        var answered = new AggregateNode(rows, groups, aggregate.Sets, calls);
        return new SqlWriter(_ => relation).Write(Replace(plan), [.. plan.Columns.Select((_, i) => SplitNames.Column(i))]);

        PlanNode Replace(PlanNode node) => ReferenceEquals(node, aggregate) ? answered : node.MapInputs(Replace);
    }

    private bool IsOfPartition(SqlExpr value) => !value.IsVolatile && value.Columns.All(_partitions.Contains);

    // The aggregate over files that equals one over rows.
    private string? OverFiles(SqlExpr value)
    {
        var call = new AggregateCall(_compiler.Parse([value.Text])[0]);
        if (IsOfPartition(value) && call is { Name: "min" or "max", Arguments: [_] } or { Name: "count", IsDistinct: true })
            return value.Text;
        if (call.Filter is not null || call.IsDistinct) return null;
        if (call.Name is "count" or "count_star" && call.Arguments.Count == 0) return $"coalesce(sum({_rows}), 0)";
        if (call.Arguments is not [var argument]) return null;
        if (call.Name == "count" && IsOfPartition(value))
            return $"coalesce(sum({_rows}) FILTER (({_compiler.Print(argument)}) IS NOT NULL), 0)";
        if (_compiler.ColumnOf(argument) is not { } column || StoredColumn(column) is not { } stored) return null;
        return call.Name switch
        {
            "count" => $"coalesce(sum({_rows} - {AddStatistic(stored, "BIGINT", NullsOf)}), 0)",
            "min" when TopRowsPredicate.HasExactBounds(column.Type) => $"min({AddBound(stored, own => own.Min)})",
            "max" when TopRowsPredicate.HasExactBounds(column.Type) => $"max({AddBound(stored, own => own.Max)})",
            _ => null,
        };

        static string? NullsOf(ColumnStatistics own) => own.NullCount is { } nulls ? SqlText.Number(nulls) : null;
    }

    // The null count of a nested column is that of its leaves.
    private ColumnSchema? StoredColumn(PlanColumn column) =>
        _scan.Table.PartitionColumns.Contains(column.Title, StringComparer.OrdinalIgnoreCase)
        || DuckDbType.Parse(column.Type).Children.Count > 0
            ? null : _scan.Table.Columns.FirstOrDefault(own => own.Name == column.Title && own.Source is null);

    // A file in which the column is all null has no bounds.
    private PlanColumn AddBound(ColumnSchema column, Func<ColumnStatistics, string?> bound) =>
        AddStatistic(column, column.Type, bound, file => file.Statistics.Columns[column.Name].NullCount == file.Statistics.RowCount);

    private PlanColumn AddStatistic(
        ColumnSchema column, string type, Func<ColumnStatistics, string?> statistic, Func<LoggedFile, bool>? mayLack = null)
    {
        if (!_statistics.Contains(column)) _statistics.Add(column);
        // Statistics also describe the rows that a deletion vector has removed.
        _requirements.Add(file => file.Statistics.Deleted == 0 && (ValueOf(file) is not null || mayLack?.Invoke(file) == true));
        return AddField(type, ValueOf);

        string? ValueOf(LoggedFile file) => statistic(file.Statistics.Columns[column.Name]);
    }

    private PlanColumn AddField(string type, Func<LoggedFile, string?> value)
    {
        _fields.Add((_compiler.NewColumn("", type), value));
        return _fields[^1].Column;
    }
}
