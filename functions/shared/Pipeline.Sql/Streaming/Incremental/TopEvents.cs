namespace Pipeline.Sql;

/// <summary>A top N over plain events. An event that has left it cannot return, so only those in it need to be stored.</summary>
/// <param name="Scan">Where the events are read.</param>
/// <param name="Conditions">Which of them count, over the scan's columns.</param>
/// <param name="Rank">The condition for one in the top N, over the same.</param>
internal sealed record TopEvents(ScanNode Scan, IReadOnlyList<SqlExpr> Conditions, SqlExpr Rank)
{
    /// <summary>The top N that an operator is; null if it is none, or one over more than filtered events.</summary>
    public static TopEvents? Of(PlanNode node, ExpressionCompiler compiler)
    {
        if (node is SortNode { Top: { } top, Keys.Count: > 0 } sort)
        {
            var order = string.Join(", ", sort.Keys.Select(key => $"{key.Value} {key.Direction}"));
            return Below(sort.Input, compiler.FromText($"row_number() OVER (ORDER BY {order}) <= {SqlText.Number(top)}"), []);
        }

        return RankLimit.Of(node, compiler) is { } limit ? Below(limit.Window.Input, limit.Condition(limit.Call.Value), []) : null;
    }

    private static TopEvents? Below(PlanNode node, SqlExpr rank, IReadOnlyList<SqlExpr> conditions)
    {
        if (node is ScanNode scan) return new TopEvents(scan, [.. scan.Conditions, .. conditions], rank);
        if (node is FilterNode filter) return Below(filter.Input, rank, [.. filter.Conditions, .. conditions]);
        if (node is not ProjectNode project) return null;
        var values = project.Items.DistinctBy(item => item.Column).ToDictionary(item => item.Column, item => item.Value);
        return Below(project.Input, rank.Substitute(values), [.. conditions.Select(condition => condition.Substitute(values))]);
    }
}
