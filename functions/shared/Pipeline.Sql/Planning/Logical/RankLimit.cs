namespace Pipeline.Sql;

/// <summary>A top N per group: a filter that keeps no row beyond some rank.</summary>
/// <param name="Window">The window below the filter. Its only call is row_number, rank or dense_rank.</param>
/// <param name="Max">The highest rank that the filter may keep.</param>
internal sealed record RankLimit(WindowNode Window, long Max)
{
    public Assignment Call => Window.Calls[0];

    /// <summary>The limit that an operator is; null if it is none.</summary>
    public static RankLimit? Of(PlanNode node, ExpressionCompiler compiler)
    {
        if (node is not FilterNode filter) return null;
        var below = filter.Input;
        while (below is ProjectNode project && project.Items.All(item => item.Value.AsColumn == item.Column)) below = project.Input;
        if (below is not WindowNode { Calls: [var call] } window
            || compiler.Parse([call.Value.Text])[0].Text("function_name") is not ("row_number" or "rank" or "dense_rank"))
            return null;
        return filter.Conditions.Select(condition => LimitOf(condition, call.Column, compiler)).Min() is { } max ? new(window, max) : null;
    }

    /// <summary>The condition that a rank is within the limit.</summary>
    public SqlExpr Condition(SqlExpr rank) => SqlExpr.Over($"{rank} <= {SqlText.Number(Max)}", rank);

    private static long? LimitOf(SqlExpr condition, PlanColumn rank, ExpressionCompiler compiler)
    {
        var tree = compiler.Parse([condition.Text])[0];
        return tree.Type() switch
        {
            SqlExpr.Equal or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" when compiler.ColumnOf(tree.Object("left")) == rank =>
                tree.Object("right")!.WholeNumber(),
            SqlExpr.Equal or "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO" when compiler.ColumnOf(tree.Object("right")) == rank =>
                tree.Object("left")!.WholeNumber(),
            "COMPARE_BETWEEN" when compiler.ColumnOf(tree.Object("input")) == rank => tree.Object("upper")!.WholeNumber(),
            _ => null,
        };
    }
}
