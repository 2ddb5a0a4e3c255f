namespace Pipeline.Sql;

internal sealed record FilterNode(PlanNode Input, IReadOnlyList<SqlExpr> Conditions) : UnaryNode(Input)
{
    public override IEnumerable<SqlExpr> Expressions => Conditions;
}

internal sealed record ProjectNode(PlanNode Input, IReadOnlyList<Assignment> Items) : UnaryNode(Input)
{
    public override IReadOnlyList<PlanColumn> Columns => [.. Items.Select(item => item.Column)];

    public override IEnumerable<SqlExpr> Expressions => Items.Select(item => item.Value);
}

/// <summary>Adds the columns of unnest() calls, which may turn a row into many.</summary>
internal sealed record UnnestNode(PlanNode Input, IReadOnlyList<SqlExpr> Calls, IReadOnlyList<PlanColumn> Added) : UnaryNode(Input)
{
    public override IReadOnlyList<PlanColumn> Columns => [.. Input.Columns, .. Added];

    public override IEnumerable<SqlExpr> Expressions => Calls;
}

/// <summary>Groups and aggregates.</summary>
/// <param name="Input">The rows.</param>
/// <param name="Groups">The grouping keys.</param>
/// <param name="Sets">The grouping sets, as positions of keys; at least one.</param>
/// <param name="Calls">Aggregates, and calls of GROUPING().</param>
internal sealed record AggregateNode(
    PlanNode Input, IReadOnlyList<Assignment> Groups, IReadOnlyList<IReadOnlyList<int>> Sets, IReadOnlyList<Assignment> Calls)
    : UnaryNode(Input)
{
    /// <summary>With one grouping set of all keys.</summary>
    public AggregateNode(PlanNode input, IReadOnlyList<Assignment> groups, IReadOnlyList<Assignment> calls)
        : this(input, groups, [[.. Enumerable.Range(0, groups.Count)]], calls)
    {
    }

    /// <summary>Whether it emits states of the rows of one task, which a later stage merges.</summary>
    public bool IsPartial { get; init; }

    /// <summary>How many of the calls were bound for the select list and HAVING; the others are for QUALIFY and ORDER BY.</summary>
    public int CallsUpToHaving { get; init; }

    /// <summary>The keys that every grouping set has.</summary>
    public IReadOnlyList<Assignment> CommonGroups => [.. Sets.Aggregate<IEnumerable<int>>(Enumerable.Intersect).Select(i => Groups[i])];

    public override IReadOnlyList<PlanColumn> Columns => [.. Groups.Concat(Calls).Select(item => item.Column)];

    public override IEnumerable<SqlExpr> Expressions => Groups.Concat(Calls).Select(item => item.Value);
}

/// <summary>Adds the values of window functions.</summary>
internal sealed record WindowNode(PlanNode Input, IReadOnlyList<Assignment> Calls) : UnaryNode(Input)
{
    /// <summary>Whether it only ranks the rows of one task, to drop those that cannot be in a top N.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The keys that every PARTITION BY has.</summary>
    public IReadOnlyList<SqlExpr> CommonKeys =>
        [.. Calls.Select(call => call.PartitionBy).Aggregate<IEnumerable<SqlExpr>>(Enumerable.Intersect)];

    public override IReadOnlyList<PlanColumn> Columns => [.. Input.Columns, .. Calls.Select(call => call.Column)];

    public override IEnumerable<SqlExpr> Expressions => Calls.Select(call => call.Value);
}

/// <summary>DISTINCT, or with <paramref name="On"/>, the first row in <paramref name="Order"/> of each value of those keys.</summary>
internal sealed record DistinctNode(PlanNode Input, IReadOnlyList<SqlExpr> On, IReadOnlyList<SortKey> Order) : UnaryNode(Input)
{
    /// <summary>Whether a later stage repeats it over the rows of all tasks.</summary>
    public bool IsPartial { get; init; }

    public IReadOnlyList<SqlExpr> Keys => On.Count > 0 ? On : [.. Input.Columns.Select(SqlExpr.Of)];

    public override IEnumerable<SqlExpr> Expressions => Keys.Concat(Order.Select(key => key.Value));
}

/// <summary>ORDER BY, LIMIT, or both.</summary>
/// <param name="Input">The rows.</param>
/// <param name="Keys">The order; none keeps that of the input.</param>
/// <param name="Limit">The clause with LIMIT and OFFSET; empty for none.</param>
/// <param name="Top">How many rows that clause looks at; null if that is not known beforehand.</param>
internal sealed record SortNode(PlanNode Input, IReadOnlyList<SortKey> Keys, string Limit = "", long? Top = null) : UnaryNode(Input)
{
    /// <summary>Whether a later stage repeats it over the rows of all tasks.</summary>
    public bool IsPartial { get; init; }

    /// <summary>How many rows it skips, if that is known beforehand.</summary>
    public long Offset { get; init; }

    public override IEnumerable<SqlExpr> Expressions => Keys.Select(key => key.Value);
}
