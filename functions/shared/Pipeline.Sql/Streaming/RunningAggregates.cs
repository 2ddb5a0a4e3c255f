namespace Pipeline.Sql;

/// <summary>The partial aggregates of each key's events that have been emitted. A key may have several rows, which are merged.</summary>
/// <param name="Keys">The key's columns, as the source names them.</param>
/// <param name="Values">The other columns.</param>
/// <param name="DueSql">The rows for the events that are due, with the parameters of <see cref="HistoryPlan.OnTime"/>.</param>
/// <param name="MergedSql">The table with one row for each key.</param>
internal sealed record AccumulatorPlan(
    IReadOnlyList<ColumnSchema> Keys, IReadOnlyList<ColumnSchema> Values, string DueSql, string MergedSql)
{
    public const string Table = SplitNames.Prefix + "accumulators";
}

/// <summary>
/// Plans aggregates over all earlier events of a key. Each is computed over the due events, and merged with the key's accumulator.
/// <code>
/// sum(x) over (partition by k order by t)  =  accumulator of k  +  sum(x) filter (due) over (partition by k order by t)
/// </code>
/// </summary>
internal sealed class RunningAggregates(ExpressionCompiler compiler, BufferedScan events, List<PlanColumn> keys)
{
    private readonly List<Partial> _partials = [];
    private readonly List<Assignment> _results = [];

    /// <summary>Whether it can compute a call whose frame is all rows up to the current one.</summary>
    public static bool Supports(OverCall call) => call.Tree.Type() == "WINDOW_AGGREGATE" && !call.Tree.Flag("distinct")
        && call.Tree.Objects("children").Count() <= 1
        && (NameOf(call) is "sum" or "count" or "min" or "max" || (NameOf(call), call.Column.Type) is ("avg", "DOUBLE"));

    /// <summary>The calls over the due events that take the place of one.</summary>
    /// <param name="call">The call.</param>
    /// <param name="ordered">The same with its final order.</param>
    public IEnumerable<Assignment> Split(OverCall call, Assignment ordered)
    {
        var value = call.Tree.Objects("children").Select(child => compiler.Compile(child).Text).FirstOrDefault("1");
        var filter = call.Tree.Object("filter_expr") is { } condition ? compiler.Compile(condition).Text : "true";
        List<Partial> own = NameOf(call) == "avg"
            ? [Add("sum", $"CAST({value} AS DOUBLE)", "DOUBLE"), Add("count", value, "BIGINT")]
            : [Add(NameOf(call), value, call.Column.Type)];
        var merged = $"CAST({string.Join(" / ", own.Select(partial => partial.Merged))} AS {call.Column.Type})";
        _results.Add(new Assignment(call.Column, compiler.FromText(merged)));
        var over = OverCall.WindowOf(ordered);
        return own.ConvertAll(partial => ordered with { Column = partial.Due, Value = compiler.FromText($"{partial.Call} {over}") });

        Partial Add(string function, string argument, string type)
        {
            _partials.Add(new Partial(
                function, $"{function}({argument}) FILTER (WHERE ({filter}) AND {events.IsDue})", compiler.NewColumn("due", type),
                compiler.NewColumn($"{AccumulatorPlan.Table}{SqlText.Number(_partials.Count)}", type)));
            return _partials[^1];
        }
    }

    /// <summary>Adds the results to the rows that have those calls. Without any, the rows stay and there is no plan.</summary>
    public (PlanNode Rows, AccumulatorPlan? Plan) Merge(PlanNode rows)
    {
        if (_partials.Count == 0) return (rows, null);
        var merges = _partials.Select(partial => partial.MergeSql);
        var merged = $"SELECT {string.Join(", ", keys.Select(key => SqlText.Name(key.Title)).Concat(merges))} "
            + $"FROM {AccumulatorPlan.Table} GROUP BY ALL";
        List<PlanColumn> stored = [.. keys.Select(key => compiler.NewColumn(key.Title, key.Type)), .. _partials.Select(one => one.Stored)];
        var conditions = keys.Zip(stored, (key, own) => $"{key} IS NOT DISTINCT FROM {own}").DefaultIfEmpty("true");
        var joined = new JoinNode(
            rows, new SqlNode($"FROM ({merged}) AS stored({string.Join(", ", stored)})", stored), JoinKind.Left, JoinMethod.Regular,
            [.. conditions.Select(compiler.FromText)]);

        var due = $"SELECT {string.Join(", ", keys.Select(key => key.Name).Concat(_partials.Select(partial => partial.Call)))} "
            + $"FROM ({SqlNode.Writer.Write(events.Where(events.IsDue))}) GROUP BY ALL HAVING count(*) > 0";
        var columns = stored.ConvertAll(column => new ColumnSchema(column.Title, column.Type));
        return (joined.Extend(_results), new AccumulatorPlan(columns[..keys.Count], columns[keys.Count..], due, merged));
    }

    private static string NameOf(OverCall call) => call.Tree.Text("function_name").Replace("_star", "", StringComparison.Ordinal);

    private sealed record Partial(string Function, string Call, PlanColumn Due, PlanColumn Stored)
    {
        public string Merged => Function switch
        {
            "min" => $"least({Stored}, {Due})",
            "max" => $"greatest({Stored}, {Due})",
            _ => $"coalesce({Stored} + {Due}, {Stored}, {Due})",
        };

        public string MergeSql => $"CAST({(Function == "count" ? "sum" : Function)}({Stored.Title}) AS {Stored.Type}) AS {Stored.Title}";
    }
}
