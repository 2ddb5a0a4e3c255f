using static Pipeline.Sql.IncrementalPlan;

namespace Pipeline.Sql;

/// <summary>
/// Maintains counts, sums, averages and extremes by their changes. A group is computed again only where a change cannot be undone
/// exactly: when its extreme goes, or a floating-point value.
/// </summary>
internal sealed class RetractingAggregate(AggregateNode node, ExpressionCompiler compiler)
{
    private const string Dirty = SplitNames.Prefix + "dirty";

    private readonly List<Assignment> _arguments = [];
    private readonly List<(PlanColumn Column, string All, string Change, string Merge)> _states = [];
    private readonly List<(string Removed, string IsDirty)> _checks = [];
    private readonly List<Assignment> _results = [];

    /// <summary>The maintenance of an aggregation; null if it has another aggregate, or grouping sets.</summary>
    public static RetractingAggregate? Of(AggregateNode node, ExpressionCompiler compiler)
    {
        var aggregate = new RetractingAggregate(node, compiler);
        aggregate.Count("1");
        return node.Sets is [var only] && only.Count == node.Groups.Count && node.Calls.All(aggregate.TryAdd) ? aggregate : null;
    }

    public Flow Plan(Flow input, DeltaWriter writer)
    {
        var groups = node.Groups.Select(group => new Assignment(compiler.CopyOf(group.Column), group.Value)).ToList();
        var key = groups.ConvertAll(group => SqlExpr.Of(group.Column));
        var (names, groupBy) = (string.Concat(key.Select(k => $"{k}, ")), key.Count == 0 ? "" : $" GROUP BY {string.Join(", ", key)}");
        var rows = new ProjectNode(input.Rows, [.. groups, .. _arguments]);
        var changes =
            new Flow(rows, new ProjectNode(input.Changes!, [.. rows.Items, Assignment.Keep(input.Changes!.Columns[^1])])).ChangesSql;
        // An update of other columns removes and adds the same values.
        if (_checks.Count > 0) changes = Consolidate(changes, rows.Columns.Select(column => column.Name));

        var stored = writer.Materialize(Aggregated(rows));
        var summed = writer.Store($"SELECT {names}{string.Join(", ", _states.Select(s => $"{s.Change} AS {s.Column}"))}"
            + $"{string.Concat(_checks.Select(check => $", {check.Removed}"))} FROM ({changes}){groupBy}");
        var keys = writer.Store($"SELECT {KeyItems()} FROM {summed}");
        var former = DeltaWriter.Select(DeltaWriter.Restrict(stored.Rows, DeltaWriter.Numbered(key), keys));
        var merged = writer.Store($"SELECT {names}{string.Join(", ", _states.Select(s => Typed(s.Merge, s.Column)))}, "
            + $"coalesce({string.Join(" OR ", _checks.Select(check => check.IsDirty).Append("false"))}, false) AS {Dirty} "
            + $"FROM ({former} UNION ALL BY NAME FROM {summed}){groupBy}");
        var exists = key.Count == 0 ? "true" : $"{_states[0].Column} > 0";
        var fresh = writer.Store($"SELECT * EXCLUDE ({Dirty}) FROM {merged} WHERE NOT {Dirty} AND {exists}");
        if (_checks.Count > 0)
        {
            var dirty = writer.Store($"SELECT {KeyItems()} FROM {merged} WHERE {Dirty} AND {exists}");
            var again = Aggregated(DeltaWriter.Restrict(rows, DeltaWriter.Numbered(key), dirty));
            writer.Update.Add(new UpdateStep($"INSERT INTO {fresh} {DeltaWriter.Select(again)}", dirty));
        }

        var flow = writer.Replace(stored, key, keys, fresh);
        List<Assignment> items = [.. node.Groups.Zip(key, (group, value) => new Assignment(group.Column, value)), .. _results];
        return new Flow(
            new ProjectNode(flow.Rows, items), new ProjectNode(flow.Changes!, [.. items, Assignment.Keep(flow.Changes!.Columns[^1])]));

        string KeyItems() => SqlWriter.List(key.Select((value, i) => $"{value} AS {SplitNames.Key(i)}"));

        PlanNode Aggregated(PlanNode from) => new SqlNode(
            $"SELECT {names}{string.Join(", ", _states.Select(s => Typed(s.All, s.Column)))} FROM ({SqlNode.Writer.Write(from)}){groupBy}",
            [.. groups.Select(group => group.Column), .. _states.Select(state => state.Column)]);
    }

    private static string Typed(string value, PlanColumn column) => $"CAST({value} AS {column.Type}) AS {column}";

    private bool TryAdd(Assignment item)
    {
        var tree = compiler.Parse([item.Value.Text])[0];
        if (!AggregateCall.Is(tree) || new AggregateCall(tree) is not { IsDistinct: false, Orders: [], Arguments: [] or [_] } call)
            return false;
        var written = call.Arguments is [var only] ? compiler.Print(only) : "1";
        var value = compiler.FromText(call.Filter is { } filter ? $"CASE WHEN {compiler.Print(filter)} THEN {written} END" : written);
        _arguments.Add(compiler.Define([value], areRowWise: true)[0]);
        var argument = _arguments[^1].Column;
        var result = call.Name switch
        {
            "count" or "count_star" => $"{Count(argument.Name)}",
            "sum" when Sum(argument) is { } sum => $"CASE WHEN {Count(argument.Name)} > 0 THEN {sum} END",
            "avg" or "mean" when Sum(argument) is { } sum => $"CAST({sum} AS DOUBLE) / nullif({Count(argument.Name)}, 0)",
            "min" or "max" => $"{Extreme(call.Name, argument)}",
            _ => null,
        };
        if (result is not null) _results.Add(new Assignment(item.Column, compiler.FromText($"CAST({result} AS {item.Column.Type})")));
        return result is not null;
    }

    private PlanColumn Count(string value) =>
        Add("BIGINT", $"count({value})", $"coalesce(sum({Weight}) FILTER ({value} IS NOT NULL), 0)", "sum");

    private PlanColumn? Sum(PlanColumn value)
    {
        var isFloat = value.Type is "DOUBLE" or "FLOAT";
        if (!isFloat && JoinKey.HashedAs(value.Type) is not ("BIGINT" or "HUGEINT") && DuckDbType.Parse(value.Type).Name != "DECIMAL")
            return null;
        var added = $"coalesce(sum({value}) FILTER ({Weight} > 0), 0)";
        var state = Add(compiler.Types([compiler.FromText($"sum({value})")])[0], $"sum({value})",
            isFloat ? added : $"{added} - coalesce(sum({value}) FILTER ({Weight} < 0), 0)", "sum");
        if (isFloat) _checks.Add(($"count({value}) FILTER ({Weight} < 0) AS {state}_removed", $"sum({state}_removed) > 0"));
        return state;
    }

    private PlanColumn Extreme(string function, PlanColumn value)
    {
        var state = Add(value.Type, $"{function}({value})", $"{function}({value}) FILTER ({Weight} > 0)", function);
        _checks.Add(($"{function}({value}) FILTER ({Weight} < 0) AS {state}_removed",
            $"{function}({state}_removed) {(function == "min" ? "<=" : ">=")} {function}({state})"));
        return state;
    }

    private PlanColumn Add(string type, string all, string change, string merge)
    {
        var column = compiler.NewColumn("state", type);
        _states.Add((column, all, change, $"{merge}({column})"));
        return column;
    }
}
