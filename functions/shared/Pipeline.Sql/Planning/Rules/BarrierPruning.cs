namespace Pipeline.Sql;

/// <summary>
/// Lets comparisons prune the files below the <c>OFFSET 0</c> of a view that hides rows. They become <see cref="ScanNode.Guards"/>, which
/// never run over a row, so no error can quote one.
/// </summary>
internal static class BarrierPruning
{
    private const string Barrier = " OFFSET 0";

    public static PlanNode Run(PlanNode plan) => plan switch
    {
        FilterNode { Input: SortNode { Limit: Barrier } } filter =>
            filter with { Input = Push(Run(filter.Input), [.. filter.Conditions.Where(ComparesWithConstants)]) },
        _ => plan.MapInputs(Run),
    };

    private static bool ComparesWithConstants(SqlExpr condition) => condition.Kind is SqlExpr.And or SqlExpr.Or
        ? condition.Operands.All(ComparesWithConstants)
        : condition is { Subject: not null, IsVolatile: false } && PlanColumn.Pattern.Count(condition.Text) == 1;

    // Only through operators that emit a subset of their rows for a subset of their input. Below an aggregate or a window, skipping
    // some files would give the reader's other conditions rows that the view does not have.
    private static PlanNode Push(PlanNode node, List<SqlExpr> conditions)
    {
        var columns = node.Columns.ToHashSet();
        var own = conditions.FindAll(condition => condition.IsOver(columns));
        if (own.Count == 0) return node;
        return node switch
        {
            ScanNode scan => scan with { Guards = [.. scan.Guards, .. own] },
            FilterNode or InnerJoinNode or SortNode { Limit: "" or Barrier } => node.MapInputs(input => Push(input, own)),
            ProjectNode project => project with { Input = Push(project.Input, Rename(own, project.Items)) },
            ApplyNode apply => apply with { Input = Push(apply.Input, own) },
            JoinNode { IsRowWiseOnLeft: true } join => join with { Left = Push(join.Left, own) },
            SetNode { IsUnion: true } union => union.MapInputs(side =>
                Push(side, Rename(own, union.Output.Zip(side.Columns, (to, from) => new Assignment(to, SqlExpr.Of(from)))))),
            _ => node,
        };
    }

    // A masked column says nothing about the stored one.
    private static List<SqlExpr> Rename(List<SqlExpr> conditions, IEnumerable<Assignment> items)
    {
        var kept = items.Where(item => item.Value.AsColumn?.Type == item.Column.Type).ToDictionary(item => item.Column, item => item.Value);
        return [.. conditions.Where(condition => condition.Columns.All(kept.ContainsKey)).Select(condition => condition.Substitute(kept))];
    }
}
