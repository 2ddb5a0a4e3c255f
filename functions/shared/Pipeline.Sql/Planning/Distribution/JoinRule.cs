namespace Pipeline.Sql;

/// <summary>Orders joins, and chooses for each between a broadcast and a shuffle.</summary>
internal sealed class JoinRule(Distributor distributor)
{
    // To hash less takes each task less time than a further stage would.
    private const long MinFilteredBytes = 4 * TableSizes.TaskOverheadBytes;

    private Exchanges Exchanges => distributor.Exchanges;

    /// <summary>Joins, again and again, the two inputs with a common key whose result is smallest.</summary>
    public Placement Place(InnerJoinNode join)
    {
        var inputs = join.Relations.Select(distributor.Place).ToList();
        if (inputs.TrueForAll(input => input.IsSingle))
            return new Placement(join with { Relations = inputs.ConvertAll(input => input.Plan) });
        var waiting = join.Conditions.ToList();
        while (inputs.Count > 1)
        {
            var (left, right, node) = Choose([.. Candidates(inputs, waiting)
                .Select(pair => new Step(pair.Left, pair.Right, Joined(pair.Left, pair.Right, waiting, join.Columns)))]);
            waiting.RemoveAll(node.Conditions.Contains);
            inputs.RemoveAll(input => ReferenceEquals(input, left) || ReferenceEquals(input, right));
            inputs.Add(Place(left, right, JoinKind.Inner, JoinMethod.Regular, node.Conditions, (l, r) => Flatten(l, r, node)));
        }

        return inputs[0];
    }

    public Placement Place(JoinNode join) => Place(
        distributor.Place(join.Left), distributor.Place(join.Right), join.Kind, join.Method, join.Conditions,
        (left, right) => join with { Left = left, Right = right });

    /// <summary>Hash-partitions the left side on join keys, unless it is partitioned on some of them.</summary>
    /// <returns>The side, and the keys that the other side must be partitioned on.</returns>
    public (Placement Side, IReadOnlyList<JoinKey> Keys) PartitionLeft(Placement left, IReadOnlyList<JoinKey> keys) =>
        left.Partitioning?.Match(keys) is { } matched ? (left, matched)
            : (Exchanges.Hash(left, [.. keys.Select(key => Exchanges.KeyOf(key.Left, key.Type))]), keys);

    /// <summary>Hash-partitions the right side like the left one, unless it is so.</summary>
    public Placement PartitionRight(Placement left, Placement right, IReadOnlyList<JoinKey> keys) =>
        right.Partitioning is { } own && left.Partitioning!.IsAlignedWith(own, keys) ? right
            : Exchanges.Hash(right, [.. keys.Select(key => Exchanges.KeyOf(key.Right, key.Type))]);

    /// <summary>Lets a small, filtered side that must be shuffled serve as a runtime filter for the other side first.</summary>
    public Placement AsFilterSource(Placement side, Placement other) =>
        distributor.Filters.IsSelective(side.Plan) && side.Partitioning is null
        && (side.IsSingle || Exchanges.IsBroadcastCheaper(side, other))
            ? new Placement(Exchanges.Broadcast(side, "it filters a join")) : side;

    /// <summary>The right side as the tasks of the left one compute it, if that is better than a broadcast or a shuffle; or null.</summary>
    /// <remarks>A small, filtered side is broadcast instead, because its keys then prune the left side's files.</remarks>
    public PlanNode? TryColocate(Placement left, Placement right, IEnumerable<JoinKey> keys) =>
        distributor.Filters.IsSelective(right.Plan) && Exchanges.IsBroadcastNearlyFree(right, left) ? null
            : new ColocatedJoinRule(Exchanges).TryPlace(left, right, keys);

