namespace Pipeline.Sql;

/// <summary>Tells how a logical plan uses the tables that change: the sources of a stream. All others are static.</summary>
/// <param name="compiler">The plan's compiler.</param>
/// <param name="sources">The names of the tables that change.</param>
internal class StreamShape(ExpressionCompiler compiler, IReadOnlyList<string> sources)
{
    public ExpressionCompiler Compiler => compiler;

    /// <summary>Pushes predicates down, and prunes columns.</summary>
    public static PlanNode Optimize(PlanNode plan, bool pushesHaving = true) => Prune(PredicatePushdown.Run(plan, [], pushesHaving));

    public static PlanNode Prune(PlanNode plan) => ColumnPruning.Run(plan, []).Plan;

    /// <summary>A column, and those in a plan that only rename it.</summary>
    public static HashSet<PlanColumn> CopiesOf(PlanColumn column, PlanNode plan)
    {
        HashSet<PlanColumn> copies = [column];
        foreach (var item in plan.Descendants().Reverse().OfType<ProjectNode>().SelectMany(project => project.Items))
        {
            if (item.Value.AsColumn is { } value && copies.Contains(value)) copies.Add(item.Column);
        }

        return copies;
    }

    public static PlanNode Replace(PlanNode plan, PlanNode node, PlanNode replacement) =>
        Replace(plan, own => ReferenceEquals(own, node) ? replacement : null);

    /// <summary>A plan with others in place of some of its nodes, from the top down.</summary>
    public static PlanNode Replace(PlanNode plan, Func<PlanNode, PlanNode?> replacement) =>
        replacement(plan) ?? plan.MapInputs(input => Replace(input, replacement));

    /// <summary>Which source a node scans; -1 if it is no scan of one.</summary>
    public int SourceOf(PlanNode node) => node is ScanNode scan ? sources.ToList().IndexOf(scan.Table.Name) : -1;

    /// <summary>The scans of sources, once for each place where one is read.</summary>
    public IEnumerable<ScanNode> Scans(PlanNode node) => SourceOf(node) >= 0 ? [(ScanNode)node] : node.Inputs.SelectMany(Scans);

    public bool Changes(PlanNode node) => Scans(node).Any();

    /// <summary>Whether an operator treats each row of its changing inputs by itself, so that it needs no state.</summary>
    public bool IsStateless(PlanNode node) => node switch
    {
        ScanNode or FilterNode or ProjectNode or UnnestNode or TimeWindowNode or SortNode { Limit: "" } => true,
        InnerJoinNode join => join.Relations.Count(Changes) == 1,
        JoinNode join => join.IsRowWiseOnLeft && !Changes(join.Right),
        ApplyNode apply => !Changes(apply.Subquery),
        SetNode set => set.IsUnion && set.Sides.All(Changes),
        _ => false,
    };

    /// <summary>The operators over sources that need a state.</summary>
    public List<PlanNode> Stateful(PlanNode plan) => [.. plan.Descendants().Where(node => Changes(node) && !IsStateless(node))];

    /// <summary>
    /// Checks that a plan gives the same rows if it runs apart for each value of a key.
    /// </summary>
    /// <param name="node">The plan.</param>
    /// <param name="keyOf">The columns that hold the key in some operators, at least in the scans of sources; null for the others.</param>
    /// <returns>The plan's columns that hold the key, which may be none; null if it needs rows of several keys at once.</returns>
    public HashSet<PlanColumn>? KeyColumns(PlanNode node, Func<PlanNode, HashSet<PlanColumn>?> keyOf)
    {
        if (keyOf(node) is { } known) return known;
        var inputs = new List<HashSet<PlanColumn>>();
        foreach (var input in node.Inputs.Where(Changes))
        {
            if (KeyColumns(input, keyOf) is not { } columns) return null;
            inputs.Add(columns);
        }

        return node switch
        {
            _ when inputs.Count == 0 => null,
            ProjectNode project => Of(project.Items),
            SetNode set when inputs.Count == set.Sides.Count =>
                set.Output.Where((_, at) => set.Sides.Index().All(side => inputs[side.Index].Contains(side.Item.Columns[at]))).ToHashSet()
                    is var common && (set.IsUnion || common.Count > 0) ? common : null,
            _ when IsStateless(node) => inputs[0],
            AggregateNode aggregate => Of(aggregate.CommonGroups) is { Count: > 0 } groups ? groups : null,
            WindowNode window => window.CommonKeys.Any(IsKey) ? inputs[0] : null,
            DistinctNode distinct => distinct.Keys.Any(IsKey) ? inputs[0] : null,
            InnerJoinNode join => Connected(inputs, join.Conditions),
            JoinNode { Method: JoinMethod.Regular or JoinMethod.Asof } join
                when inputs.Count == 2 && Connected(inputs, join.Conditions) is { } both =>
                join.Kind switch { JoinKind.Inner => both, JoinKind.Right => inputs[1], JoinKind.Full => [], _ => inputs[0] },
            _ => null,
        };

        bool IsKey(SqlExpr value) => value.AsColumn is { } column && inputs[0].Contains(column);

        HashSet<PlanColumn> Of(IEnumerable<Assignment> items) => [.. items.Where(item => IsKey(item.Value)).Select(item => item.Column)];
    }

    /// <summary>Makes a stateless, unpruned plan emit hidden columns of its sources too.</summary>
    public PlanNode Expose(PlanNode plan, params IReadOnlyList<PlanColumn> columns) => new PerWindow(compiler, columns)
        .Carry(plan, node => node is ScanNode scan && Changes(scan) ? scan with { Read = [.. scan.Read, .. columns] } : null)!;

    /// <summary>A scan of a table of the engine, whose columns have these types and are named by their positions.</summary>
    public ScanNode ScanOf(string table, IEnumerable<PlanColumn> like)
    {
        var columns = like.Select((column, i) => compiler.NewColumn(SplitNames.Column(i), column.Type)).ToList();
        return new ScanNode(new TableSchema(table, columns.ConvertAll(column => new ColumnSchema(column.Title, column.Type))), columns, []);
    }

    private static HashSet<PlanColumn>? Connected(List<HashSet<PlanColumn>> inputs, IReadOnlyList<SqlExpr> conditions)
    {
        var (joined, rest) = (inputs[0].ToHashSet(), inputs[1..]);
        var equalities = conditions.SelectMany(c => c.Conjuncts()).Where(c => c.Operands.All(side => side.AsColumn is not null)).ToList();
        while (rest.Find(other => JoinKey.Pairs(equalities, joined, other).Any()) is { } next)
        {
            joined.UnionWith(next);
            rest.Remove(next);
        }

        return rest.Count == 0 ? joined : null;
    }
}
