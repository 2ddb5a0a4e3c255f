using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Finds types in a query's syntax tree that DuckDB cannot handle safely, before it binds them.</summary>
internal static class NestedTypes
{
    private static readonly HashSet<string> s_constructors = new(
        ["list_value", "list_pack", "array_value", "struct_pack", "row", "union_value", "list", "array_agg"],
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Why a query is rejected; null if it is not.</summary>
    public static string? WhyNot(JsonObject query) =>
        query.Everything().Any(node => TypeName(node) == "VARIANT")
            ? $"The type VARIANT is not allowed: {ForbiddenFunctions.Variant}"
        : Depth(query, new(StringComparer.OrdinalIgnoreCase)) > Nesting.MaxDepth
            ? $"The query builds values that are {Nesting.TooDeep}. Use flatter lists and structs"
        : null;

    private static string TypeName(JsonObject node) =>
        node.IsExpression("TYPE") ? node.Text("type_name").ToUpperInvariant() : node.Text("id");

    // An estimate: it assumes that the deepest expression of a SELECT wraps the deepest column of its FROM clause.
    private static int Depth(JsonObject node, Dictionary<string, int> ctes)
    {
        foreach (var cte in node.Object("cte_map")?.Objects("map") ?? []) ctes[cte.Text("key")] = Depth(cte.Object("value")!, ctes);
        var (source, deepest) = (node.Type() == "BASE_TABLE" ? ctes.GetValueOrDefault(node.Text("table_name")) : 0, 0);
        foreach (var (property, value) in node)
        {
            if (property == "cte_map") continue;
            foreach (var child in Tree.ObjectsIn(value))
            {
                if (property == "from_table") source = Depth(child, ctes);
                else deepest = Math.Max(deepest, Depth(child, ctes));
            }
        }

        var isLevel = s_constructors.Contains(node.Text("function_name")) || node.Type() == "ARRAY_CONSTRUCTOR"
            || TypeName(node) is "LIST" or "ARRAY" or "MAP" or "STRUCT" or "UNION";
        return source + deepest + (isLevel ? 1 : 0);
    }
}
