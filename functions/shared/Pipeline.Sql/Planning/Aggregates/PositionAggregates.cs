namespace Pipeline.Sql;

/// <summary>Aggregates that keep one of the rows: the first, the last, the one with the least or greatest key.</summary>
internal static class PositionAggregates
{
    private const string InOrder = $"ORDER BY {SplitNames.Order}";

    /// <summary>The bounded state of arg_min_null() and its like, and of an ordered first() or last(); null for other calls.</summary>
    /// <remarks>Stored streams have all values as the state of these calls, so only batch jobs use it.</remarks>
    public static AggregateState? ForJob(AggregateCall call, ExpressionCompiler compiler)
    {
        if (call.IsDistinct || call.Node.Everything().Any(node => node.IsExpression("COLLATE"))) return null;
        if (call is { Arguments: [_, _], Orders: [] } && call.Name.Split('_') is ["arg", var extreme, "null" or "nulls", ..])
            return RowOfExtreme(call.Name, extreme, AggregateState.Argument(1));
        if (call is not { Name: "first" or "arbitrary" or "last", Arguments: [_], Orders: [_, ..] }) return null;
        List<SortKey> order = [.. call.Orders.Select(item => new SortKey(
            compiler.Compile(item.Object("expression")!), item.Type() == "DESCENDING", item.Text("null_order") == "NULLS FIRST"))];
        if (!compiler.Types(order.ConvertAll(key => key.Value)).All(Ordering.HasPlace)) return null;

        var place = Ordering.Place(order.Select((key, i) => (AggregateState.OrderKey(i), key.Direction)));
        return call.Name == "last" ? RowOfExtreme("arg_max_null", "max", place) : RowOfExtreme("arg_min_null", "min", place);
    }

    // The count tells a row whose value and key are null from no row.
    private static AggregateState RowOfExtreme(string function, string extreme, string key) => new(
        $"row of the {extreme}imum",
        [
            NullsLastExtremes.MayBeIn(function)
                ? NullsLastExtremes.Sql(extreme, AggregateState.Argument(0), key) : $"{function}({AggregateState.Argument(0)}, {key})",
            $"{extreme}({key})", "count(*)",
        ],
        [$"{function}({{0}}, {{1}} {InOrder}) FILTER ({{2}} > 0)", $"{extreme}({{1}})", "sum({2})"],
        "{0}");

    public static AggregateState? For(AggregateCall call)
    {
        if (call.Orders.Count > 0)
        {
            return null;
        }

        var (x, y) = (AggregateState.Argument(0), AggregateState.Argument(1));
        switch (call.Name)
        {
            case "any_value" when call.Arguments.Count == 1:
                return AggregateState.Simple("first value", $"any_value({x})", $"any_value({{0}} {InOrder})");
            case "first" or "last" when call.Arguments.Count == 1:
                // A null may be the first row's value or mean that there was no row; the list tells them apart.
                return AggregateState.Simple($"{call.Name} row", $"list_value({call.Name}({x}))[1:count(*)]", $"{call.Name}({{0}} {InOrder}) FILTER (len({{0}}) > 0)", "{0}[1]");
            case "arg_min" or "arg_max" or "min_by" or "max_by" or "argmin" or "argmax" when call.Arguments.Count == 2:
                // Rows in which either is null do not count, and the first of equal rows wins: DuckDB's own rules, kept by merging in order.
                var extreme = call.Name is "arg_min" or "min_by" or "argmin" ? "min" : "max";
                return new AggregateState(
                    $"row of the {extreme}imum",
                    [$"arg_{extreme}({x}, {y})", $"{extreme}(CASE WHEN ({x}) IS NOT NULL THEN {y} END)"],
                    [$"arg_{extreme}({{0}}, {{1}} {InOrder})", $"{extreme}({{1}})"],
                    "{0}");
            default:
                return null;
        }
    }
}