    // A shuffle ends the order of a table's rows, so a join that can use that order comes before it, unless it adds to the rows' size.
    private Step Choose(List<Step> steps)
    {
        var ordered = steps.OrderBy(step => BytesOf(step.Node)).ToList();
        var (left, right, _) = ordered[0];
        var isShuffled = !left.IsSingle && !right.IsSingle && !Exchanges.FitsOneTask(left, right)
            && !Exchanges.IsBroadcastCheaper(left, right) && !Exchanges.IsBroadcastCheaper(right, left);
        return (isShuffled ? ordered.Find(IsColocated) : null) ?? ordered[0];

        bool IsColocated(Step step)
        {
            var (large, small) = BytesOf(step.Left.Plan) < BytesOf(step.Right.Plan) ? (step.Right, step.Left) : (step.Left, step.Right);
            var keys = JoinKey.Find(distributor.Compiler, step.Node.Conditions, large.Plan.Columns, small.Plan.Columns);
            return BytesOf(step.Node) <= BytesOf(large.Plan) + BytesOf(small.Plan) && TryColocate(large, small, keys) is not null;
        }

        double BytesOf(PlanNode plan) => Exchanges.Estimator.Bytes(plan);
    }

    private static IEnumerable<(Placement Left, Placement Right)> Candidates(List<Placement> inputs, List<SqlExpr> conditions)
    {
        var owners = inputs.SelectMany((input, i) => input.Plan.Columns.Select(column => (column, i))).ToDictionary();
        var pairs = conditions.Select(c => (IsKey: c.Kind is SqlExpr.Equal or SqlExpr.NotDistinct, Inputs: InputsOf(c)))
            .Where(c => c.Inputs.Count == 2).ToLookup(c => c.IsKey, c => (c.Inputs[0], c.Inputs[1]));
        var chosen = pairs[true].Any() ? pairs[true] : pairs[false].Any() ? pairs[false]
            : Enumerable.Range(1, inputs.Count - 1).Select(i => (i - 1, i));
        return chosen.Distinct().Select(pair => (inputs[pair.Item1], inputs[pair.Item2]));

        List<int> InputsOf(SqlExpr condition) => [.. condition.Columns.Select(column => owners[column]).Distinct().Order()];
    }

    // DuckDB orders the joins of one FROM clause again in each task. In a cycle it may take a shortcut over a key with few values, as it
    // knows nothing of the files of earlier stages: a join that closes one keeps its two sides.
    private static InnerJoinNode Flatten(PlanNode left, PlanNode right, InnerJoinNode join)
    {
        var flat = InnerJoinNode.Of([left, right], join.Conditions) with { Output = join.Output };
        var keys = join.Conditions.Where(condition => condition.Kind == SqlExpr.Equal).SelectMany(key => key.Columns).ToHashSet();
        return flat.Relations.Count(relation => keys.Overlaps(relation.Columns)) > 2 ? join with { Relations = [left, right] } : flat;
    }

    private static InnerJoinNode Joined(Placement left, Placement right, List<SqlExpr> waiting, IReadOnlyList<PlanColumn> output)
    {
        HashSet<PlanColumn> columns = [.. left.Plan.Columns, .. right.Plan.Columns];
        var conditions = waiting.ToLookup(condition => condition.IsOver(columns));
        var needed = output.Concat(conditions[false].SelectMany(condition => condition.Columns));
        return new InnerJoinNode([left.Plan, right.Plan], [.. conditions[true]], [.. needed.Distinct().Where(columns.Contains)]);
    }

