using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Resolves the items of GROUP BY to columns of the stream, by which events can be hash-partitioned.</summary>
internal sealed class GroupingColumns(TableSchema stream, IReadOnlyList<TableSchema> references)
{
    /// <summary>What the query groups by beside the window: plain columns of the stream by their names.</summary>
    public IEnumerable<string> Names(JsonObject query, IReadOnlyList<string> texts)
    {
        var joined = references.Where(r =>
            query.Object("from_table")!.Everything().Any(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), r.Name))).ToList();
        foreach (var (group, text) in query.Objects("group_expressions").Select(g => Target(query, g)).Zip(texts)
            .Where(p => !WindowMarkers.In(p.First)))
        {
            var name = group.IsExpression("COLUMN_REF") ? group.Texts("column_names")[^1] : "";
            var column = stream.Columns.FirstOrDefault(c => Same(c.Name, name));
            var isOwn = column is not null && !Renames(query, name) && !joined.Any(r => r.Columns.Any(c => Same(c.Name, name)));

            // Parentheses keep what only looks like a column of the stream apart from it.
            yield return isOwn ? column!.Name : stream.Columns.Any(c => Same(c.Name, text)) ? $"({text})" : text;
        }
    }

    /// <summary>A number in GROUP BY stands for a select item; so does an alias that is no column.</summary>
    public JsonObject Target(JsonObject query, JsonObject group)
    {
        var items = query.Objects("select_list").ToList();
        if (group.WholeNumber() is { } position && position >= 1 && position <= items.Count)
        {
            return items[(int)position - 1];
        }

        return group.IsExpression("COLUMN_REF") && group.Texts("column_names") is [var name] && !stream.Columns.Any(c => Same(c.Name, name))
            ? items.Find(i => Same(i.Text("alias"), name)) ?? group
            : group;
    }

    /// <summary>True if a subquery in FROM gives that name to something else.</summary>
    private static bool Renames(JsonObject query, string name) => query.Object("from_table")!.Everything().Any(n =>
        Same(n.Text("alias"), name) && !(n.IsExpression("COLUMN_REF") && Same(n.Texts("column_names")[^1], name)));

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
