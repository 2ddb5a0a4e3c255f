namespace Pipeline.Sql;

/// <summary>
/// Turns IN, EXISTS and NOT EXISTS into joins, which are maintained and partitioned by their keys. Other subqueries are computed again.
/// <code>
/// from orders o where not exists (from paid p where p.id = o.id)
///
/// Apply not exists (orders, Project ← Filter p.id = o.id ← paid)   →   Anti join (orders, paid) on p.id = o.id
/// </code>
/// </summary>
internal static class SubqueryJoins
{
    public static PlanNode Rewrite(PlanNode node, StreamShape shape)
    {
        node = node.MapInputs(input => Rewrite(input, shape));
        // NOT IN is no anti join: a null in the subquery rejects every row.
        if (node is not ApplyNode { Result: null } apply || !shape.Changes(apply.Subquery) || apply.OuterColumns().Count > 0
            || apply is not ({ Kind: SubqueryKind.Exists } or { Comparison: "=", IsNegated: false }))
            return node;

        var rows = apply.Subquery;
        var values = rows.Columns.Select(SqlExpr.Of).ToList();
        IReadOnlyList<SqlExpr> conditions = [];
        if (rows is ProjectNode { Input: FilterNode filter } project)
        {
            rows = filter.Input;
            values = [.. project.Expressions];
            conditions = filter.Conditions;
        }

        if (rows.OuterColumns().Count > 0 || (apply.Kind == SubqueryKind.Any && apply.Operands.Count != values.Count)) return node;
        var equalities = apply.Operands.Zip(values, (operand, value) => SqlExpr.Compare(SqlExpr.Equal, operand, value));
        return new JoinNode(
            apply.Input, rows, apply.IsNegated ? JoinKind.Anti : JoinKind.Semi, JoinMethod.Regular, [.. conditions, .. equalities]);
    }
}
