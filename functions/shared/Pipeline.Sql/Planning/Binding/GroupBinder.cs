using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Binds the grouping keys and aggregates of a SELECT, and rewrites the expressions above them to read their columns.</summary>
/// <param name="builder">That of the plan.</param>
/// <param name="expressions">That of the SELECT.</param>
/// <param name="input">The rows that are grouped.</param>
/// <param name="aliasOf">Gives the select item whose alias is the name of a column, or null.</param>
internal sealed class GroupBinder(PlanBuilder builder, ExpressionBinder expressions, PlanNode input, Func<PlanColumn, JsonObject?> aliasOf)
{
    public const string OuterAggregate = "an aggregate of the outer query";

    private readonly ExpressionCompiler _compiler = builder.Compiler;
    private readonly HashSet<PlanColumn> _ungrouped = [.. input.Columns];
    private readonly ExpressionList _keys = [];
    private IReadOnlyList<IReadOnlyList<int>> _sets = [[]];
    private readonly ExpressionList _calls = [];
    private AggregateNode? _node;

    public void GroupBy(IEnumerable<JsonObject> keys, IReadOnlyList<IReadOnlyList<int>> sets)
    {
        foreach (var key in keys) _keys.Add(key);
        if (sets.Count > 0) _sets = sets;
    }

    /// <summary>Groups by every item that has columns and no aggregate and, as DuckDB does, by the columns that HAVING names.</summary>
    public void GroupByAll(IEnumerable<JsonObject> items, JsonObject? having)
    {
        foreach (var item in items.Where(item => !item.Everything().Any(node => IsCall(node) || node.IsExpression("WINDOW"))))
        {
            if (expressions.ColumnsOf(item).Any(_ungrouped.Contains)) _keys.Add(item);
        }

        foreach (var node in ExpressionList.Outermost([having], node => IsCall(node) || node.IsExpression("COLUMN_REF")))
        {
            if (_compiler.ColumnOf(node) is { } column && _ungrouped.Contains(column) && _keys.IndexOf(node) < 0) _keys.Add(node);
        }

        _sets = [[.. Enumerable.Range(0, _keys.Count)]];
    }

    /// <summary>Adds the calls in some trees that are new, and returns the number of all.</summary>
    public int AddCalls(IEnumerable<JsonObject?> trees)
    {
        foreach (var call in ExpressionList.Outermost(trees, IsCall).Where(call => _calls.IndexOf(call) < 0)) _calls.Add(call);
        return _calls.Count;
    }

    public AggregateNode Build(IEnumerable<Assignment> ofSubqueries)
    {
        if (_calls.Any(call => expressions.ColumnsOf(call).ToList() is { Count: > 0 } used && !used.Exists(_ungrouped.Contains)))
            builder.Gaps.PreventPlan(PlanGaps.Unsupported(OuterAggregate));
        var plan = input;
        var keys = _keys.Select(key => expressions.Lower(key, ref plan)).ToList();
        var calls = _calls.Select(call => expressions.Lower(call, ref plan)).ToList();
        var groups = keys.Zip(builder.Define(keys, areRowWise: true), (key, defined) =>
            key.AsColumn is { } column && _ungrouped.Remove(column) ? Assignment.Keep(column) : defined).ToList();
        // GROUPING() binds only beside its GROUP BY.
        var aggregates = new Queue<Assignment>(builder.Define([.. calls.Where(call => !IsGrouping(call))], areRowWise: false));
        var assigned = calls.ConvertAll(call =>
            IsGrouping(call) ? new Assignment(_compiler.NewColumn(call.Title, "BIGINT", []), call) : aggregates.Dequeue());
        return _node = new AggregateNode(plan, groups, _sets, [.. assigned, .. ofSubqueries]);
    }

    public static bool IsGrouping(SqlExpr call) => call.Kind == "GROUPING_FUNCTION";

    public JsonObject Rewrite(JsonObject tree) => Rewrite(tree, allowsAliases: true);

    public static bool IsCall(JsonObject node) => AggregateCall.Is(node) || node.Type() == "GROUPING_FUNCTION";

    private JsonObject Rewrite(JsonObject tree, bool allowsAliases) => tree.Replace(node =>
    {
        // Within an expression, a constant may have to stay one.
        if (!node.IsExpression() || (node.IsExpression("CONSTANT") && node != tree)) return null;
        var column = _keys.IndexOf(node) is var key and >= 0 ? _node!.Groups[key].Column
            : _calls.IndexOf(node) is var call and >= 0 ? _node!.Calls[call].Column : null;
        if (column is not null) return TreeBuilder.Column(column.Name).WithAlias(node.Text("alias"));
        if (_compiler.ColumnOf(node) is not { } own || !_ungrouped.Contains(own)) return null;
        // In HAVING, an alias wins over a column that is not grouped.
        return allowsAliases && aliasOf(own) is { } item ? Rewrite(item, allowsAliases: false).WithAlias(node.Text("alias"))
            : builder.Gaps.Placeholder(builder.PlaceholderValue(), $"column {own.Title} is neither grouped nor aggregated");
    });
}
