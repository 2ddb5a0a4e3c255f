using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>An operator of a plan. Plans are immutable: a rule returns a new one. Compare nodes by reference.</summary>
internal abstract record PlanNode
{
    /// <summary>The columns that it emits.</summary>
    public abstract IReadOnlyList<PlanColumn> Columns { get; }

    /// <summary>In the last operator of a SELECT or set operation as it was bound: that query, for reading only.</summary>
    public JsonObject? Syntax { get; init; }

    /// <summary>Beside <see cref="Syntax"/>, in a stream: why that query must run as one statement; null if it can be split.</summary>
    public string? WhyNotSplit { get; init; }

    public virtual IReadOnlyList<PlanNode> Inputs => [];

    /// <summary>What it evaluates over the columns of its inputs.</summary>
    public virtual IEnumerable<SqlExpr> Expressions => [];

    /// <summary>The same operator over other inputs.</summary>
    public virtual PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this;

    /// <summary>The columns of an enclosing query that it references; none unless it is correlated.</summary>
    public HashSet<PlanColumn> OuterColumns()
    {
        var outer = Expressions.SelectMany(e => e.Columns).Concat(Inputs.SelectMany(input => input.OuterColumns())).ToHashSet();
        if (outer.Count > 0) outer.ExceptWith(Inputs.SelectMany(input => input.Columns));
        return outer;
    }

    /// <summary>This node and those below it, each once, parents first.</summary>
    /// <param name="below">The nodes to visit after a node; by default its inputs.</param>
    public IEnumerable<PlanNode> Descendants(Func<PlanNode, IEnumerable<PlanNode>>? below = null)
    {
        var seen = new HashSet<PlanNode>(ReferenceEqualityComparer.Instance);
        var stack = new Stack<PlanNode>([this]);
        while (stack.TryPop(out var node))
        {
            if (!seen.Add(node)) continue;
            yield return node;
            foreach (var input in (below?.Invoke(node) ?? node.Inputs).Reverse()) stack.Push(input);
        }
    }

    /// <summary>The nodes of its stage: those down to the nearest exchanges.</summary>
    public IEnumerable<PlanNode> OwnNodes() => Descendants(node => node is ExchangeNode ? [] : node.Inputs);

    public PlanNode Where(IReadOnlyList<SqlExpr> conditions) => conditions.Count == 0 ? this : new FilterNode(this, conditions);

    /// <summary>Emits exactly these of its columns, in this order.</summary>
    public PlanNode Select(IReadOnlyList<PlanColumn> columns) =>
        Columns.SequenceEqual(columns) ? this : new ProjectNode(this, [.. columns.Select(Assignment.Keep)]);

    /// <summary>Emits further columns after its own.</summary>
    public PlanNode Extend(params IReadOnlyList<Assignment> items) => new ProjectNode(this, [.. Columns.Select(Assignment.Keep), .. items]);

    /// <summary>Where it emits any of some columns.</summary>
    public List<int> PositionsOf(IReadOnlyCollection<PlanColumn> columns) =>
        [.. Columns.Index().Where(column => columns.Contains(column.Item)).Select(column => column.Index)];

    /// <summary>Emits its columns, by position, as others.</summary>
    public PlanNode Rename(IReadOnlyList<PlanColumn> columns) =>
        new ProjectNode(this, [.. columns.Zip(Columns, (to, from) => new Assignment(to, SqlExpr.Of(from)))]);
}

/// <summary>An operator with one input, whose columns it emits unless it says otherwise.</summary>
internal abstract record UnaryNode(PlanNode Input) : PlanNode
{
    public PlanNode Input { get => SqlNesting.Descend(field); init; } = Input;

    public override IReadOnlyList<PlanColumn> Columns => Input.Columns;

    public override IReadOnlyList<PlanNode> Inputs => [Input];

    public override PlanNode MapInputs(Func<PlanNode, PlanNode> map) => this with { Input = map(Input) };
}
