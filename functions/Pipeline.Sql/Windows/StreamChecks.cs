using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Refuses what cannot be computed over rows that never end, and says what to write instead.</summary>
internal sealed class StreamChecks(string sql, TableSchema stream, string timeColumn)
{
    /// <summary>Checks the shape of the whole query, before its window is looked at.</summary>
    /// <param name="query">The query.</param>
    /// <param name="tables">In how many places its FROM reads events.</param>
    public void CheckShape(JsonObject query, int tables = 1)
    {
        if (query.Type() != "SELECT_NODE")
        {
            throw Fault(query.Type() == "SET_OPERATION_NODE"
                ? "UNION, INTERSECT and EXCEPT cannot run on a stream. Create one stream per SELECT"
                : "A streaming query must be one SELECT", query);
        }

        var everything = query.Everything().ToList();
        if (everything.Find(n => n.Type() is "RECURSIVE_CTE_NODE") is { } recursive)
        {
            throw Fault("A recursive CTE cannot be used in a streaming query", recursive);
        }

        if (everything.Find(n => n.IsExpression("CONSTANT") && n.Object("value")?.Text("value").Contains(SplitNames.Prefix, StringComparison.Ordinal) == true) is { } reserved)
        {
            throw Fault($"A string cannot contain {SplitNames.Prefix}, which is reserved", reserved);
        }

        var reads = everything.Where(Reads).ToList();
        if (reads.Count == 0)
        {
            throw Fault($"The query does not read the stream. Write FROM {stream.Name}", query);
        }

        if (reads.Count > Math.Max(1, tables))
        {
            throw Fault("The stream is read more than once. It can be self-joined, as in FROM events a JOIN events b ON …, but not read again in a subquery", reads[1]);
        }

        if (everything.Where(n => n.IsExpression("SUBQUERY")).FirstOrDefault(n => n.Everything().Any(Reads)) is { } subquery)
        {
            throw Fault("A subquery in an expression cannot read the stream, which is unbounded", subquery);
        }

        if (everything.Find(n => n["sample"] is JsonObject) is { } sample)
        {
            throw Fault("A stream cannot be sampled. Filter on a hash of a column: WHERE hash(id) % 100 = 0", sample);
        }

        CheckDeterministic(query);
    }

    /// <summary>Checks that a query does not read the clock.</summary>
    public void CheckDeterministic(JsonObject query)
    {
        foreach (var node in query.Everything())
        {
            CheckTime(node);
        }
    }

    /// <summary>Checks a query without a window: it may only filter and project.</summary>
    /// <param name="query">The query.</param>
    /// <param name="hasHistory">Whether events are remembered for it.</param>
    public void CheckRowWise(JsonObject query, bool hasHistory)
    {
        if (!hasHistory && RowWise.OwnExpressions(query).FirstOrDefault(e => e.IsExpression("WINDOW")) is { } over)
        {
            throw Fault($"{over.Text("function_name")}(…) OVER (…) needs all rows of an unbounded stream. Group by a window to apply it per window", over);
        }

        foreach (var modifier in query.Objects("modifiers"))
        {
            var what = modifier.Type() switch { "ORDER_MODIFIER" => "ORDER BY", "DISTINCT_MODIFIER" => "DISTINCT", _ => "LIMIT" };
            var advice = what == "DISTINCT" ? $"Use the stream's \"deduplicate\", or group by {WindowCall.Example("tumble", timeColumn)}" : $"Group by a window: {what} then applies per window";
            throw Fault($"{what} cannot be applied to an unbounded stream. {advice}", modifier.Everything().FirstOrDefault(n => n.Location() is not null) ?? query);
        }
    }

    /// <summary>Checks that LIMIT and DISTINCT can apply to each window.</summary>
    public void CheckModifiers(JsonObject query)
    {
        foreach (var modifier in query.Objects("modifiers"))
        {
            if (modifier.Type() == "LIMIT_PERCENT_MODIFIER" || (modifier.Type() == "LIMIT_MODIFIER" && (PerWindowRows.Number(modifier.Object("limit"), -1) is null || PerWindowRows.Number(modifier.Object("offset"), 0) is null)))
            {
                throw Fault("LIMIT and OFFSET apply per window and must be integers", modifier.Everything().FirstOrDefault(n => n.Location() is not null) ?? query);
            }

            if (modifier.Type() == "DISTINCT_MODIFIER" && modifier.Objects("distinct_on_targets").Any())
            {
                throw Fault("DISTINCT ON cannot be applied per window. Use QUALIFY row_number() OVER (PARTITION BY … ORDER BY …) = 1", modifier.Objects("distinct_on_targets").First());
            }
        }
    }

    /// <summary>Checks the rest of a query with a window.</summary>
    public void CheckWindowed(JsonObject query)
    {
        CheckModifiers(query);
        if (RowWise.OwnExpressions(query).Where(AggregateCall.Is).FirstOrDefault(a => a.Objects("children").Any(WindowMarkers.In)) is { } aggregate)
        {
            throw Fault("window_start and window_end are constant within a group and cannot be aggregated. Use them outside the aggregate", aggregate);
        }

        if (query.Object("where_clause")?.Everything().FirstOrDefault(n => n.IsExpression("COLUMN_REF") && IsWindowName(n)) is { } where && !stream.Columns.Any(c => IsWindowName(where, c.Name)))
        {
            throw Fault("WHERE runs before events are assigned to windows. Filter on window_start or window_end in HAVING", where);
        }
    }

    /// <summary>The fault of a query that the splitter cannot take apart.</summary>
    public static SqlException CannotRun(string reason) =>
        new(SqlErrorKind.Forbidden,
            $"A stream cannot run this query: {reason.Replace("the driving table", "the stream", StringComparison.Ordinal)}.");

    public SqlException Fault(string message, JsonObject node) => new(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(node, sql));

    /// <summary>True for a reference to the stream.</summary>
    public bool Reads(JsonObject node) => node.Type() == "BASE_TABLE" && string.Equals(node.Text("table_name"), stream.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>True for an unqualified <c>window_start</c> or <c>window_end</c>.</summary>
    public static bool IsWindowName(JsonObject column) => column.Texts("column_names") is [var only] && Marker(only) is not null;

    /// <summary>The marker that a name stands for.</summary>
    public static string? Marker(string name) =>
        string.Equals(name, "window_start", StringComparison.OrdinalIgnoreCase) ? WindowMarkers.Start
        : string.Equals(name, "window_end", StringComparison.OrdinalIgnoreCase) ? WindowMarkers.End
        : null;

    private static bool IsWindowName(JsonObject column, string name) => string.Equals(column.Texts("column_names")[^1], name, StringComparison.OrdinalIgnoreCase);

    private void CheckTime(JsonObject node)
    {
        var name = node.IsExpression("FUNCTION") ? node.Text("function_name")
            : node.IsExpression("COLUMN_REF") && node.Texts("column_names") is [var only] && !stream.Columns.Any(c => string.Equals(c.Name, only, StringComparison.OrdinalIgnoreCase)) ? only
            : "";
        if (FunctionRewriter.IsTimeFunction(name))
        {
            throw Fault($"{name} is non-deterministic, so a replay would give different results. Use the column enqueued_time, the time the hub received the event", node);
        }
    }
}
