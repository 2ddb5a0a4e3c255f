namespace Pipeline.Sql;

/// <summary>How the result of a query follows changes to its tables.</summary>
/// <param name="Sql">The query, in a form that may stand in parentheses.</param>
/// <param name="Root">Its logical plan; null if there is an obstacle.</param>
/// <param name="Obstacle">Why no part of the result can be computed by itself; null if one may be.</param>
/// <param name="IsVolatile">Whether the result may change although no table has.</param>
internal sealed record ViewAnalysis(string Sql, PlanNode? Root, string? Obstacle = null, bool IsVolatile = false)
{
    /// <inheritdoc cref="AppendFlow.Find"/>
    public IReadOnlySet<string>? DrivingTables(IReadOnlySet<string> changed) => Root is null ? null : AppendFlow.Find(Root, changed);

    /// <summary>The result columns whose ranges can be recomputed by themselves after some tables have changed.</summary>
    public IEnumerable<RangeKey> RangeKeys(IReadOnlySet<string> changed) =>
        Enumerable.Range(0, Root?.Columns.Count ?? 0).Select(position => RangeKey.Of(Root!, position)).OfType<RangeKey>()
            .Where(key => changed.All(key.Sources.ContainsKey));
}
