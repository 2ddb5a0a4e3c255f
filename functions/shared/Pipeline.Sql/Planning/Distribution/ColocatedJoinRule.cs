namespace Pipeline.Sql;

/// <summary>
/// Joins two large tables without a shuffle if both are clustered by the key, as orders and their lines are by an increasing id. Each task
/// reads its split of one table, and the row groups of the other whose keys overlap that split's.
/// </summary>
/// <remarks>
/// A task thus has every row that its own can match, however the rows are ordered. Its other rows of the second table match nothing. The
/// order only decides how many of those there are, so the rule checks that.
/// </remarks>
internal sealed class ColocatedJoinRule(Exchanges exchanges)
{
    // The row groups at the ends of a split are read by two tasks.
    private const double UsualOverlap = 1.5;

    // Beyond this, the tables are not clustered alike, and a small one is better filtered once and broadcast.
    private const double MaxCopies = 3;

    private Estimator Estimator => exchanges.Estimator;

    /// <summary>The right side of an equi-join as the tasks of the left side compute it; null unless that is cheap.</summary>
    /// <param name="left">The side whose rows each stay in one task.</param>
    /// <param name="right">The side of which only the matching rows matter.</param>
    /// <param name="keys">The equalities of the join.</param>
    public PlanNode? TryPlace(Placement left, Placement right, IEnumerable<JoinKey> keys)
    {
        if (exchanges.Sizes is not { AlwaysShuffled: false, KeyOverlaps: { } overlaps }
            || left.Fragments is not [{ Tasks: > 0 }] || right.Fragments is not [{ Tasks: > 0 }] || !MayRepeat(right.Plan))
            return null;
        foreach (var key in keys.Where(key => key is { IsCoerced: false, MatchesNulls: false }))
        {
            if (key.Left.AsColumn is not { } leftKey || RuntimeFilters.FindSplitScan(left.Plan, leftKey) is not var (split, splitKey)
                || key.Right.AsColumn is not { } rightKey || FindRowWiseScan(right.Plan, rightKey) is not var (scan, scanKey))
                continue;
            var overlap = overlaps(new KeyPair(split.Table.Name, splitKey.Title, scan.Table.Name, scanKey.Title));
            if (overlap is { Copies: <= MaxCopies } && IsCheaper(left, right, scan, overlap))
                return Replace(right.Plan, scan, scan with { IsSplit = false, Colocation = new Colocation(scanKey, splitKey) });
        }

        return null;
    }

    // Several tasks compute some of its rows, and each must get the same.
    private static bool MayRepeat(PlanNode plan) =>
        !plan.OwnNodes().Any(node => node is ExchangeNode { Keys: [_, ..] } or ScanNode { Colocation: not null })
        && !plan.OwnNodes().Any(RandomValues.AreDrawnBy);

    // The split scan whose rows with some values of a column give all rows of a plan that have those values.
    private static (ScanNode Scan, PlanColumn Column)? FindRowWiseScan(PlanNode node, PlanColumn? column) =>
        column is null || !node.Columns.Contains(column) ? null : node switch
        {
            ScanNode { IsSplit: true, Demand: null } scan => (scan, column),
            ProjectNode project => FindRowWiseScan(project.Input, project.Items.First(item => item.Column == column).Value.AsColumn),
            FilterNode or ApplyNode or JoinNode { IsRowWiseOnLeft: true } => FindRowWiseScan(node.Inputs[0], column),
            InnerJoinNode join => FindRowWiseScan(join.Relations.First(relation => relation.Columns.Contains(column)), column),
            _ => null,
        };

    // The nodes beside the scan's path stay the same objects, by which stages and runtime filters are known.
    private static PlanNode Replace(PlanNode node, ScanNode scan, ScanNode replacement) => ReferenceEquals(node, scan) ? replacement
        : node.OwnNodes().Any(own => ReferenceEquals(own, scan)) ? node.MapInputs(input => Replace(input, scan, replacement)) : node;

    private bool IsCheaper(Placement left, Placement right, ScanNode scan, KeyOverlap overlap)
    {
        var read = Estimator.BytesRead(scan);
        var broadcast = right.Plan.OwnNodes().OfType<ExchangeNode>().Sum(Estimator.Bytes);
        var shuffle = (UsualOverlap * read) + (TableSizes.CostOfShuffle * (Estimator.Bytes(left.Plan) + Estimator.Bytes(right.Plan)));
        return overlap.MaxShare * read <= 2 * exchanges.Sizes.TaskBytes && (overlap.Copies * read) + (left.Tasks * broadcast) <= shuffle;
    }
}
