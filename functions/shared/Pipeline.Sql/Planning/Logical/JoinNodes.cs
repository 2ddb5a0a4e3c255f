namespace Pipeline.Sql;

/// <summary>An inner join of any number of inputs, in no particular order.</summary>
/// <param name="Relations">The inputs.</param>
/// <param name="Conditions">The conditions; none for a cross join.</param>
/// <param name="Output">The columns that it emits; null for all.</param>
internal sealed record InnerJoinNode(
    IReadOnlyList<PlanNode> Relations, IReadOnlyList<SqlExpr> Conditions, IReadOnlyList<PlanColumn>? Output = null) : PlanNode
{
    public IReadOnlyList<PlanNode> Relations { get => SqlNesting.Descend(field); init; } = Relations;

    public override IReadOnlyList<PlanColumn> Columns => Output ?? [.. Relations.SelectMany(relation => relation.Columns)];

    public override IReadOnlyList<PlanNode> Inputs => Relations;

    public override IEnumerable<SqlExpr> Expressions => Conditions;

    /// <summary>Joins plans; those that are inner joins themselves contribute their inputs.</summary>
    public static InnerJoinNode Of(IEnumerable<PlanNode> plans, IEnumerable<SqlExpr> conditions)
    {
        var joins = plans.Select(plan => plan as InnerJoinNode ?? new InnerJoinNode([plan], [])).ToList();
        return new([.. joins.SelectMany(join => join.Relations)], [.. joins.SelectMany(join => join.Conditions), .. conditions]);
    }

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with { Relations = [.. Relations.Select(map)] };
}

internal enum JoinKind
{
    Inner,
    Left,
    Right,
    Full,
    Semi,
    Anti,
}

/// <summary>How a join finds the matches of a row.</summary>
internal enum JoinMethod
{
    Regular,
    Lateral,
    Asof,
    Positional,
}

/// <summary>A join whose two sides cannot be reordered.</summary>
internal sealed record JoinNode(PlanNode Left, PlanNode Right, JoinKind Kind, JoinMethod Method, IReadOnlyList<SqlExpr> Conditions)
    : PlanNode
{
    public PlanNode Left { get => SqlNesting.Descend(field); init; } = Left;

    public PlanNode Right { get => SqlNesting.Descend(field); init; } = Right;

    /// <summary>For an ASOF join, the conditions of <see cref="AsofNulls"/>. They read only columns that the others read.</summary>
    public IReadOnlyList<SqlExpr> NullGuards { get; init; } = [];

    /// <summary>Whether its right side is computed from the rows of its left side, so that no filter may move into that.</summary>
    public bool RightReadsLeft { get; init; }

    /// <summary>Whether it treats each left row by itself, so that it may run on any subset of them.</summary>
    public bool IsRowWiseOnLeft => Kind is not (JoinKind.Right or JoinKind.Full) && Method != JoinMethod.Positional;

    public override IReadOnlyList<PlanColumn> Columns =>
        Kind is JoinKind.Semi or JoinKind.Anti ? Left.Columns : [.. Left.Columns, .. Right.Columns];

    public override IReadOnlyList<PlanNode> Inputs => [Left, Right];

    public override IEnumerable<SqlExpr> Expressions => Conditions;

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with { Left = map(Left), Right = map(Right) };
}

internal enum SubqueryKind
{
    Scalar,
    Exists,

    /// <summary>IN, ANY and ALL.</summary>
    Any,
}

/// <summary>Evaluates a subquery, which may be correlated, for each row.</summary>
/// <param name="Input">The rows.</param>
/// <param name="Subquery">The subquery.</param>
/// <param name="Kind">What is asked of it.</param>
/// <param name="Result">The column that is added; null if rows are kept where the value is true.</param>
internal sealed record ApplyNode(PlanNode Input, PlanNode Subquery, SubqueryKind Kind, PlanColumn? Result) : PlanNode
{
    public PlanNode Input { get => SqlNesting.Descend(field); init; } = Input;

    public PlanNode Subquery { get => SqlNesting.Descend(field); init; } = Subquery;

    /// <summary>What <see cref="SubqueryKind.Any"/> compares with the subquery's columns.</summary>
    public IReadOnlyList<SqlExpr> Operands { get; init; } = [];

    /// <summary>The operator of that comparison.</summary>
    public string Comparison { get; init; } = "";

    /// <summary>Whether rows are kept where the value is false instead.</summary>
    public bool IsNegated { get; init; }

    /// <summary>Whether it keeps the rows that have a match.</summary>
    public bool IsSemiJoin => Result is null && !IsNegated;

    public override IReadOnlyList<PlanColumn> Columns => Result is null ? Input.Columns : [.. Input.Columns, Result];

    public override IReadOnlyList<PlanNode> Inputs => [Input, Subquery];

    public override IEnumerable<SqlExpr> Expressions => Operands;

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with { Input = map(Input), Subquery = map(Subquery) };
}

/// <summary>A set operation. The columns of its inputs have the types of its own, by position.</summary>
/// <param name="Operator">The SQL keywords, such as <c>EXCEPT ALL</c>. UNION is a <see cref="DistinctNode"/> over UNION ALL.</param>
/// <param name="Sides">The inputs.</param>
/// <param name="Output">Its columns.</param>
internal sealed record SetNode(string Operator, IReadOnlyList<PlanNode> Sides, IReadOnlyList<PlanColumn> Output) : PlanNode
{
    public const string UnionAll = "UNION ALL";

    public IReadOnlyList<PlanNode> Sides { get => SqlNesting.Descend(field); init; } = Sides;

    public bool IsUnion => Operator == UnionAll;

    public override IReadOnlyList<PlanColumn> Columns => Output;

    public override IReadOnlyList<PlanNode> Inputs => Sides;

    /// <summary>The rows of plans that have the same columns.</summary>
    public static PlanNode Concat(IReadOnlyList<PlanNode> plans) =>
        plans is [var only] ? only : new SetNode(UnionAll, plans, plans[0].Columns);

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with { Sides = [.. Sides.Select(map)] };
}
