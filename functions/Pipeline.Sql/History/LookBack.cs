using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>How far back a function over the events before looks, and so what is remembered for it of each group.</summary>
/// <param name="Length">The events of so many microseconds.</param>
/// <param name="Rows">So many events, however old.</param>
/// <param name="AreFirst">Whether these are the first ones, and not the last.</param>
/// <param name="WithValue">The expression that these must have a value of; null where all count.</param>
internal sealed record LookBack(long Length = 0, long Rows = 0, bool AreFirst = false, JsonObject? WithValue = null)
{
    private const int MostRows = 10_000;

    /// <summary>Finds it out.</summary>
    /// <param name="call">The function.</param>
    /// <param name="query">The SELECT that it stands in.</param>
    /// <param name="binder">Knows intervals.</param>
    /// <param name="checks">Says faults.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <exception cref="SqlException">It needs events that follow, or all before.</exception>
    public static async Task<LookBack> OfAsync(JsonObject call, JsonObject query, QueryBinder binder, StreamChecks checks, CancellationToken cancellationToken)
    {
        if (call.Type() == "WINDOW_LEAD" || call.Text("end").Contains("FOLLOWING", StringComparison.Ordinal))
            throw checks.Fault(
                "A stream cannot look ahead to later events. Rewrite the query with lag, which returns the previous event", call);
        var arguments = call.Objects("children").ToList();
        var value = call.Flag("ignore_nulls") ? arguments[0] : null;
        var isByTime = !call.Objects("arg_orders").Any();
        var isAllBefore = isByTime && call.Text("start") == "UNBOUNDED_PRECEDING" && call.Text("end").StartsWith("CURRENT_ROW", StringComparison.Ordinal) && call.Text("exclude_clause") == "NO_OTHER";
        return call.Type() switch
        {
            "WINDOW_LAG" when isByTime => Events(call.Object("offset_expr") is { } offset ? offset.WholeNumber() : 1, areFirst: false, value)
                ?? throw checks.Fault($"The offset of lag must be a constant of at most {MostRows}", call),
            "WINDOW_ROW_NUMBER" when isByTime => Events(MostNumbered(query), areFirst: true, null)
                ?? throw checks.Fault($"row_number() can only select the first events per key, up to {MostRows}: "
                    + "QUALIFY row_number() OVER (…) = 1. To count all, use count(*) with GROUP BY", call),
            "WINDOW_FIRST_VALUE" when isAllBefore => Events(1, areFirst: true, value),
            "WINDOW_NTH_VALUE" when isAllBefore => Events(arguments[1].WholeNumber(), areFirst: true, value),
            "WINDOW_LAST_VALUE" when isAllBefore => Events(value is null ? 0 : 1, areFirst: false, value),
            "WINDOW_AGGREGATE" or "WINDOW_FIRST_VALUE" or "WINDOW_NTH_VALUE" or "WINDOW_LAST_VALUE" => await FrameAsync(call, binder, cancellationToken),
            _ => null,
        } ?? throw checks.Fault("A window function over a stream needs a bounded look-back to limit its state: lag(x, 3), or OVER (… ROWS 10 PRECEDING), "
            + "or OVER (… RANGE INTERVAL '1 hour' PRECEDING). For totals over all events, use GROUP BY instead of OVER", call);
    }

    /// <summary>The greatest row number of a query that a condition lets pass; null where it is about something else.</summary>
    public static long? MostNumbered(JsonObject condition, JsonObject query)
    {
        if (!condition.IsExpression("COMPARISON") || condition.Object("left") is not { } left || condition.Object("right").WholeNumber() is not { } most) return null;
        var named = left.IsExpression("COLUMN_REF")
            ? query.Objects("select_list").FirstOrDefault(i => string.Equals(i.Text("alias"), left.Texts("column_names")[^1], StringComparison.OrdinalIgnoreCase))
            : left;
        return named?.Type() == "WINDOW_ROW_NUMBER" && condition.Type() is "COMPARE_EQUAL" or "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" ? most : null;
    }

    // Later events get numbers that are too small, but still too great to pass.
    private static long? MostNumbered(JsonObject query) => HistoryPlanner.All(query.Object("qualify")).Min(condition => MostNumbered(condition, query));

    private static async Task<LookBack?> FrameAsync(JsonObject call, QueryBinder binder, CancellationToken cancellationToken) => call.Text("start") switch
    {
        "EXPR_PRECEDING_ROWS" => Events(call.Object("start_expr").WholeNumber(), areFirst: false, null),
        "EXPR_PRECEDING_RANGE" when await binder.IntervalAsync((await binder.Parser.PrintExpressionsAsync([call.Object("start_expr")!], cancellationToken))[0], cancellationToken)
            is ({ } length and >= 0, 0) => new LookBack(length),
        "CURRENT_ROW_ROWS" or "CURRENT_ROW_RANGE" => new LookBack(),
        _ => null,
    };

    private static LookBack? Events(long? count, bool areFirst, JsonObject? withValue) => count is >= 0 and <= MostRows ? new LookBack(0, count.Value, areFirst, withValue) : null;
}
