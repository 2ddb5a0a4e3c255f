namespace Pipeline.Sql;

/// <summary>The boundary between two stages.</summary>
/// <param name="Input">What the tasks of the first stage emit.</param>
/// <param name="Tasks">About how many these are; 0 for one.</param>
/// <param name="Keys">What rows are hash-partitioned on; none if every task of the next stage gets all of them.</param>
internal sealed record ExchangeNode(PlanNode Input, int Tasks, IReadOnlyList<HashKey> Keys) : UnaryNode(Input)
{
    /// <summary>Whether several operators read it, so that it must have the rows for all of them and is computed once.</summary>
    public bool IsShared { get; init; }

    /// <summary>If its one key is the number of a range in an order, how many of those there are; otherwise 0.</summary>
    public int Ranges { get; init; }

    /// <summary>The form of its rows, if they are states of aggregates.</summary>
    public PartialStates? States { get; init; }
}

/// <summary>An argument of the hash of an exchange.</summary>
/// <param name="Value">The key.</param>
/// <param name="Type">The type as which it is hashed.</param>
/// <param name="Sql">The key as that type; null for a row on which it fails, which the operator above then reports, if it needs it.</param>
internal sealed record HashKey(SqlExpr Value, string Type, SqlExpr Sql)
{
    /// <summary>What people call it.</summary>
    public string Title { get => field ?? Value.Title; init; }
}

/// <summary>What a partial aggregation emits.</summary>
/// <param name="Names">The names of its columns in files: grouping keys first, then states.</param>
/// <param name="Keys">How many of them are keys.</param>
/// <param name="Plan">How states merge.</param>
/// <param name="Description">For people: keys and aggregates.</param>
internal sealed record PartialStates(IReadOnlyList<string> Names, int Keys, AggregatePlan Plan, IReadOnlyList<string> Description);

/// <summary>The second phase of an aggregation: merges partial states and finishes the aggregates.</summary>
/// <param name="Partials">The exchanges with the states, in the order of their rows.</param>
/// <param name="Whole">The aggregation as one operator, whose columns it emits.</param>
/// <param name="Sql">Gives the SELECT, from the relation with the states.</param>
internal sealed record MergeNode(IReadOnlyList<ExchangeNode> Partials, AggregateNode Whole, Func<string, string> Sql) : PlanNode
{
    public IReadOnlyList<ExchangeNode> Partials { get => SqlNesting.Descend(field); init; } = Partials;

    public override IReadOnlyList<PlanColumn> Columns => Whole.Columns;

    public override IReadOnlyList<PlanNode> Inputs => Partials;
}
