using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Replaces expressions of a query, and keeps the names that its columns have after their texts.</summary>
internal sealed class TreeEditor(SqlParser parser, string sql, JsonObject query)
{
    private bool _isChanged;

    public string Sql => sql;

    public JsonObject Query => query;

    public string Print(JsonObject expression) => parser.PrintExpression(expression.Copy().WithAlias(""));

    public void Replace(JsonObject expression, string replacement) =>
        Replace(expression, parser.ParseGenerated($"SELECT {replacement}").Objects("select_list").Single().WithoutLocations());

    public void Replace(JsonObject expression, JsonObject replacement)
    {
        foreach (var item in expression.Ancestors().Prepend(expression).Where(IsUnnamedResult).ToList())
            item["alias"] = item.IsExpression("COLUMN_REF") ? item.Texts("column_names")[^1] : Print(item);
        expression.Become(replacement.WithAlias(expression.Text("alias")));
        _isChanged = true;
    }

    /// <summary>The name by which a query refers to a table in its FROM.</summary>
    public static string AliasOf(JsonObject table) => table.Text("alias") is { Length: > 0 } alias ? alias : table.Text("table_name");

    /// <summary>Makes a reference read another table, under the name that it has.</summary>
    public void Redirect(JsonObject table, string name)
    {
        (table["alias"], table["table_name"]) = (AliasOf(table), name);
        _isChanged = true;
    }

    /// <summary>The query; its own text if nothing was replaced.</summary>
    public async Task<string> ToSqlAsync(CancellationToken ct) => _isChanged ? await parser.PrintAsync(query, ct) : sql;

    private static bool IsUnnamedResult(JsonObject node) => node.Parent is JsonArray { Parent: JsonObject select } list
        && ReferenceEquals(select["select_list"], list) && node.Text("alias") is ""
            && !node.Everything().Any(part => part.IsExpression("STAR"));
}
