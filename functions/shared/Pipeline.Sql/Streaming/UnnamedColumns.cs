using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Tells whether a stream's query could notice a column that it does not name.</summary>
internal static class UnnamedColumns
{
    /// <summary>Whether it has a star, a whole row, or anything else that takes columns without their names. In doubt, it has.</summary>
    public static async Task<bool> AreReadAsync(string sql, CancellationToken ct)
    {
        using var binder = new QueryBinder([]);
        try
        {
            var nodes = (await binder.Parser.ParseGeneratedAsync(FlinkSyntax.Translate(sql, []), ct)).Everything().ToList();
            var tables = nodes.Where(node => node.Type() == "BASE_TABLE")
                .SelectMany(table => (string[])[table.Text("table_name"), table.Text("alias")]);
            var rows = tables.ToHashSet(StringComparer.OrdinalIgnoreCase);
            return nodes.Exists(node =>
                TakesAll(node) || (node.IsExpression("COLUMN_REF") && rows.Contains(node.Texts("column_names")[^1])));
        }
        catch (SqlException)
        {
            return true;
        }
    }

    private static bool TakesAll(JsonObject node) =>
        node.IsExpression("STAR") || node.IsExpression("POSITIONAL_REFERENCE") || node.Type() == "PIVOT"
        || node.Text("ref_type") == "NATURAL" || node["column_name_alias"] is JsonArray { Count: > 0 };
}
