namespace Pipeline.Sql;

/// <summary>Makes every operator emit only the columns that those above it need.</summary>
internal sealed class ColumnPruning
{
    private readonly Dictionary<SharedPlan, HashSet<int>> _positions = [];

    /// <param name="plan">The plan.</param>
    /// <param name="shared">Its CTEs, each after those that it reads.</param>
    /// <returns>The plan, and for each CTE the former positions of the columns that it keeps.</returns>
    public static (PlanNode Plan, IReadOnlyDictionary<SharedPlan, IReadOnlyList<int>> Kept) Run(
        PlanNode plan, IReadOnlyList<SharedPlan> shared)
    {
        var rule = new ColumnPruning();
        var kept = new Dictionary<SharedPlan, IReadOnlyList<int>>();
        plan = rule.Keep(plan, plan.Columns);
        foreach (var cte in shared.Reverse().Where(rule._positions.ContainsKey))
        {
            var columns = cte.Root.Columns;
            kept[cte] = [.. rule._positions[cte].Order()];
            cte.Root = rule.Keep(cte.Root, [.. kept[cte].Select(position => columns[position])]);
        }

        return (plan, kept);
    }

    private PlanNode Keep(PlanNode node, IReadOnlyList<PlanColumn> columns) => Prune(node, [.. columns]).Select(columns);

    private PlanNode Prune(PlanNode node, HashSet<PlanColumn> needed)
    {
        var pruned = node switch
        {
            ScanNode scan => scan with { Read = [.. scan.Read.Intersect(needed.Concat(scan.Conditions.SelectMany(c => c.Columns)))] },
            SharedNode shared => Record(shared with { Read = [.. shared.Read.Where(read => needed.Contains(read.Column))] }),
            ProjectNode project => PruneInputs(project with { Items = Needed(project.Items) }, []),
            // If nothing is asked of its one row, that does not depend on the input.
            AggregateNode { Sets: [[]] } total when Needed(total.Calls) is [] => OpaqueNode.OneRow,
            AggregateNode aggregate => PruneInputs(aggregate with { Calls = Needed(aggregate.Calls) }, []),
            WindowNode window => Needed(window.Calls) is { Count: > 0 } calls ? PruneInputs(window with { Calls = calls }, needed)
                : Prune(window.Input, needed),
            InnerJoinNode join => PruneInputs(join with { Output = [.. join.Columns.Where(needed.Contains)] }, needed),
            ApplyNode apply => PruneApply(apply, needed),
            SetNode set => PruneSet(set, needed),
            OpaqueNode opaque => opaque.MapInputs(input => Keep(input, input.Columns)),
            _ => PruneInputs(node, needed),
        };
        return pruned.Select([.. pruned.Columns.Where(needed.Contains)]);

        List<Assignment> Needed(IEnumerable<Assignment> items) => [.. items.Where(item => needed.Contains(item.Column))];
    }

    private PlanNode PruneInputs(PlanNode node, IEnumerable<PlanColumn> passed)
    {
        HashSet<PlanColumn> needed = [.. passed, .. node.Expressions.SelectMany(expression => expression.Columns)];
        if (node is JoinNode { Method: JoinMethod.Lateral } lateral) needed.UnionWith(lateral.Right.OuterColumns());
        return node.MapInputs(input => Prune(input, needed));
    }

    private PlanNode PruneApply(ApplyNode apply, HashSet<PlanColumn> needed)
    {
        if (apply.Result is { } result && !needed.Contains(result)) return Prune(apply.Input, needed);
        var subquery = Keep(apply.Subquery, apply.Kind == SubqueryKind.Exists ? [] : apply.Subquery.Columns);
        var used = apply.Operands.SelectMany(operand => operand.Columns).Concat(subquery.OuterColumns());
        return apply with { Input = Prune(apply.Input, [.. needed, .. used]), Subquery = subquery };
    }

    private PlanNode PruneSet(SetNode set, HashSet<PlanColumn> needed)
    {
        List<PlanColumn> Kept(IEnumerable<PlanColumn> columns) =>
            [.. columns.Where((_, i) => !set.IsUnion || needed.Contains(set.Output[i]))];

        return (set with { Output = Kept(set.Output) }).MapInputs(side => Keep(side, Kept(side.Columns)));
    }

    private SharedNode Record(SharedNode node)
    {
        _positions.TryAdd(node.Plan, []);
        _positions[node.Plan].UnionWith(node.Read.Select(read => read.Position));
        return node;
    }
}
