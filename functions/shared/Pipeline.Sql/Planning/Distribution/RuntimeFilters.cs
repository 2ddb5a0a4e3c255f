namespace Pipeline.Sql;

/// <summary>A column of a scan whose values matter only if a small, filtered input has them.</summary>
/// <param name="Column">The column of the scan.</param>
/// <param name="Source">The small input.</param>
/// <param name="Key">Its column with the values.</param>
/// <param name="FiltersRows">False if the scan's own stage joins the two anyway.</param>
internal sealed record ScanKeys(PlanColumn Column, ExchangeNode Source, PlanColumn Key, bool FiltersRows);

/// <summary>Finds the scans that the keys of a small, filtered side of a join can reduce before their rows are shuffled.</summary>
internal sealed class RuntimeFilters(Estimator estimator)
{
    private const double MaxSelectivity = 0.3;

    private readonly Dictionary<ScanNode, List<ScanKeys>> _filters = new(ReferenceEqualityComparer.Instance);

    public IReadOnlyList<ScanKeys> Of(ScanNode scan) => _filters.GetValueOrDefault(scan) ?? [];

    public bool IsSelective(PlanNode plan) => estimator.Selectivity(plan) <= MaxSelectivity;

    /// <summary>Notes that rows of the target matter only if their right keys equal the left keys of a row of the source.</summary>
    public void Add(PlanNode source, PlanNode target, IEnumerable<JoinKey> keys)
    {
        foreach (var key in keys)
        {
            if (FindSource(source, key) is not { Node: ExchangeNode small } from) continue;
            foreach (var (node, column, isShuffled) in Trace(target, key.Right.AsColumn!, asTarget: true, false))
            {
                if (node is not ScanNode { IsSplit: true } scan
                    || Of(scan).Any(own => own.Column == column && ReferenceEquals(own.Source, small))
                    || DependsOn(small, scan))
                    continue;
                _filters[scan] = [.. Of(scan), new ScanKeys(column, small, from.Column, FiltersRows: isShuffled)];
            }
        }
    }

    /// <summary>Whether a plan has a small, filtered input with all values of one of its left keys.</summary>
    public bool HasSource(PlanNode source, IEnumerable<JoinKey> keys) => keys.Any(key => FindSource(source, key) is not null);

    /// <summary>The scan that a plan's own tasks split, with a column that has all values of one of the plan's; null for none.</summary>
    public static (ScanNode Scan, PlanColumn Column)? FindSplitScan(PlanNode plan, PlanColumn column) =>
        Trace(plan, column, asTarget: false, isShuffled: false)
            .FirstOrDefault(step => step is { Node: ScanNode { IsSplit: true }, IsShuffled: false }) is { } found
            ? ((ScanNode)found.Node, found.Column) : null;

    private Step? FindSource(PlanNode source, JoinKey key) =>
        key is { IsCoerced: false, MatchesNulls: false, Left.AsColumn: { } left, Right.AsColumn: not null }
            ? Trace(source, left, asTarget: false, false)
                .FirstOrDefault(step => step.Node is ExchangeNode { Keys: [], States: null } && IsSelective(step.Node))
            : null;

    private bool DependsOn(PlanNode plan, ScanNode scan) =>
        plan.Descendants(node => node is ScanNode own ? Of(own).Select(filter => filter.Source) : node.Inputs)
            .Any(n => ReferenceEquals(n, scan));

    // The nodes below that have the column's values. Each has all of them; to drop a value from one only drops the rows that have it.
    private static IEnumerable<Step> Trace(PlanNode node, PlanColumn column, bool asTarget, bool isShuffled)
    {
        IEnumerable<(PlanNode Input, PlanColumn? Column)> below = node switch
        {
            ExchangeNode { IsShared: true } => [],
            FilterNode or ExchangeNode or UnnestNode or DistinctNode { On: [] } or SortNode { Limit: "" } => [(node.Inputs[0], column)],
            ProjectNode project => [(project.Input, ValueOf(project.Items))],
            AggregateNode aggregate => [(aggregate.Input, ValueOf(aggregate.CommonGroups))],
            MergeNode merge when merge.Whole.CommonGroups.Any(group => group.Column == column) && (asTarget || merge.Partials.Count == 1)
                => merge.Inputs.Select(input => (input, (PlanColumn?)column)),
            WindowNode window when window.CommonKeys.Contains(SqlExpr.Of(column)) => [(window.Input, column)],
            InnerJoinNode join => Equivalents(join.Conditions, column).SelectMany(same => join.Inputs.Select(i => (i, (PlanColumn?)same))),
            JoinNode { IsRowWiseOnLeft: true, RightReadsLeft: false } join => [(join.Left, column)],
            ApplyNode { IsSemiJoin: true, Comparison: "=", Operands: [var operand], Subquery.Columns: [var value] } apply
                when !asTarget && operand.AsColumn == column && IsSameType(column, value) && apply.Subquery.OuterColumns().Count == 0
                => [(apply.Subquery, value), (apply.Input, column)],
            ApplyNode apply => [(apply.Input, column)],
            SetNode set when asTarget => set.Sides.Select(side => (side, (PlanColumn?)side.Columns[set.Output.ToList().IndexOf(column)])),
            _ => [],
        };
        var next = below.Where(step => step.Column is not null && step.Input.Columns.Contains(step.Column))
            .SelectMany(step => Trace(step.Input, step.Column!, asTarget, isShuffled || node is ExchangeNode));
        return next.Prepend(new Step(node, column, isShuffled));

        PlanColumn? ValueOf(IEnumerable<Assignment> items) => items.FirstOrDefault(item => item.Column == column)?.Value.AsColumn;
    }

    private static HashSet<PlanColumn> Equivalents(IReadOnlyList<SqlExpr> conditions, PlanColumn column)
    {
        var pairs = conditions.Where(c =>
            c.Kind == SqlExpr.Equal && c.Operands.All(operand => operand.AsColumn is { } own && IsSameType(own, column)))
            .Select(c => c.Columns).ToList();
        HashSet<PlanColumn> same = [column];
        while (pairs.Find(same.Overlaps) is { } pair)
        {
            same.UnionWith(pair);
            pairs.Remove(pair);
        }

        return same;
    }

    private static bool IsSameType(PlanColumn a, PlanColumn b) => JoinKey.HashedAs(a.Type) == JoinKey.HashedAs(b.Type);

    private sealed record Step(PlanNode Node, PlanColumn Column, bool IsShuffled);
}
