using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The logical plan of a query, with its predicates pushed down.</summary>
internal sealed class LogicalPlan
{
    private readonly ExpressionCompiler _compiler;
    private readonly PlanNode _root;
    private readonly IReadOnlyList<SharedPlan> _shared;
    private Distributor? _distributor;

    /// <exception cref="CannotSplitException">The query uses something that the planner does not model.</exception>
    public LogicalPlan(ExpressionCompiler compiler, IReadOnlyList<TableSchema> tables, JsonObject query)
    {
        _compiler = compiler;
        (var root, _shared) = PlanBuilder.Build(compiler, tables, query);
        var demands = new DemandPushdown(compiler);
        _root = BarrierPruning.Run(demands.Run(PredicatePushdown.Run(root, _shared, pushesHaving: true)));
        foreach (var cte in _shared) cte.Root = BarrierPruning.Run(demands.Run(cte.Root));
    }

    /// <summary>The operator that emits the result.</summary>
    public PlanNode Root => _root;

    /// <summary>After <see cref="Split"/>, where one task gets all rows of an input.</summary>
    public IReadOnlyList<Bottleneck> Bottlenecks => _distributor?.Exchanges.Bottlenecks ?? [];

    /// <summary>The LIMIT of the result, if the first rows of a table can be enough for it.</summary>
    public ResultLimit? Limit => _shared.Count == 0 ? ResultLimit.Of(_root) : null;

    /// <inheritdoc cref="QueryPlan.SelectsPartitions"/>
    public bool SelectsPartitions => _root is ProjectNode { Input: ScanNode scan } && scan.Conditions.All(condition =>
        condition.Columns.All(column => LogQuery.IsPlainPartitionColumn(scan.Table, column))
        && !_compiler.Parse([condition.Text])[0].Everything().Any(node => node.IsExpression("LAMBDA")));

    /// <summary>A read with the partitions, row groups and rows of its table that some scan needs.</summary>
    public TableRead Narrow(TableRead read)
    {
        var scans = ScansOf(read);
        var counts = scans.ConvertAll(scan => (scan.Demand as FirstRows)?.Count);
        return read with { Filter = FilterWriter.Of(_compiler, scans), MaxRows = counts.Contains(null) ? null : counts.Max() };
    }

    /// <summary>A read with the period that its scans need.</summary>
    public TableRead WithPeriod(TableRead read) => read with { Period = FilterWriter.PeriodOf(_compiler, ScansOf(read)) };

    /// <inheritdoc cref="LogQuery.Write(ExpressionCompiler, PlanNode, LogReader)"/>
    public string? OverLog(LogReader readLog) => _shared.Count == 0 ? LogQuery.Write(_compiler, _root, readLog) : null;

    /// <summary>Prunes columns, adds exchanges and cuts the plan into stages. It can be called once.</summary>
    /// <param name="sizes">The sizes of the tables.</param>
    /// <param name="result">The columns of the result, as DuckDB gives them for the query as it was written.</param>
    /// <param name="isRandom">Whether the query has random values or a sample.</param>
    /// <exception cref="CannotSplitException">The query must run in one task.</exception>
    public SplitQuery Split(TableSizes sizes, IReadOnlyList<ColumnSchema> result, bool isRandom)
    {
        // DuckDB gives an untyped NULL a type only in a subquery.
        var expected = result.Select(column => column.Type.Replace("\"NULL\"", "INTEGER", StringComparison.Ordinal));
        if (!expected.SequenceEqual(_root.Columns.Select(column => column.Type)))
            throw new CannotSplitException("its stages would return other types");
        var (root, kept) = ColumnPruning.Run(isRandom ? WithRandomColumns() : _root, _shared);
        _distributor = new Distributor(_compiler, sizes, kept);
        var partitions = root.Columns.Where((_, i) => sizes.OutputPartitions.Contains(result[i].Name, StringComparer.OrdinalIgnoreCase));
        return new StageBuilder(_distributor).Build(root, [.. partitions]);
    }

    private PlanNode WithRandomColumns()
    {
        var rule = new RandomValues(_compiler);
        foreach (var cte in _shared) cte.Root = rule.Run(cte.Root);
        return rule.Run(_root);
    }

    private List<ScanNode> ScansOf(TableRead read) => [.. _shared.Select(cte => cte.Root).Prepend(_root)
        .SelectMany(plan => plan.Descendants()).OfType<ScanNode>().Where(scan => scan.Table.Name == read.Table)];
}
