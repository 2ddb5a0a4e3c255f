namespace Pipeline.Sql;

/// <summary>Operators that run together in the tasks of one stage.</summary>
/// <param name="Root">The last of them; their leaves are scans and exchanges.</param>
/// <param name="Tasks">About how many tasks each get a part of the rows; 0 if any task can compute all of them.</param>
/// <param name="Partitioning">Which task has which rows; null if that is arbitrary.</param>
internal sealed record Fragment(PlanNode Root, int Tasks = 0, Partitioning? Partitioning = null);

/// <summary>Where the rows of an operator are: in one fragment, or after a UNION ALL in several with the same columns.</summary>
internal sealed record Placement(IReadOnlyList<Fragment> Fragments)
{
    public Placement(PlanNode root, int tasks = 0, Partitioning? partitioning = null)
        : this([new Fragment(root, tasks, partitioning)])
    {
    }

    /// <summary>All rows, as one plan.</summary>
    public PlanNode Plan { get; } = SetNode.Concat([.. Fragments.Select(fragment => fragment.Root)]);

    public int Tasks => Fragments.Sum(fragment => fragment.Tasks);

    /// <summary>Whether any task can compute all rows.</summary>
    public bool IsSingle => Tasks == 0;

    public Partitioning? Partitioning => Fragments is [var only] ? only.Partitioning : null;

    /// <summary>Whether rows with equal values of these expressions are in one task.</summary>
    public bool Colocates(IReadOnlyList<SqlExpr> keys) => IsSingle || Partitioning?.Colocates(keys) == true;

    /// <summary>Adds an operator to each fragment.</summary>
    public Placement Then(Func<PlanNode, PlanNode> add, Func<Partitioning, Partitioning?>? partitioning = null) =>
        new([.. Fragments.Select(fragment => new Fragment(
            add(fragment.Root), fragment.Tasks,
            fragment.Partitioning is { } own && partitioning is not null ? partitioning(own) : fragment.Partitioning))]);

    /// <summary>Adds an operator with one input to each fragment.</summary>
    public Placement Then(UnaryNode node) => Then(input => node with { Input = input }, partitioning => node switch
    {
        ProjectNode project => partitioning.Through(project.Items),
        AggregateNode aggregate => aggregate.IsPartial ? null : partitioning.Through(aggregate.CommonGroups).Only(aggregate.CommonGroups),
        _ => partitioning,
    });
}
