using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Rejects what no plan of a stream can run, and says what to write instead.</summary>
internal sealed class StreamChecks(string sql, IReadOnlyList<EventTable> sources)
{
    public static SqlException CannotRun(string reason) => new(SqlErrorKind.Forbidden, $"A stream cannot run this query: {reason}.");

    public void CheckSyntax(JsonObject query)
    {
        foreach (var node in query.Everything())
        {
            if (node.Type() == "RECURSIVE_CTE_NODE" && !sources.Any(source => source.Rules.HasDeletes))
                throw Error("A recursive CTE cannot be used in a streaming query", node);
            if (node.ConstantText()?.Contains(SplitNames.Prefix, StringComparison.Ordinal) == true)
                throw Error($"A string cannot contain {SplitNames.Prefix}, which is reserved", node);
            if (node["sample"] is JsonObject)
                throw Error("A stream cannot be sampled. Filter on a hash of a column: WHERE hash(id) % 100 = 0", node);
            if (ReadsClock(node) && !(NameOf(node).ToLowerInvariant() is "now" or "current_timestamp" && IsInWhere(node)))
            {
                throw Error($"{NameOf(node)} is non-deterministic, so a replay would give different results. "
                    + "Use the column enqueued_time, the time the hub received the event", node);
            }
        }
    }

    public bool ReadsClock(JsonObject node) => FunctionRewriter.IsTimeFunction(NameOf(node))
        && (node.IsExpression("FUNCTION") || !sources.Any(source => source.HasColumn(NameOf(node))));

    /// <summary>Checks where a SELECT from a source names window_start and window_end.</summary>
    public void CheckWindowNames(JsonObject select, EventTable source, bool hasWindow)
    {
        var aliases = select.Objects("select_list").Select(item => item.Text("alias")).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var name in RowWise.OwnExpressions(select).Where(StoredWindows.IsWindowName))
        {
            if (source.HasColumn(NameOf(name)) || aliases.Contains(NameOf(name))) continue;
            var examples = WindowCall.Functions.Keys.Select(function => WindowCall.Example(function, source.TimeColumn));
            if (!hasWindow && select.Parent is null)
                throw Error($"{NameOf(name)} needs a window. Add one to GROUP BY: {string.Join(", ", examples)}", name);
            if (hasWindow && select.Object("where_clause")?.Everything().Contains(name) == true)
                throw Error("WHERE runs before events are assigned to windows. Filter on window_start or window_end in HAVING", name);
            if (hasWindow && name.Ancestors().FirstOrDefault(AggregateCall.Is) is { } aggregate)
            {
                throw Error("window_start and window_end are constant within a group and cannot be aggregated. "
                    + "Use them outside the aggregate", aggregate);
            }
        }
    }

    public void CheckSourcesAreRead(BoundStream query)
    {
        if (sources.Except(query.Scans(query.Root).Select(query.EventsOf)).FirstOrDefault()?.Schema.Name is not { } unused) return;
        throw Error(unused == sources[0].Schema.Name ? $"The query does not read the stream. Write FROM {unused}"
            : $"The stream joins '{unused}', but its query does not. Read it in the query, or remove it from 'join'", query.Written);
    }

    private static bool IsInWhere(JsonObject node) => node.Ancestors().Any(own => (own.Parent as JsonObject)?["where_clause"] == own);

    private static string NameOf(JsonObject node) => node.Texts("column_names") is [var only] ? only : node.Text("function_name");

    private SqlException Error(string message, JsonObject node) => new(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(node, sql));
}
