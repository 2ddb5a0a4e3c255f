namespace Pipeline.Sql;

/// <summary>Binds SUMMARIZE as the aggregates that it stands for, so that tasks can share them.</summary>
internal sealed class SummaryBinder(ExpressionCompiler compiler)
{
    private const string None = "CAST(NULL AS VARCHAR)";

    private static readonly (string Name, string Type)[] s_columns =
    [
        ("column_name", "VARCHAR"), ("column_type", "VARCHAR"), ("min", "VARCHAR"), ("max", "VARCHAR"), ("approx_unique", "BIGINT"),
        ("avg", "VARCHAR"), ("std", "VARCHAR"), ("q25", "VARCHAR"), ("q50", "VARCHAR"), ("q75", "VARCHAR"), ("count", "BIGINT"),
        ("null_percentage", "DECIMAL(9,2)"),
    ];

    private readonly List<SqlExpr> _calls = [];

    /// <summary>The summary of a query: a row for each of its columns.</summary>
    public BoundQuery Bind(BoundQuery query)
    {
        var rows = query.Plan.Columns.Zip(query.Names.Value, Describe).ToList();
        var calls = compiler.Define(_calls, areRowWise: false);
        var lists = s_columns.Select((column, i) => $"unnest([{string.Join(", ", rows.Select(row => Cell(row[i], column.Type)))}])");
        List<PlanColumn> output = [.. s_columns.Select(column => compiler.NewColumn(column.Name, column.Type))];
        var summary = new UnnestNode(new AggregateNode(query.Plan, [], calls), [.. lists.Select(compiler.FromText)], output);
        return new BoundQuery(summary.Select(output), [.. s_columns.Select(column => column.Name)]);

        string Cell(Func<IReadOnlyList<Assignment>, string> value, string type) => $"CAST({value(calls)} AS {type})";
    }

    // The cells of a column's row. Each gets the columns of all calls, whose types DuckDB is asked for at once.
    private List<Func<IReadOnlyList<Assignment>, string>> Describe(PlanColumn column, string name)
    {
        var kind = DuckDbType.Parse(column.Type).Name;
        var isNumber = SimpleAggregates.IsNumber(kind);
        var hasQuantiles = isNumber || kind == "DATE" || kind.StartsWith("TIME", StringComparison.Ordinal);
        var quartiles = hasQuantiles ? Call($"approx_quantile({column}, [0.25, 0.5, 0.75])") : null;
        var (all, values) = (Call("count(*)"), Call($"count({column})"));
        return
        [
            _ => SqlText.Literal(name),
            _ => SqlText.Literal(column.Type),
            Call($"min({column})"),
            Call($"max({column})"),
            Call($"approx_count_distinct({column})"),
            hasQuantiles ? Average(column, kind, values) : _ => None,
            isNumber ? Call($"stddev({column})") : _ => None,
            Quartile(1),
            Quartile(2),
            Quartile(3),
            all,
            calls => $"CASE WHEN {all(calls)} > 0 THEN (1 - CAST({values(calls)} AS DOUBLE) / {all(calls)}) * 100 END",
        ];

        Func<IReadOnlyList<Assignment>, string> Quartile(int number) =>
            calls => quartiles is null ? None : $"{quartiles(calls)}[{SqlText.Number(number)}]";
    }

    // The average of times has no small state of its own, but their microseconds have.
    private Func<IReadOnlyList<Assignment>, string> Average(PlanColumn column, string kind, Func<IReadOnlyList<Assignment>, string> count)
    {
        if (SimpleAggregates.IsNumber(kind) || kind == "TIME WITH TIME ZONE") return Call($"avg({column})");
        var sum = Call($"sum(epoch_us({column}))");
        var type = kind is "TIME" or "TIMESTAMP WITH TIME ZONE" ? kind : "TIMESTAMP";
        return calls => $"CAST(make_timestamp(CAST(({sum(calls)} + ({count(calls)} - 1) // 2) // {count(calls)} AS BIGINT)) AS {type})";
    }

    private Func<IReadOnlyList<Assignment>, string> Call(string sql)
    {
        var call = compiler.FromText(sql);
        if (!_calls.Contains(call)) _calls.Add(call);
        var index = _calls.IndexOf(call);
        return calls => calls[index].Column.Name;
    }
}
