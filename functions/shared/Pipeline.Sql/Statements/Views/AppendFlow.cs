namespace Pipeline.Sql;

/// <summary>Finds out whether rows that are appended to tables only add rows to a query's result.</summary>
internal sealed class AppendFlow(IReadOnlySet<string> changed)
{
    private readonly HashSet<string> _driving = [];
    private readonly HashSet<string> _fixed = [];
    private readonly Dictionary<SharedPlan, HashSet<string>> _tables = [];
    private readonly HashSet<SharedPlan> _visited = [];

    /// <summary>
    /// The tables that a query treats row by row: over only their new rows, and all rows of the others, it gives the new rows of its
    /// result. Null if that does not hold for all changed tables.
    /// </summary>
    public static IReadOnlySet<string>? Find(PlanNode root, IReadOnlySet<string> changed)
    {
        var flow = new AppendFlow(changed);
        return flow.Drives(root) && flow._driving.IsSupersetOf(changed) && !flow._driving.Overlaps(flow._fixed) ? flow._driving : null;
    }

    private bool Drives(PlanNode node)
    {
        switch (node)
        {
            case ScanNode scan:
                _driving.Add(scan.Table.Name);
                return true;
            case FilterNode or ProjectNode or UnnestNode or SortNode { Limit: "" } or SetNode { IsUnion: true }:
                return node.Inputs.All(Drives);
            case SharedNode shared:
                return !_visited.Add(shared.Plan) || Drives(shared.Plan.Root);
            case InnerJoinNode join:
                return DrivesOnly(join, Math.Max(0, join.Relations.ToList().FindIndex(input => TablesOf(input).Overlaps(changed))));
            case JoinNode { IsRowWiseOnLeft: true } or ApplyNode:
                return DrivesOnly(node, 0);
            default:
                return false;
        }
    }

    private bool DrivesOnly(PlanNode node, int input)
    {
        _fixed.UnionWith(node.Inputs.Where((_, index) => index != input).SelectMany(TablesOf));
        return Drives(node.Inputs[input]);
    }

    private HashSet<string> TablesOf(PlanNode plan) => [.. plan.Descendants().SelectMany(node => node switch
    {
        ScanNode scan => [scan.Table.Name],
        SharedNode { Plan: var cte } => _tables.GetValueOrDefault(cte) ?? (_tables[cte] = TablesOf(cte.Root)),
        _ => [],
    })];
}
