namespace Pipeline.Sql;

/// <summary>
/// Finds a join that looks for events without a match before a deadline. An <see cref="IntervalJoin"/> waits for the deadline. A join of
/// stored rows has no watermark, so it would emit each event as unmatched at once.
/// </summary>
internal static class TimeoutJoins
{
    private const string Message = "This outer join or subquery has a deadline that it cannot wait for, so each event would at once count "
        + "as unmatched. Join the two sources or views by their event times, with a lower and an upper bound: FROM a LEFT JOIN b "
        + "ON b.id = a.id AND b.time BETWEEN a.time AND a.time + INTERVAL '10 minutes' WHERE b.id IS NULL. "
        + "Aggregate the result in a further view.";

    private const string OfChanges = "This outer join or subquery has a deadline that it cannot wait for, because its rows come from a "
        + "changing table or an aggregate. Each row would at once count as unmatched. To wait, join the events themselves, from a source "
        + "without a primary key. To count the matches so far, move the time bounds into an aggregate's FILTER.";

    /// <summary>The error for a query that is about to store the rows of its sources; null if it has no such join.</summary>
    public static async Task<SqlException?> FindErrorAsync(BoundStream query)
    {
        foreach (var node in query.Root.Descendants())
        {
            foreach (var (preserved, optional) in SidesOf(node))
            {
                if (!query.Changes(preserved) || !query.Changes(optional)) continue;
                var conditions = node.Expressions.Concat(optional.Descendants().OfType<FilterNode>().SelectMany(own => own.Conditions));
                if (!await HasDeadlineAsync(query.Compiler, conditions, [.. preserved.Columns])) continue;
                var message = AreEvents(query, preserved) ? Message : OfChanges;
                return new SqlException(SqlErrorKind.Forbidden, message) { Code = ErrorCodes.NotSupported };
            }
        }

        return null;
    }

    private static IEnumerable<(PlanNode Preserved, PlanNode Optional)> SidesOf(PlanNode node) => node switch
    {
        JoinNode { Method: JoinMethod.Asof } => [],
        JoinNode { Kind: JoinKind.Left or JoinKind.Anti } join => [(join.Left, join.Right)],
        JoinNode { Kind: JoinKind.Right } join => [(join.Right, join.Left)],
        JoinNode { Kind: JoinKind.Full } join => [(join.Left, join.Right), (join.Right, join.Left)],
        JoinNode { Kind: JoinKind.Inner, Method: JoinMethod.Lateral } join when join.Right.Descendants().Any(own => own is AggregateNode) =>
            [(join.Left, join.Right)],
        ApplyNode { IsSemiJoin: false } apply => [(apply.Input, apply.Subquery)],
        _ => [],
    };

    // Changing tables and totals have no event time to wait for.
    private static bool AreEvents(BoundStream query, PlanNode rows) =>
        query.Scans(rows).All(scan => !query.EventsOf(scan).Rules.HasDeletes)
        && !query.Stateful(rows).Exists(own => own is AggregateNode);

    private static async Task<bool> HasDeadlineAsync(
        ExpressionCompiler compiler, IEnumerable<SqlExpr> conditions, HashSet<PlanColumn> preserved)
    {
        var bounds = conditions.SelectMany(condition => condition.Conjuncts()).Where(condition => condition.Kind != SqlExpr.Equal)
            .Where(condition => TimesOf(condition).Count > 1).SelectMany(compiler.Inequalities).ToList();
        var starts = bounds.Where(bound => IsOwn(bound.Lower) && IsOther(bound.Upper)).SelectMany(bound => TimesOf(bound.Lower)).ToList();
        foreach (var (lower, upper) in bounds)
        {
            // b.time - a.time < INTERVAL 10 MINUTES
            if (TimesOf(lower).Exists(preserved.Contains) && !TimesOf(lower).TrueForAll(preserved.Contains)) return true;
            if (!IsOther(lower) || !IsOwn(upper)) continue;
            // b.time BETWEEN a.time AND a.deadline
            if (starts.Count > 0 && !starts.Intersect(TimesOf(upper)).Any()) return true;
            var isInThePast = await compiler.ShiftAsync(lower) is { } match && await compiler.ShiftAsync(upper) is { } own
                && own.Max <= match.Min;
            if (!isInThePast) return true;
        }

        return false;

        bool IsOwn(SqlExpr value) => TimesOf(value) is [_, ..] times && times.TrueForAll(preserved.Contains);

        bool IsOther(SqlExpr value) => TimesOf(value) is [_, ..] times && !times.Exists(preserved.Contains);
    }

    private static List<PlanColumn> TimesOf(SqlExpr value) =>
        [.. value.Columns.Where(column => column.Type.StartsWith("TIMESTAMP", StringComparison.Ordinal))];
}
