namespace Pipeline.Sql.Postgres;

/// <summary>
/// A condition that holds in a branch of CASE. DuckDB runs the branch's subqueries for all rows, so a cast or a division in them would fail
/// on a row that never takes the branch. Such an operand is therefore null where the condition does not hold.
/// </summary>
/// <param name="Condition">The condition.</param>
/// <param name="Table">The only table whose columns it reads.</param>
internal sealed record CaseGuard(string Condition, Relation Table)
{
    /// <summary>The guard of a condition; null if the condition would not mean the same in a subquery.</summary>
    public static CaseGuard? Of(string condition, Scope scope)
    {
        if (scope.Source.IsOpen || scope.GroupKeys.Count > 0 || !Lambdas.CanRepeat(Value.Bool(condition))) return null;
        if (Has("SELECT ") || Has(" OVER ") || scope.Aggregates.Any(Has)) return null;
        if (scope.Source.Relations.FirstOrDefault(relation => Has(Qualifier(relation))) is not { } table) return null;
        var readsOtherTables = condition.Replace(Qualifier(table), "", StringComparison.Ordinal).Contains("\".", StringComparison.Ordinal);
        return readsOtherTables ? null : new CaseGuard(condition, table);

        bool Has(string text) => condition.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>An operand in a subquery, with the guards of the enclosing queries whose rows it reads.</summary>
    public static Value Apply(Value operand, Scope scope)
    {
        if (operand.IsConstant || scope.HasSetFunction) return operand;
        var conditions = scope.OuterGuards()
            .Where(guard => operand.Sql.Contains(Qualifier(guard.Table), StringComparison.Ordinal))
            .Where(guard => ReferenceEquals(scope.FindRelation(guard.Table.Alias), guard.Table))
            .Select(guard => guard.Condition).ToList();
        if (conditions.Count == 0) return operand;
        return new Value($"CASE WHEN {string.Join(" AND ", conditions)} THEN {operand} END", operand.Type);
    }

    private static string Qualifier(Relation table) => $"{SqlText.Name(table.Alias)}.";
}
