namespace Pipeline.Sql;

/// <summary>Writes the predicate over statistics that keeps the row groups in which the first rows of an order may be.</summary>
/// <remarks>
/// It finds the value that enough rows are certain to reach, and keeps the row groups that may reach it too. That holds for any set of
/// files or row groups, so each step of pruning can evaluate it over those that it has.
/// </remarks>
internal static class TopRowsPredicate
{
    /// <summary>Whether the minimum and the maximum of such a column are values that it has, in logs and in footers.</summary>
    public static bool HasExactBounds(string type) => type is "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "DATE";

    /// <param name="order">The order, by one column.</param>
    /// <param name="count">How many rows are needed.</param>
    /// <param name="statistic">Gives the SQL of that column's <c>min</c>, <c>max</c> or <c>nulls</c>.</param>
    public static string Of(SortKey order, long count, Func<string, string> statistic)
    {
        var (best, worst) = order.IsDescending ? (statistic("max"), statistic("min")) : (statistic("min"), statistic("max"));
        var (direction, first, reaches) = order.IsDescending ? ("DESC", "max", ">=") : ("ASC", "min", "<=");
        var nulls = statistic("nulls");

        // Each row says that so many rows of the table are at least as good as its value.
        var values = $"row_count - {nulls} - {ScanPruner.Deleted}";
        var certain = HasExactBounds(order.Value.AsColumn!.Type)
            ? $"SELECT {worst} AS v, {values} - 1 AS n FROM {ScanPruner.Groups}"
                + $" UNION ALL SELECT {best}, 1 FROM {ScanPruner.Groups} WHERE {ScanPruner.Deleted} = 0"
            : $"SELECT {worst} AS v, {values} AS n FROM {ScanPruner.Groups}";
        var running = $"SELECT v, sum(n) OVER (ORDER BY v {direction}) AS total FROM ({certain}) WHERE v IS NOT NULL AND n > 0";
        var bound = $"SELECT {first}(v) FROM ({running}) WHERE total >= {SqlText.Number(count)}";
        var mayReach = $"coalesce({best} {reaches} ({bound}), true)";
        return order.NullsFirst ? $"{mayReach} OR {nulls} IS DISTINCT FROM 0" : mayReach;
    }
}
