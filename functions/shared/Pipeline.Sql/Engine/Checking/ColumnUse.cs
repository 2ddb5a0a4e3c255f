using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Finds the columns of a table without which a query would still mean the same.</summary>
internal static class ColumnUse
{
    // Each probe binds the whole query. Columns that are not settled by then are read.
    private const int MaxProbes = 24;

    /// <summary>The columns that must be read, in the table's order.</summary>
    /// <remarks>
    /// A column is read if its name occurs anywhere in the query. Of one with a star, those are read, too, without which its result changes or no
    /// longer binds: DuckDB settles that. Where a column could matter without either sign, all are read.
    /// </remarks>
    public static async Task<IReadOnlyList<string>> NeededAsync(
        QueryBinder binder, JsonObject query, string sql, IReadOnlyList<ColumnSchema> result, TableSchema table, CancellationToken cancellationToken)
    {
        var all = table.Columns.Select(c => c.Name).ToList();
        var everything = query.Everything().ToList();
        var sources = SourceNames(table, everything);
        // A reference to a whole row of another table has no column of this one.
        var relations = everything.Where(n => !n.IsExpression() && (n.Type() != "BASE_TABLE" || sources.Contains(n.Text("table_name"))))
            .SelectMany(n => new[] { n.Text("alias"), n.Text("table_name") })
            .Where(n => n.Length > 0).ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (everything.Exists(n => MayUseUnnamedColumns(n, relations))
            || (everything.Exists(IsStar) && everything.Exists(n => ComparesWholeRows(n) || MayShiftColumns(n, table, everything))))
        {
            return all;
        }

        var named = everything.SelectMany(Names).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var candidates = all.Where(c => !named.Contains(c)).ToList();
        if (candidates.Count == 0 || !everything.Exists(IsStar) || await SameWithoutAsync(candidates))
        {
            return Except(candidates);
        }

        // Halve until the columns that matter are alone: few queries need more than the first try.
        // A result with room for all candidates has them by its star, so there is nothing to find.
        var droppable = new List<string>();
        var probes = result.Count >= candidates.Count ? 0 : MaxProbes;
        await DropAsync(candidates);
        return Except(droppable);

        async Task DropAsync(List<string> some)
        {
            if (some.Count == 0 || probes-- <= 0)
            {
                return;
            }

            if (await SameWithoutAsync([.. droppable, .. some]))
            {
                droppable.AddRange(some);
            }
            else if (some.Count > 1)
            {
                await DropAsync(some[..(some.Count / 2)]);
                await DropAsync(some[(some.Count / 2)..]);
            }
        }

        // A table cannot have no columns. One placeholder would pass for the only column where a position counts, as in
        // IN (SELECT * …), so the query must also bind with two.
        async Task<bool> SameWithoutAsync(List<string> columns) => columns.Count < all.Count
            ? await SameWithAsync([.. table.Columns.ExceptBy(columns, column => column.Name)])
            : await SameWithAsync([Placeholder(0)]) && await SameWithAsync([Placeholder(0), Placeholder(1)]);

        async Task<bool> SameWithAsync(IReadOnlyList<ColumnSchema> columns) =>
            await binder.DescribeWithAsync(sql, table, columns, cancellationToken) is { } other && other.SequenceEqual(result);

        IReadOnlyList<string> Except(List<string> dropped) => [.. all.Except(dropped, StringComparer.Ordinal)];
    }

    /// <summary>Whether finding the columns may take further bindings of the query.</summary>
    public static bool HasStar(JsonObject query) => query.Everything().Any(IsStar);

    private static ColumnSchema Placeholder(int number) => new($"{SplitNames.None}{SqlText.Number(number)}", "INTEGER");

    // UNION ALL pairs columns by position. If stars put a table's columns at different positions of several sides, the query still binds
    // without one of them, but pairs the others differently.
    private static bool MayShiftColumns(JsonObject node, TableSchema table, List<JsonObject> query)
    {
        if (node.Type() != "SET_OPERATION_NODE") return false;
        var names = SourceNames(table, query);
        var sides = node.Objects("children").Where(side => side.Everything().Any(IsStar)
            && side.Everything().Any(n => n.Type() == "BASE_TABLE" && names.Contains(n.Text("table_name")))).ToList();
        return sides.Count > 1 && !sides.TrueForAll(side => SelectsOnlyStarOf(side, sides[0].Object("from_table")?.Text("table_name")));
    }

