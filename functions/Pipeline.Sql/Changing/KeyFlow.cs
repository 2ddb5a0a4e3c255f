using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Follows the columns that identify rows through the SELECTs of a query without CTEs. A name is null where it is lost.</summary>
internal static class KeyFlow
{
    /// <summary>The result columns that identify a row; null if only the whole row does.</summary>
    /// <param name="query">The query.</param>
    /// <param name="result">Its result.</param>
    /// <param name="keyOfTable">The key of a table in FROM; null where it has none.</param>
    public static IReadOnlyList<int>? ResultKey(
        JsonObject query, IReadOnlyList<ColumnSchema> result, Func<JsonObject, IReadOnlyList<string?>?> keyOfTable)
    {
        var items = query.Objects("select_list").ToList();
        var outputs = items.Count == result.Count && !items.Exists(IsStar) ? result.Select(c => c.Name).ToList() : null;
        var key = KeyOf(query, outputs)?.Select(name => result.Index().Where(c => Same(c.Item.Name, name)).ToList()).ToList();
        return key is null || key.Exists(found => found.Count != 1) ? null : [.. key.Select(found => found[0].Index).Distinct()];

        List<string?>? KeyOf(JsonObject select, List<string>? names)
        {
            if (select.Type() != "SELECT_NODE") return null;
            if (RowWise.Aggregates(select)) return GroupNames(select, names);
            var from = select.Object("from_table");
            while (from?.Type() == "JOIN") from = from.Object("left");
            if (from is null) return null;
            var below = from.Type() == "SUBQUERY" ? KeyOf(from.Object("subquery")!.Object("node")!, null) : keyOfTable(from);
            return below?.Select(name => Through(select, name)).ToList();
        }
    }

    /// <summary>For each grouping key of a SELECT, the result columns that hold it.</summary>
    public static List<List<int>> GroupColumns(JsonObject select, IReadOnlyList<ColumnSchema> result)
    {
        var items = select.Objects("select_list").ToList();
        var arePlain = items.Count == result.Count && !items.Exists(IsStar);
        return [.. Groups(select)
            .Select(group => Enumerable.Range(0, arePlain ? items.Count : 0).Where(i => IsLike(items[i], group)).ToList())];
    }

    /// <summary>
    /// The same as <see cref="Separating(IReadOnlyList{string?}, IEnumerable{JsonObject})"/> for the one table that a query reads.
    /// </summary>
    public static List<int> Separating(IReadOnlyList<string?> keys, JsonObject query, StreamChecks checks)
    {
        try
        {
            return Separating(keys, [.. NestedQuery.Around(query.Everything().Single(checks.Reads), checks)]);
        }
        catch (SqlException)
        {
            // It is read where all its rows are needed at once, as on the right of an outer join.
            return [];
        }
    }

    /// <summary>The names under which a SELECT returns its grouping keys.</summary>
    public static List<string?> GroupNames(JsonObject select, IReadOnlyList<string>? outputs = null)
    {
        var items = select.Objects("select_list").ToList();
        return [.. Groups(select).Select(group => items.FindIndex(item => IsLike(item, group)) is var at and >= 0
            ? outputs?[at] ?? NameOf(items[at])
            : null)];
    }

    /// <summary>
    /// Which keys of some rows the SELECTs around them never look across: rows that differ in one of these can be processed in different
    /// partitions. States that version 1.1 began stay partitioned by this rule.
    /// </summary>
    /// <param name="keys">The names of the keys.</param>
    /// <param name="outer">The SELECTs, from the inside out.</param>
    public static List<int> Separating(IReadOnlyList<string?> keys, IEnumerable<JsonObject> outer)
    {
        var left = keys.Index().ToList();
        foreach (var select in outer)
        {
            left.RemoveAll(key => !Separates(select, key.Item));
            left = left.ConvertAll(key => (key.Index, Through(select, key.Item)));
        }

        return left.ConvertAll(key => key.Index);
    }

