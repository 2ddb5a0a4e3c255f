namespace Pipeline.Sql;

/// <summary>What a task runs in place of a partial aggregation that would not reduce its rows.</summary>
/// <param name="Sql">Emits a state for each row.</param>
/// <param name="SampleSql">Counts the first rows, and the distinct keys among them.</param>
internal sealed record UnaggregatedRows(string Sql, string SampleSql)
{
    /// <summary>How many rows the sample has at most.</summary>
    public const int SampleSize = 32_768;

    /// <summary>Whether a sample suggests that there are more possible keys than a task has rows.</summary>
    /// <remarks>
    /// Of d equally likely keys, n rows repeat about n² / 2d. Keys that are clustered or skewed repeat more often. If more than one in
    /// sixteen repeats, the smaller shuffle is worth the aggregation.
    /// </remarks>
    public static bool AreBetter(long sampled, long distinct, long rows) =>
        sampled > 0 && sampled - distinct < (double)sampled * sampled / (2 * Math.Max(8 * sampled, rows));
}

/// <summary>Writes the <see cref="UnaggregatedRows"/> of a scan whose groups are shuffled.</summary>
internal sealed class PartialAggregationBypass(StageBuilder stages)
{
    private ExpressionCompiler Compiler => stages.Distributor.Compiler;

    /// <summary>Null if it surely reduces them, if a sample would be expensive, or if a row is no state of one of its aggregates.</summary>
    public UnaggregatedRows? Write(ExchangeNode exchange, IReadOnlyList<string> names)
    {
        var exchanges = stages.Distributor.Exchanges;
        // Only a shuffle that the job lays out itself has a second level for frequent keys.
        if (exchange is not { Keys: [_, ..], Input: UnaryNode partial } || exchanges.Sizes.AlwaysShuffled) return null;
        if (!partial.Input.Descendants().All(node => node is ScanNode or FilterNode or ProjectNode)) return null;
        if (2 * exchanges.Estimator.Rows(partial) < exchanges.Estimator.Rows(partial.Input) / exchange.Tasks) return null;
        var (rows, keys) = partial switch
        {
            DistinctNode { IsPartial: true, On: [] } => (partial.Input, names.Count),
            AggregateNode { IsPartial: true, Sets: [_] } aggregate => (StatesOf(aggregate), aggregate.Groups.Count),
            _ => (null, 0),
        };
        if (rows is null) return null;

        var sql = new StageWriter(stages, rows, exchange.Tasks).Write(names);
        var sample = $"SELECT hash({string.Join(", ", names.Take(keys))}) AS k FROM ({sql})"
            + $" LIMIT {SqlText.Number(UnaggregatedRows.SampleSize)}";
        return new UnaggregatedRows(sql, $"SELECT count(*), count(DISTINCT k) FROM ({sample})");
    }

    private ProjectNode? StatesOf(AggregateNode aggregate)
    {
        var states = new List<Assignment>();
        foreach (var call in aggregate.Calls)
        {
            if (StateOf(Compiler.AggregateOf(call)) is not { } state) return null;
            states.Add(call with { Value = Compiler.FromText($"CAST({state} AS {call.Column.Type})") });
        }

        return new ProjectNode(aggregate.Input, [.. aggregate.Groups, .. states]);
    }

    private string? StateOf(AggregateCall call)
    {
        if (call.IsDistinct || call.Orders.Count > 0) return null;
        var (state, none) = (call.Name, call.Arguments) switch
        {
            ("count_star" or "count", []) => ("1", "0"),
            ("count", [var value]) => ($"CASE WHEN ({Compiler.Print(value)}) IS NULL THEN 0 ELSE 1 END", "0"),
            ("sum" or "min" or "max" or "bool_and" or "bool_or" or "bit_and" or "bit_or" or "bit_xor", [var value]) =>
                (Compiler.Print(value), "NULL"),
            _ => (null, ""),
        };
        return state is null || call.Filter is null ? state : $"CASE WHEN {Compiler.Print(call.Filter)} THEN {state} ELSE {none} END";
    }
}
