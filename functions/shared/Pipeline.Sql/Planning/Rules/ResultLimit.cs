namespace Pipeline.Sql;

/// <summary>The LIMIT of a result without an order. Once the first rows of one table give that many, the others are not needed.</summary>
/// <param name="Rows">The number of rows of a complete result.</param>
/// <param name="Tables">The tables of which that holds, one at a time.</param>
internal sealed record ResultLimit(long Rows, IReadOnlyList<string> Tables)
{
    /// <summary>That of a plan that shares no CTE; null if it has none.</summary>
    public static ResultLimit? Of(PlanNode plan)
    {
        while (plan is ProjectNode project) plan = project.Input;
        if (plan is not SortNode { Keys: [], Top: { } top } limit) return null;
        var scans = plan.Descendants().OfType<ScanNode>().CountBy(scan => scan.Table.Name).ToDictionary();
        List<string> tables =
            [.. limit.Input.Descendants(MonotoneInputs).OfType<ScanNode>().Select(scan => scan.Table.Name).Where(name => scans[name] == 1)];
        return tables.Count == 0 ? null : new ResultLimit(top - limit.Offset, tables);
    }

    // The inputs whose further rows can only add to the output.
    private static IEnumerable<PlanNode> MonotoneInputs(PlanNode node) => node switch
    {
        FilterNode or ProjectNode or UnnestNode or DistinctNode { On: [] } or InnerJoinNode => node.Inputs,
        ApplyNode or JoinNode { IsRowWiseOnLeft: true } => [node.Inputs[0]],
        _ => [],
    };
}
