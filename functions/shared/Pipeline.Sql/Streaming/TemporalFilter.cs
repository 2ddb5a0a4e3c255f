namespace Pipeline.Sql;

/// <summary>
/// Plans conditions on stored rows that read the clock. A row enters or leaves the scan when the clock changes the condition's value.
/// <code>
/// select count(*) from events where t > now() - interval 1 hour
///
/// changes of the scan:   the changed rows that passed at the last update, and ±1 for each row that passes either then or now
/// </code>
/// </summary>
internal static class TemporalFilter
{
    /// <summary>What now() is bound to. <see cref="Fill"/> gives it a value.</summary>
    public const string Now = $"TRY_CAST({Current} AS TIMESTAMPTZ)";

    public const string Advice = "now() can only filter the rows of a source, before they are ranked or outer-joined, in a query that "
        + "groups them or joins them by equalities: WHERE t > now() - INTERVAL '1 hour'";

    private const string Current = $"'{SplitNames.Prefix}now'";
    private const string Previous = $"'{SplitNames.Prefix}then'";

    public static bool ReadsClock(SqlExpr value) => value.Text.Contains(Current, StringComparison.Ordinal);

    /// <summary>Whether an operator other than a scan reads the clock.</summary>
    public static bool IsIn(PlanNode plan) => plan.Descendants().SelectMany(node => node.Expressions).Any(ReadsClock);

    /// <summary>A statement with the time of the last update and that of this one, in microseconds.</summary>
    public static string Fill(string sql, long previous, long current) => sql
        .Replace(Previous, $"make_timestamp({SqlText.Number(previous)})", StringComparison.Ordinal)
        .Replace(Current, $"make_timestamp({SqlText.Number(current)})", StringComparison.Ordinal);

    /// <summary>The scan as it was at the last update.</summary>
    public static ScanNode Before(ScanNode scan) => scan with
    {
        Conditions = [.. scan.Conditions.Select(own => SqlExpr.Over(own.Text.Replace(Current, Previous, StringComparison.Ordinal), own))],
    };

    /// <summary>1 for a row that has entered a scan since the last update, -1 for one that has left it, and otherwise 0.</summary>
    public static SqlExpr Weight(ScanNode scan)
    {
        static string Passes(ScanNode own) => $"CASE WHEN {SqlExpr.All(own.Conditions)} THEN 1 ELSE 0 END";
        return SqlExpr.Over($"({Passes(scan)} - {Passes(Before(scan))})", scan.Conditions);
    }

    /// <summary>A condition of a scan that a row can never meet again once it has failed it; null if there is none.</summary>
    public static SqlExpr? LowerBound(ScanNode scan, ExpressionCompiler compiler)
    {
        var now = compiler.Compile(compiler.Parse([Now])[0]);
        return scan.Conditions.Where(ReadsClock).SelectMany(compiler.Inequalities)
            .Where(bound => bound.Lower.Columns is [] && Advances(bound.Lower) && !ReadsClock(bound.Upper))
            .Select(bound => SqlExpr.Over($"({bound.Lower} <= {bound.Upper})", bound.Upper)).FirstOrDefault();

        bool Advances(SqlExpr value)
        {
            var tree = compiler.Parse([value.Text])[0];
            return value == now || (tree.Text("function_name") is "-" or "+"
                && tree.Objects("children").Select(compiler.Compile).ToList() is [var time, var length]
                    && time == now && !ReadsClock(length));
        }
    }
}
