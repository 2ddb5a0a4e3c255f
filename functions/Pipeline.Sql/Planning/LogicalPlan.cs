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
        _root = PredicatePushdown.Run(root, _shared, pushesHaving: true);
    }

    /// <summary>The operator that emits the result.</summary>
    public PlanNode Root => _root;

    /// <summary>After <see cref="Split"/>, where one task gets all rows of an input.</summary>
    public IReadOnlyList<Bottleneck> Bottlenecks => _distributor?.Exchanges.Bottlenecks ?? [];

    /// <summary>The partitions and row groups of a table that some scan needs; null for all.</summary>
    public ScanFilter? FilterOf(string table) => FilterWriter.Of(_compiler, [.. _shared.Select(cte => cte.Root).Prepend(_root)
        .SelectMany(plan => plan.Descendants()).OfType<ScanNode>().Where(scan => scan.Table.Name == table)]);

    /// <summary>Prunes columns, adds exchanges and cuts the plan into stages. It can be called once.</summary>
    /// <param name="sizes">The sizes of the tables.</param>
    /// <param name="types">The types of the result, as DuckDB gives them for the query as it was written; null to trust the plan's.</param>
    /// <exception cref="CannotSplitException">The query must run in one task.</exception>
    public SplitQuery Split(TableSizes sizes, IReadOnlyList<string>? types)
    {
        // DuckDB gives an untyped NULL a type only in a subquery.
        var expected = types?.Select(type => type.Replace("\"NULL\"", "INTEGER", StringComparison.Ordinal));
        if (expected?.SequenceEqual(_root.Columns.Select(column => column.Type)) == false)
            throw new CannotSplitException("its stages would return other types");
        var (root, kept) = ColumnPruning.Run(_root, _shared);
        _distributor = new Distributor(_compiler, sizes, kept);
        return new StageBuilder(_distributor).Build(root);
    }
}
