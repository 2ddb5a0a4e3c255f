using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Makes totals and windows follow rows that change: what a row has added to them is taken away again once the row is gone, or is another
/// one.
/// </summary>
internal static class Retractions
{
    /// <summary>The column that is true for a row that is gone.</summary>
    public const string Gone = "__retracted";

    /// <summary>The condition for a row that is gone. Without Debezium, the column is a string.</summary>
    public const string IsGone = $"coalesce(CAST({Gone} AS VARCHAR) = 'true', false)";

    /// <summary>The column with the time at which the database made a change, in the sources of a temporal join.</summary>
    public const string ChangedAt = "__changed_at";

    private const string Advice = "For any query over the table's current rows, set \"format\": \"debezium\" and omit the paths. "
        + "To aggregate the changes themselves, add a column from the previous row image, with a path such as $.before.id";

    private const string Value = SplitNames.Prefix + "value";
    private const string Sum = $"sum(CASE WHEN {Gone} THEN -{Value} ELSE {Value} END)";
    private const string Rows = $"CAST(greatest(sum(CASE WHEN {Gone} THEN -1 ELSE 1 END), 0) AS BIGINT)";
    private const string Values = $"CAST(greatest(sum(CASE WHEN {Value} IS NULL THEN 0 WHEN {Gone} THEN -1 ELSE 1 END), 0) AS BIGINT)";

    private const string Hits = $"CAST(sum(CASE WHEN NOT coalesce({Value}, false) THEN 0 WHEN {Gone} THEN -1 ELSE 1 END) AS HUGEINT)";

    /// <summary>Changes the aggregates of a query, in place. Groups whose rows are all gone are left out.</summary>
    /// <param name="query">The query, whose FROM has the table with the column <see cref="Gone"/>.</param>
    /// <param name="events">That table.</param>
    /// <param name="window">The query's window; null if it has no aggregates.</param>
    /// <param name="binder">Knows the tables.</param>
    /// <param name="checks">What words faults.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">An aggregate cannot take a row away again.</exception>
    public static async Task FollowAsync(
        JsonObject query, EventTable events, WindowCall? window, QueryBinder binder, StreamChecks checks,
            CancellationToken cancellationToken)
    {
        var (table, parser) = (events.Schema.Name, binder.Parser);
        if (window is null || window.Function is "session" or "sliding" || (window.Slide > 0 && window.TimeColumn == "enqueued_time"))
            throw checks.Fault($"Only totals and tumble, hop and cumulate windows over a row's time support retractions. {Advice}", query);
        // Stored states of such totals have no count of values, by which a sum of none would be null.
        var countsValues = events.Rules.Changelog != ChangelogKind.Implied || window.Function != WindowCall.Always;
        if (!Reads(query.Object("from_table")))
            throw checks.Fault($"Aggregates over a changelog must read it in the outermost FROM. Use FROM {table}, without a subquery", query);
        foreach (var call in RowWise.OwnExpressions(query).Where(AggregateCall.Is).Select(n => new AggregateCall(n)).ToList())
        {
            var total = call.Name is "sum" or "avg" or "mean" && events.Rules.Layout > StateLayout.Release11 && await IsFloatAsync(call.Arguments[0])
                ? ExactSum.Sql(Value, $"CASE WHEN {Gone} THEN -1 ELSE 1 END")
                : Sum;
            var template = (call.Name, call.IsDistinct) switch
            {
                ("sum", false) => countsValues ? $"CASE WHEN {Values} > 0 THEN {total} END" : total,
                ("count_star", _) or ("count", false) when call.Arguments.Count == 0 => Rows,
                ("count", false) => Values,
                ("count_if" or "countif", false) => Hits,
                ("avg" or "mean", false) => $"{total} / nullif({Values}, 0)",
                _ => throw checks.Fault(
                    $"{call.Name}({(call.IsDistinct ? "DISTINCT …" : "…")}) does not support retractions; sum, count and avg do. "
                    + Advice, call.Node),
            };
            var followed = (await parser.ParseAsync($"SELECT {template}", cancellationToken)).Objects("select_list").Single()
                .Replace(n => n.IsExpression("COLUMN_REF") && n.Texts("column_names") is [Value] ? call.Arguments[0].Copy().WithAlias("") : null);
            foreach (var aggregate in followed.Everything().Where(AggregateCall.Is).ToList()) aggregate["filter"] = call.Filter?.DeepClone();
            call.Node.Become(followed.WithAlias(call.Node.Text("alias")));
        }

        var hasOneRow = window.Function == WindowCall.Always || events.Rules.EmptyWindows;
        if (hasOneRow && query.Objects("group_expressions").All(WindowMarkers.In)) return;
        var isThere = (await parser.ParseAsync($"SELECT 1 HAVING {Rows} > 0", cancellationToken)).Object("having")!;
        query["having"] = query.Object("having") is { } having ? TreeBuilder.All([having, isThere]) : isThere.Copy();

        async Task<bool> IsFloatAsync(JsonObject value)
        {
            var probe = await parser.ParseAsync("SELECT 1", cancellationToken);
            probe["select_list"] = new JsonArray(value.Copy());
            (probe["from_table"], probe["cte_map"]) = (query["from_table"]!.DeepClone(), query["cte_map"]!.DeepClone());
            return await binder.TryDescribeAsync(await parser.PrintAsync(probe, cancellationToken), cancellationToken)
                is [{ Type: "DOUBLE" or "FLOAT" }];
        }

        bool Reads(JsonObject? from) => from is not null && (from.Text("table_name") == table || Reads(from.Object("left")) || Reads(from.Object("right")));
    }
}
