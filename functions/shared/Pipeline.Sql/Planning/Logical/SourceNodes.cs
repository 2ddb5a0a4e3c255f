namespace Pipeline.Sql;

/// <summary>Reads columns of a table, and emits the rows that meet the conditions.</summary>
internal sealed record ScanNode(TableSchema Table, IReadOnlyList<PlanColumn> Read, IReadOnlyList<SqlExpr> Conditions) : PlanNode
{
    public override IReadOnlyList<PlanColumn> Columns => Read;

    /// <summary>Whether each task reads a split of the table, and not all of it.</summary>
    public bool IsSplit { get; init; }

    /// <summary>If each task reads the part of the table that overlaps its split of another one, their keys; otherwise null.</summary>
    public Colocation? Colocation { get; init; }

    /// <summary>Which of its rows are needed; null for all.</summary>
    public RowDemand? Demand { get; init; }

    /// <summary>Conditions further up the plan, which only prune files. A row is needed only if all of them are true.</summary>
    public IReadOnlyList<SqlExpr> Guards { get; init; } = [];
}

/// <summary>The key of a scan, and the equal key of the scan that the tasks of its stage split.</summary>
internal sealed record Colocation(PlanColumn Key, PlanColumn SplitKey);

/// <summary>A CTE with several references. Rules replace its plan in place, so that all of them see the change.</summary>
internal sealed class SharedPlan(PlanNode root)
{
    public PlanNode Root { get => SqlNesting.Descend(field); set; } = root;

    /// <summary>The positions of the columns on which a reference to it is joined.</summary>
    public IReadOnlyList<int> JoinKeys { get; set; } = [];
}

/// <summary>A reference to a <see cref="SharedPlan"/>.</summary>
/// <param name="Plan">The CTE.</param>
/// <param name="Read">Its own columns, each with its position in the CTE.</param>
internal sealed record SharedNode(SharedPlan Plan, IReadOnlyList<(PlanColumn Column, int Position)> Read) : PlanNode
{
    public override IReadOnlyList<PlanColumn> Columns => [.. Read.Select(read => read.Column)];
}

/// <summary>SQL that runs as it is written: VALUES, a table function, PIVOT or a recursive CTE.</summary>
/// <param name="Query">A SELECT, which reads the inputs as <see cref="SplitNames.Input"/>.</param>
/// <param name="Output">Its columns.</param>
/// <param name="Sources">The inputs, each with the names that the query has for its columns.</param>
internal sealed record OpaqueNode(
    SqlExpr Query, IReadOnlyList<PlanColumn> Output, IReadOnlyList<(PlanNode Plan, IReadOnlyList<string> Names)> Sources) : PlanNode
{
    public IReadOnlyList<(PlanNode Plan, IReadOnlyList<string> Names)> Sources { get => SqlNesting.Descend(field); init; } = Sources;

    /// <summary>Whether it stands for a whole query that has no other plan.</summary>
    public bool IsWholeQuery { get; init; }

    /// <summary>One row without columns.</summary>
    public static OpaqueNode OneRow => new(new SqlExpr("SELECT 1", []), [], []);

    public override IReadOnlyList<PlanColumn> Columns => Output;

    public override IReadOnlyList<PlanNode> Inputs => [.. Sources.Select(source => source.Plan)];

    public override IEnumerable<SqlExpr> Expressions => [Query];

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with
    {
        Sources = [.. Sources.Select(source => (map(source.Plan), source.Names))],
    };
}