    private static bool Separates(JsonObject select, string? name)
    {
        if (select.Objects("modifiers").Any(m => m.Type() != "ORDER_MODIFIER")) return false;
        if (RowWise.Aggregates(select) && (select["group_sets"] is JsonArray { Count: > 1 } || !Groups(select).Any(IsKey))) return false;
        return RowWise.OwnExpressions(select).Where(e => e.IsExpression("WINDOW")).All(over => over.Objects("partitions").Any(IsKey));

        bool IsKey(JsonObject expression) => IsColumn(select, expression, name);
    }

    private static string? Through(JsonObject select, string? name)
    {
        var items = select.Objects("select_list").ToList();
        var output = items.Find(item => IsColumn(select, item, name)) is { } named ? NameOf(named)
            : items.Exists(item => Passes(select, item, name)) ? name
            : null;
        return items.Exists(item => Same(NameOf(item), output) && !IsColumn(select, item, name)) ? null : output;
    }

    private static bool Passes(JsonObject select, JsonObject star, string? name) =>
        IsStar(star) && !star.Flag("columns") && !RenamesInput(select) && !star.Objects("replace_list").Any()
        && !star.Objects("rename_list").Any() && !star.Objects("qualified_exclude_list").Any()
        && select.Object("from_table")?.Type() != "JOIN" && !star.Texts("exclude_list").Any(excluded => Same(excluded, name));

    private static bool IsColumn(JsonObject select, JsonObject expression, string? name)
    {
        if (!expression.IsExpression("COLUMN_REF") || RenamesInput(select)) return false;
        var (parts, from) = (expression.Texts("column_names"), select.Object("from_table"));
        // In a join, another table may have a column of that name.
        return Same(parts[^1], name) && (parts.Count == 1 || (parts.Count == 2 && IsInput(from, parts[0])));
    }

    private static bool IsInput(JsonObject? from, string name) => from?.Type() == "JOIN"
        ? from.Text("join_type") is "INNER" or "LEFT" && from.Object("right")!.Type() == "BASE_TABLE" && IsInput(from.Object("left"), name)
        : from is not null && Same(from.Text("alias") is { Length: > 0 } alias ? alias : from.Text("table_name"), name);

    private static bool RenamesInput(JsonObject select) =>
        select.Object("from_table")?.Everything().Any(table => table.Texts("column_name_alias").Count > 0) == true;

    private static IEnumerable<JsonObject> Groups(JsonObject select)
    {
        var items = select.Objects("select_list").ToList();
        return select.Text("aggregate_handling") == "FORCE_AGGREGATES"
            ? items.Where(item => !item.Everything().Any(AggregateCall.Is))
            : select.Objects("group_expressions").Select(Target);

        // A column wins over an alias, so an alias counts only if the item does not read a column of its own name.
        JsonObject Target(JsonObject group) =>
            group.WholeNumber() is { } position and >= 1 ? items.ElementAtOrDefault((int)position - 1) ?? group
            : group.IsExpression("COLUMN_REF") && group.Texts("column_names") is [var name]
                ? items.Find(item => Same(item.Text("alias"), name) && !item.Everything().Any(n => IsLike(n, group))) ?? group
                : group;
    }

    private static bool IsLike(JsonObject a, JsonObject b) => JsonNode.DeepEquals(Bare(a), Bare(b));

    private static JsonObject Bare(JsonObject expression)
    {
        var bare = expression.Copy();
        foreach (var node in bare.Everything().ToList())
        {
            node.Remove("alias");
            node.Remove("query_location");
            if (node.IsExpression("COLUMN_REF")) node["column_names"] = string.Join('.', node.Texts("column_names")).ToUpperInvariant();
        }

        return bare;
    }

    private static string? NameOf(JsonObject item) =>
        item.Text("alias") is { Length: > 0 } alias ? alias : item.IsExpression("COLUMN_REF") ? item.Texts("column_names")[^1] : null;

    private static bool IsStar(JsonObject item) => item.IsExpression("STAR");

    private static bool Same(string? a, string? b) => a is not null && a.Equals(b, StringComparison.OrdinalIgnoreCase);
}