    private Placement Place(
        Placement left, Placement right, JoinKind kind, JoinMethod method, IReadOnlyList<SqlExpr> conditions,
        Func<PlanNode, PlanNode, PlanNode> join)
    {
        if (left.IsSingle && right.IsSingle) return new Placement(join(left.Plan, right.Plan));
        var keys = JoinKey.Find(distributor.Compiler, conditions, left.Plan.Columns, right.Plan.Columns);
        var isSymmetric = kind == JoinKind.Inner && method == JoinMethod.Regular;
        if (isSymmetric
            && (left.IsSingle || (!right.IsSingle && Exchanges.Estimator.Bytes(left.Plan) < Exchanges.Estimator.Bytes(right.Plan))))
            (left, right, keys) = (right, left, keys.ConvertAll(key => key.Swap()));
        var mayBroadcast = !left.IsSingle && kind is not (JoinKind.Right or JoinKind.Full) && method != JoinMethod.Positional;
        var isAligned = left.Partitioning is { } l && right.Partitioning is { } r && l.IsAlignedWith(r, keys);
        var reason = method == JoinMethod.Positional ? "a positional join matches rows by position in the whole table"
            : keys.Count == 0 ? "a join has no equality between its sides" : "the sides of a join fit in one task";
        if (mayBroadcast && method == JoinMethod.Regular && TryColocate(left, right, keys) is { } overlapping)
            return left.Then(own => join(own, overlapping));
        if (!isAligned && mayBroadcast
            && (Exchanges.IsBroadcastCheaper(right, left) || (keys.Count == 0 && !Exchanges.FitsOneTask(left, right))))
        {
            var all = IsWorthFiltering(left, right, keys)
                ? new ExchangeNode(right.Plan, right.Tasks, []) : Exchanges.Broadcast(right, reason);
            AddFilters(left.Plan, all, kind, method, keys);
            return left.Then(own => join(own, all), partitioning => isSymmetric ? partitioning.Equate(keys) : partitioning);
        }

        if (!isAligned && (keys.Count == 0 || Exchanges.FitsOneTask(left, right)))
        {
            var (first, second) = (Exchanges.Gather(left, reason).Plan, Exchanges.Gather(right, reason).Plan);
            AddFilters(first, second, kind, method, keys);
            return new Placement(join(first, second));
        }

        if (!isAligned && !isSymmetric && kind is not (JoinKind.Right or JoinKind.Full)) left = AsFilterSource(left, right);
        if (!isAligned) (left, right) = Shuffle(left, right, keys);
        AddFilters(left.Plan, right.Plan, kind, method, keys);
        var bloom = new BloomFilterRule(distributor);
        if (kind is not (JoinKind.Right or JoinKind.Full)) right = bloom.Apply(left, right);
        if (kind is JoinKind.Inner or JoinKind.Semi && method == JoinMethod.Regular)
            left = bloom.Apply(right, left, mayBroadcast: true);
        var partitioning = (kind is JoinKind.Right or JoinKind.Full ? left.Partitioning!.Nullable() : left.Partitioning!)
            .Merge(kind is JoinKind.Inner or JoinKind.Right ? right.Partitioning! : right.Partitioning!.Nullable());
        return new Placement(join(left.Plan, right.Plan), left.Tasks + right.Tasks, partitioning);
    }

    // Every task would hash all of a table, although a runtime filter leaves few of its rows.
    private bool IsWorthFiltering(Placement left, Placement right, List<JoinKey> keys) =>
        right.Fragments is [{ Tasks: > 0 }] && left.Tasks > 1
        && Exchanges.Estimator.Bytes(right.Plan) >= MinFilteredBytes && distributor.Filters.HasSource(left.Plan, keys);

    private (Placement Left, Placement Right) Shuffle(Placement left, Placement right, List<JoinKey> keys)
    {
        var swapped = keys.ConvertAll(key => key.Swap());
        if (left.Partitioning?.Match(keys) is null && right.Partitioning?.Match(swapped) is { } matched)
            return (PartitionRight(right, left, matched), right);
        var (partitioned, used) = PartitionLeft(left, keys);
        return (partitioned, PartitionRight(partitioned, right, used));
    }

    private void AddFilters(PlanNode left, PlanNode right, JoinKind kind, JoinMethod method, List<JoinKey> keys)
    {
        if (kind is JoinKind.Right or JoinKind.Full) return;
        distributor.Filters.Add(left, right, keys);
        if (kind is JoinKind.Inner or JoinKind.Semi && method == JoinMethod.Regular)
            distributor.Filters.Add(right, left, keys.ConvertAll(key => key.Swap()));
    }

    /// <summary>Two inputs that may be joined next.</summary>
    private sealed record Step(Placement Left, Placement Right, InnerJoinNode Node);
}
