using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Places exact quantiles of groups that are too large for one task, as one or two <see cref="OrderStatistics"/> each.</summary>
internal sealed class QuantileRule(Distributor distributor, AggregateNode aggregate)
{
    private readonly OrderStatistics _statistics = new(distributor, aggregate.Groups);
    private readonly List<Assignment> _calls = [];

    private ExpressionCompiler Compiler => distributor.Compiler;

    /// <summary>The placement; null if the aggregation has no such quantile, or one of a form that this rule lacks.</summary>
    public Placement? TryPlace(Placement input, IReadOnlyList<AggregateCall> calls)
    {
        if (aggregate.Sets.Count > 1 || calls.Count != aggregate.Calls.Count || !calls.Any(IsQuantile)) return null;
        var windows = new LargeWindowRule(distributor);
        if (!windows.AreLarge(input, [.. aggregate.Groups.Select(group => group.Value)])) return null;
        var hasCollation = Compiler.Parse(aggregate.Expressions.Select(value => value.Text))
            .Any(tree => tree.Everything().Any(node => node.IsExpression("COLLATE")));
        if (hasCollation || !aggregate.Groups.All(group => Ordering.HasPlace(group.Column.Type))) return null;

        var items = aggregate.Groups.Select(group => Assignment.Keep(group.Column)).ToList();
        foreach (var (call, parsed) in aggregate.Calls.Zip(calls))
        {
            if (IsQuantile(parsed) && ValueOf(parsed, call.Column.Type) is { } value)
            {
                items.Add(call with { Value = Compiler.FromText($"CAST({value} AS {call.Column.Type})") });
                continue;
            }

            if (IsQuantile(parsed) || !(AggregateRule.IgnoresOrder(parsed) || parsed.Name == "approx_count_distinct")) return null;
            _calls.Add(call);
            items.Add(Assignment.Keep(call.Column));
        }

        input = windows.MakeRepeatable(input);
        var picked = _statistics.Place(input);
        if (_calls.Count > 0)
        {
            var others = distributor.Aggregates.Place(aggregate with { Input = input.Plan, Calls = _calls }, input);
            picked = _statistics.Join(picked, distributor.Exchanges.Gather(others, "a quantile needs the totals of all groups").Plan);
        }

        return picked.Then(new ProjectNode(picked.Plan, items));
    }

    private static bool IsQuantile(AggregateCall call) => call.Name is "median" or "quantile" or "quantile_disc" or "quantile_cont";

    private string? ValueOf(AggregateCall call, string type)
    {
        if (call.IsDistinct || call.Orders.Count > 0 || !Ordering.HasPlace(type)) return null;
        var value = Compiler.Compile(call.Arguments[0]).Text;
        if (call.Filter is { } filter) value = $"CASE WHEN {Compiler.Compile(filter)} THEN {value} END";
        if (call.Name == "median")
            return $"list_aggregate([{At(value, rows => $"({rows} + 1) // 2")}, {At(value, rows => $"{rows} // 2 + 1")}], 'median')";
        if (call.Name == "quantile_cont" && type is not ("DOUBLE" or "DOUBLE[]")) return null;
        if (call.Arguments is not [_, var wanted]) return null;
        if (wanted.Text("function_name") != "list_value") return Quantile(wanted);
        var all = wanted.Objects("children").Select(Quantile).ToList();
        return all is [] || all.Contains(null) ? null : $"CASE WHEN {Count(value)} > 0 THEN [{string.Join(", ", all)}] END";

        string? Quantile(JsonObject fraction)
        {
            var typed = Compiler.Print(fraction);
            var literal = fraction.IsExpression("CONSTANT") ? typed : DoubleLiterals.TextOf(fraction);
            // A negative fraction counts from the end.
            if (literal is not [>= '0' and <= '9', ..]) return null;
            if (call.Name == "quantile_cont") return Interpolate(value, typed);
            return At(value, rows => $"greatest(1, {rows} - floor({rows} - {rows} * {typed}))").Name;
        }
    }

    private string Interpolate(string value, string fraction)
    {
        string Position(PlanColumn rows) => $"({rows} - 1) * CAST({fraction} AS DOUBLE)";
        var (lower, upper) = (At(value, rows => $"floor({Position(rows)}) + 1"), At(value, rows => $"ceil({Position(rows)}) + 1"));
        var share = $"({Position(Count(value))} - floor({Position(Count(value))}))";
        return $"CASE WHEN {lower} = {upper} THEN {lower}"
            + $" ELSE CAST({lower} AS DOUBLE) * (1 - {share}) + CAST({upper} AS DOUBLE) * {share} END";
    }

    private PlanColumn Count(string value) => _statistics.Count(value);

    private PlanColumn At(string value, Func<PlanColumn, string> position) => _statistics.At(value, position);
}
