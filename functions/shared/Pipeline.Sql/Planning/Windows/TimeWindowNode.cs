namespace Pipeline.Sql;

/// <summary>The window that one SELECT groups by, and the columns that stand for window_start and window_end there.</summary>
internal sealed class TimeWindow(WindowCall call, ExpressionCompiler compiler)
{
    /// <summary>The property of such a SELECT that tells the binder the number of its window and the time expression.</summary>
    public const string Clause = "time_window";

    public WindowCall Call => call;

    public PlanColumn Start { get; } = compiler.NewColumn(WindowedPlan.Start, "TIMESTAMP");

    public PlanColumn End { get; } = compiler.NewColumn(WindowedPlan.End, "TIMESTAMP");
}

/// <summary>Emits each row once for every window that holds its time. The aggregation above it groups by the window's bounds.</summary>
internal sealed record TimeWindowNode(PlanNode Input, TimeWindow Window, SqlExpr Time) : UnaryNode(Input)
{
    public override IReadOnlyList<PlanColumn> Columns => [.. Input.Columns, Window.Start, Window.End];

    public override IEnumerable<SqlExpr> Expressions => [Time];

    /// <summary>The window that an aggregation groups by; null if it has none.</summary>
    public static TimeWindowNode? Below(PlanNode node) =>
        node.Inputs[0].Descendants().First(own => own is not ApplyNode) as TimeWindowNode;

    /// <summary>Whether its aggregation has the bounds in further keys.</summary>
    public bool IsReadBy(AggregateNode node) =>
        node.Expressions.Count(value => value.Columns.Intersect([Window.Start, Window.End]).Any()) > 2;
}
