using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A stream's query whose SELECTs work on the rows of a subquery or CTE that has a state: one with windows, or one that looks at other events.</summary>
/// <param name="Whole">The query, with subqueries in place of its CTEs.</param>
/// <param name="Inner">The innermost SELECT with a state.</param>
/// <param name="Outer">The SELECTs around it, from the inside out.</param>
/// <param name="References">The reference tables that these read.</param>
internal sealed record NestedQuery(JsonObject Whole, JsonObject Inner, IReadOnlyList<JsonObject> Outer, IReadOnlyList<string> References)
{
    /// <summary>The name under which the outer SELECTs read the rows of the inner one.</summary>
    public const string Rows = SplitNames.Prefix + "inner";

    /// <summary>Takes a copy of a query apart; null if only its outermost SELECT has a state, or none.</summary>
    /// <param name="query">The query.</param>
    /// <param name="hasState">Whether a SELECT has one.</param>
    /// <param name="references">The reference tables.</param>
    /// <param name="checks">Says faults.</param>
    /// <exception cref="SqlException">The SELECTs around it would need all of its rows.</exception>
    public static NestedQuery? Find(JsonObject query, Func<JsonObject, bool> hasState, IReadOnlyList<TableSchema> references, StreamChecks checks)
    {
        if (!query.Everything().Skip(1).Any(IsInner)) return null;
        var whole = query.Copy();
        checks.CheckShape(whole, tables: int.MaxValue);
        if (CteInliner.Run(whole) is [var twice, ..])
            throw checks.Fault($"'{twice.OriginalName}' is read more than once. To compare rows within a window, use max(n) OVER (PARTITION BY window_start)", twice.Body);
        if (whole.Everything().LastOrDefault(IsInner) is not { } inner || inner == whole) return null;

        var own = inner.Everything().ToHashSet();
        var tables = whole.Everything().Where(n => n.Type() == "BASE_TABLE" && !own.Contains(n)).ToList();
        if (tables.Find(t => !references.Any(r => Same(r.Name, t.Text("table_name")))) is { } events)
            throw checks.Fault("Only one SELECT can read events; outer ones work on its rows. To join those rows with events, send them to a hub and join in another stream", events);
        return new NestedQuery(whole, inner, [.. Around(inner, checks)], [.. references.Select(r => r.Name).Where(r => tables.Exists(t => Same(r, t.Text("table_name"))))]);

        bool IsInner(JsonObject node) => node.Type() == "SELECT_NODE" && hasState(node);
    }

    /// <summary>The SELECTs around a subquery or table, from the inside out.</summary>
    /// <exception cref="SqlException">One of them reads it otherwise than row by row in FROM.</exception>
    public static IEnumerable<JsonObject> Around(JsonObject inner, StreamChecks checks)
    {
        for (JsonNode below = inner; below.Parent is { } parent; below = parent)
        {
            if (parent is not JsonObject node) continue;
            if (node.Type() == "SELECT_NODE" && node["from_table"] == below)
                yield return node;
            else if (node.IsExpression() || !(node.Type() is "" or "SUBQUERY" || IsRowWiseJoin(node, below)))
                throw checks.Fault("A stream is unbounded, so it must be read in FROM, either alone or on the left of a JOIN or LEFT JOIN with reference tables", inner);
        }
    }

    private static bool IsRowWiseJoin(JsonObject node, JsonNode rows) =>
        node.Type() == "JOIN" && node.Text("ref_type") != "POSITIONAL"
        && (node["left"] == rows ? node.Text("join_type") is "INNER" or "LEFT" or "SEMI" or "ANTI" : node.Text("join_type") == "INNER" && node.Text("ref_type") != "ASOF");

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
