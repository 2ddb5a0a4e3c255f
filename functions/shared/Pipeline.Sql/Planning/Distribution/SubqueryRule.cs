namespace Pipeline.Sql;

/// <summary>
/// Places subqueries and lateral joins. DuckDB evaluates them in each task as they are written; this rule sees to it that the task has
/// every row that they can match. Small inputs are broadcast. A large one is partitioned like the outer rows, on an equality with them.
/// </summary>
internal sealed class SubqueryRule(Distributor distributor)
{
    private const string NoKey = "a subquery has no equality with the outer query";
    private const string Fits = "a subquery fits in one task";

    private readonly JoinRule _joins = new(distributor);
    private readonly BloomFilterRule _bloom = new(distributor);

    private Exchanges Exchanges => distributor.Exchanges;

    public Placement Place(JoinNode join)
    {
        if (!join.IsRowWiseOnLeft) throw new CannotSplitException(PlanGaps.Unsupported("this lateral join"));
        var (outer, right) = PlaceCorrelated(distributor.Place(join.Left), join.Right, ignoresDuplicates: false);
        return outer.Then(left => join with { Left = left, Right = right });
    }

    public Placement Place(ApplyNode apply)
    {
        var input = distributor.Place(apply.Input);
        var (outer, subquery) = apply.Subquery.OuterColumns().Count > 0
            ? PlaceCorrelated(input, apply.Subquery, ignoresDuplicates: apply.Kind != SubqueryKind.Scalar)
            : apply.Kind == SubqueryKind.Any ? PlaceLookup(input, apply) : (input, PlaceValue(apply));
        return outer.Then(own => apply with { Input = own, Subquery = subquery });
    }

    private ExchangeNode PlaceValue(ApplyNode apply)
    {
        // One row answers EXISTS, and a second one is an error for a scalar subquery.
        var rows = distributor.Place(apply.Subquery);
        return Exchanges.Broadcast(rows.IsSingle ? rows : distributor.PlaceSort(new SortNode(rows.Plan, [], " LIMIT 2", 2), rows), NoKey);
    }

    private (Placement Outer, PlanNode Subquery) PlaceLookup(Placement outer, ApplyNode apply)
    {
        var rows = distributor.Place(apply.Subquery);
        var columns = apply.Subquery.Columns;
        // With several columns, a null in any of them changes the answer for rows of all partitions.
        var isKeyed = apply.Comparison == "=" && apply.Operands.Count == columns.Count && (apply.IsSemiJoin || columns.Count == 1);
        var equalities = apply.Operands.Zip(columns, (operand, column) => SqlExpr.Compare(SqlExpr.Equal, operand, SqlExpr.Of(column)));
        var keys = isKeyed ? JoinKey.Find(distributor.Compiler, equalities, outer.Plan.Columns, columns) : [];
        if (apply.IsSemiJoin && _joins.TryColocate(outer, rows, keys) is { } overlapping) return (outer, overlapping);
        var distinct = Distributor.Deduplicate(rows);
        if (keys.Count == 0
            || IsSmall(distinct, outer, rows.Partitioning is { } own && outer.Partitioning?.IsAlignedWith(own, keys) == true))
        {
            var all = Exchanges.Broadcast(distinct, keys.Count == 0 ? NoKey : Fits);
            if (apply.IsSemiJoin) AddFilters(outer.Plan, all, keys, bothWays: true);
            return (outer, all);
        }

        var (partitioned, used) =
            _joins.PartitionLeft(outer.IsSingle && apply.IsSemiJoin ? _joins.AsFilterSource(outer, rows) : outer, keys);
        if (apply.IsSemiJoin)
        {
            var matching = _joins.PartitionRight(partitioned, distinct, used);
            AddFilters(partitioned.Plan, matching.Plan, keys, bothWays: true);
            matching = _bloom.Apply(partitioned, matching);
            return (_bloom.Apply(matching, partitioned), matching.Plan);
        }

        // Whether the subquery has a null, or any row at all, matters to every partition: each gets one row of either kind.
        var stored = Exchanges.Hash(distinct, [.. used.Select(key => Exchanges.KeyOf(key.Right, key.Type))], isShared: true);
        var witnesses = stored.Then(
            new DistinctNode(stored.Plan, [distributor.Compiler.FromText($"({columns[0]} IS NULL)")], []) { IsPartial = true });
        return (partitioned, SetNode.Concat([stored.Plan, Exchanges.Broadcast(witnesses, NoKey)]));
    }

    private (Placement Outer, PlanNode Subquery) PlaceCorrelated(Placement outer, PlanNode subquery, bool ignoresDuplicates)
    {
        var outerColumns = outer.Plan.Columns;
        IReadOnlyList<JoinKey>? shuffledOn = null;
        var placed = Visit(subquery, [], ignoresDuplicates);
        return (outer, placed);

        // The conditions are those directly above the node: no other rows of it matter to an outer row.
        PlanNode Visit(PlanNode node, IReadOnlyList<SqlExpr> conditions, bool isSet)
        {
            if (node.OuterColumns().Count > 0)
            {
                return node.MapInputs(input => Visit(
                    input, node is FilterNode filter ? [.. conditions, .. filter.Conditions] : [],
                    isSet && node is FilterNode or ProjectNode));
            }

            var rows = distributor.Place(node);
            var keys = JoinKey.Find(distributor.Compiler, conditions, outerColumns, node.Columns);
            // Another input might shuffle the outer rows, away from their splits.
            if (CountInputs(subquery) == 1 && _joins.TryColocate(outer, rows, keys) is { } overlapping) return overlapping;
            if (isSet && node.Columns.Count <= keys.Count) rows = Distributor.Deduplicate(rows);
            var isAligned = rows.Partitioning is { } own && outer.Partitioning?.IsAlignedWith(own, keys) == true;
            PlanNode result;
            if (keys.Count == 0 || IsSmall(rows, outer, isAligned) || (shuffledOn is not null && outer.Partitioning!.Match(keys) is null))
            {
                result = Exchanges.Broadcast(rows, keys.Count == 0 || shuffledOn is not null ? NoKey : Fits);
            }
            else
            {
                (outer, shuffledOn) = _joins.PartitionLeft(outer.IsSingle ? _joins.AsFilterSource(outer, rows) : outer, keys);
                result = _bloom.Apply(outer, _joins.PartitionRight(outer, rows, shuffledOn)).Plan;
            }

            AddFilters(outer.Plan, result, keys, bothWays: false);
            return result;
        }
    }

    // The parts of a correlated subquery that read no outer column.
    private static int CountInputs(PlanNode node) => node.OuterColumns().Count == 0 ? 1 : node.Inputs.Sum(CountInputs);

    private bool IsSmall(Placement rows, Placement outer, bool isAligned) => !isAligned
        && ((rows.IsSingle && outer.IsSingle) || Exchanges.IsBroadcastCheaper(rows, outer)
            || ((outer.IsSingle || !Exchanges.Sizes.MayShuffle) && Exchanges.FitsOneTask(rows)));

    private void AddFilters(PlanNode outer, PlanNode inner, List<JoinKey> keys, bool bothWays)
    {
        distributor.Filters.Add(outer, inner, keys);
        if (bothWays) distributor.Filters.Add(inner, outer, keys.ConvertAll(key => key.Swap()));
    }
}