    // The names in a FROM clause that may have a table's columns: its own, and those of all CTEs.
    private static HashSet<string> SourceNames(TableSchema table, List<JsonObject> query) =>
        query.SelectMany(n => n.Object("cte_map")?.Objects("map") ?? []).Select(cte => cte.Text("key")).Append(table.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);

    private static bool SelectsOnlyStarOf(JsonObject select, string? table) =>
        select.Object("from_table") is { } from && from.Type() == "BASE_TABLE" && from.Text("table_name") == table
        && select.Objects("select_list").ToList() is [var star] && star.IsExpression("STAR")
        && !star.Below().Any() && star.Texts("exclude_list").Count == 0;

    private static IEnumerable<string> Names(JsonObject node) =>
        node.Texts("column_names").Concat(node.Texts("using_columns")).Concat(Strings(node["exclude_list"])).Concat(Strings(node["qualified_exclude_list"])).Concat(Strings(node["rename_list"]));

    private static IEnumerable<string> Strings(JsonNode? node)
    {
        SqlNesting.EnsureStack();
        return node switch
        {
            JsonValue value when value.TryGetValue<string>(out var text) => [text],
            JsonArray list => list.SelectMany(Strings),
            JsonObject one => one.SelectMany(p => Strings(p.Value)),
            _ => [],
        };
    }

    private static bool MayUseUnnamedColumns(JsonObject node, HashSet<string> relations) =>
        node.Text("ref_type") is "NATURAL" or "POSITIONAL"
        || node.Type() is "PIVOT" or "SHOW_REF"
        || node.IsExpression("POSITIONAL_REFERENCE")
        || (node.Type() == "BASE_TABLE" && node.Texts("column_name_alias").Count > 0)
        || (node.IsExpression("STAR") && (node.Flag("columns") && !IsOrderAll(node) || IsWithinExpression(node)))
        || (node.IsExpression("COLUMN_REF") && node.Texts("column_names") is [var only] && relations.Contains(only));

    // Of a subquery, a star gives what that names, or has by a star of its own.
    private static bool IsStar(JsonObject node) => node.IsExpression("STAR") && !IsOrderAll(node) && (SelectOf(node)?.Object("from_table") is not { } from || ReadsTables(from));

    // Names that are given to a subquery's columns by their places mean the same as long as the subquery names what stands there.
    private static bool ListsColumns(JsonObject from) =>
        from.Object("subquery")?.Object("node") is { } select && select.Type() == "SELECT_NODE" && !select.Objects("select_list").Any(i => i.IsExpression("STAR"));

    private static bool ReadsTables(JsonObject from) => from.Type() switch
    {
        "JOIN" => ReadsTables(from.Object("left")!) || ReadsTables(from.Object("right")!),
        "SUBQUERY" => false,
        _ => true,
    };

    private static JsonObject? SelectOf(JsonObject node)
    {
        for (var parent = node.Parent; parent is not null; parent = parent.Parent)
        {
            if (parent is JsonObject select && select.Type() == "SELECT_NODE")
            {
                return select;
            }
        }

        return null;
    }

    /// <summary>ORDER BY ALL is written as a star.</summary>
    private static bool IsOrderAll(JsonObject node) => node.IsExpression("STAR") && node.Parent is JsonObject parent && parent.ContainsKey("null_order");

    private static bool IsWithinExpression(JsonObject node) => (node.Parent is JsonArray list ? list.Parent : node.Parent) is JsonObject parent && parent.IsExpression();

    /// <summary>Where columns count by their number, or rows as a whole.</summary>
    private static bool ComparesWholeRows(JsonObject node) =>
        node.Type() == "DISTINCT_MODIFIER"
        || (node.Type() == "SET_OPERATION_NODE" && !(node.Text("setop_type") == "UNION" && node.Flag("setop_all") && !node.Objects("modifiers").Any()))
        || (node.Type() == "SELECT_NODE" && node.Objects("select_list").Any(IsStar) && (node.Objects("modifiers").Any() || node.Objects("group_expressions").Any()))
        || node.Type() == "RECURSIVE_CTE_NODE"
        || IsOrderAll(node)
        || node.Text("aggregate_handling") == "FORCE_AGGREGATES"
        || (node.Texts("column_name_alias").Count > 0 && !ListsColumns(node))
        || node.Texts("aliases").Count > 0;
}
