using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Binds DISTINCT, ORDER BY and LIMIT. Their keys are columns of the projection below them, selected or hidden.</summary>
internal sealed class ModifierBinder
{
    private readonly ExpressionCompiler _compiler;
    private readonly int _selected;
    private readonly JsonObject? _distinct;
    private readonly JsonObject? _limit;
    private readonly List<Key> _on;
    private readonly List<Key> _order;

    /// <param name="compiler">That of the plan.</param>
    /// <param name="query">A SELECT or set operation.</param>
    /// <param name="selected">How many columns it selects.</param>
    /// <param name="positionsOf">Gives the positions in the projection of a key that is not written as one.</param>
    public ModifierBinder(ExpressionCompiler compiler, JsonObject query, int selected, Func<JsonObject, List<int>> positionsOf)
    {
        var modifiers = query.Objects("modifiers").ToList();
        (_compiler, _selected) = (compiler, selected);
        _distinct = modifiers.Find(modifier => modifier.Type() == "DISTINCT_MODIFIER");
        _limit = LimitOf(query);
        _on = [.. (_distinct?.Objects("distinct_on_targets") ?? []).SelectMany(target => Keys(target, null))];
        _order = [.. modifiers.SelectMany(m => m.Objects("orders")).SelectMany(order => Keys(order.Object("expression")!, order))];

        IEnumerable<Key> Keys(JsonObject key, JsonObject? order)
        {
            var (value, collate) = Ordering.WithoutCollation(key);
            IEnumerable<int> positions = value switch
            {
                _ when IsOrderByAll(order) => Enumerable.Range(0, selected),
                _ when value.WholeNumber() is { } number => [(int)number - 1],
                _ when value.IsExpression("POSITIONAL_REFERENCE") => [value["index"]!.GetValue<int>() - 1],
                _ => positionsOf(value),
            };
            return positions.Select(position => new Key(position, collate, order));
        }
    }

    public static JsonObject? LimitOf(JsonObject query) =>
        query.Objects("modifiers").FirstOrDefault(modifier => modifier.Type() is "LIMIT_MODIFIER" or "LIMIT_PERCENT_MODIFIER");

    /// <summary>Whether a sort key is ALL, or a star by itself. Beside other keys, a star stands for the columns of FROM.</summary>
    public static bool IsOrderByAll(JsonObject? order) => order?.Parent is JsonArray { Count: 1 }
        && order.Object("expression") is { } star && star.IsExpression("STAR") && !star.Below().Any()
        && star.Texts("exclude_list").Count == 0;

    /// <summary>Applies the modifiers to the projection, and drops its hidden columns.</summary>
    public PlanNode Apply(PlanNode projection)
    {
        var columns = projection.Columns;
        List<PlanColumn> selected = [.. columns.Take(_selected)];
        var order = _order.ConvertAll(key =>
            new SortKey(ValueOf(key), key.Order!.Type() == "DESCENDING", key.Order!.Text("null_order") == "NULLS FIRST"));
        var plan = _distinct is null ? projection
            : _on.Count > 0 ? new DistinctNode(projection, _on.ConvertAll(ValueOf), order)
            : new DistinctNode(projection, columns.Count > _selected ? selected.ConvertAll(SqlExpr.Of) : [], []);
        if (order.Count > 0 || _limit is not null)
            plan = new SortNode(plan, order, LimitClause(), Top()) { Offset = _limit?.Object("offset").WholeNumber() ?? 0 };
        return plan.Select(selected);

        SqlExpr ValueOf(Key key) => _compiler.FromText(key.Collate(columns[key.Position].Name));
    }

    private string LimitClause()
    {
        if (_limit is null) return "";
        var unit = _limit.Type() == "LIMIT_PERCENT_MODIFIER" ? " %" : "";
        return (_limit.Object("limit") is { } count ? $" LIMIT ({_compiler.Print(count)}){unit}" : "")
            + (_limit.Object("offset") is { } offset ? $" OFFSET {_compiler.Print(offset)}" : "");
    }

    private long? Top() => _limit?.Type() != "LIMIT_MODIFIER" ? null
        : Number(_limit.Object("limit")) + (_limit["offset"] is null ? 0 : Number(_limit.Object("offset")));

    private static long? Number(JsonObject? tree) => tree.WholeNumber() is { } number and >= 0 and < int.MaxValue ? number : null;

    private sealed record Key(int Position, Func<string, string> Collate, JsonObject? Order);
}
