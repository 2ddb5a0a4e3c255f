using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>DuckDB prints 1e3 as 1000.0, which is a DECIMAL. As a cast, such a literal keeps its type in generated SQL.</summary>
internal static class DoubleLiterals
{
    /// <summary>Turns the literals of a query into casts, in place.</summary>
    /// <param name="compiler">Parses and prints expressions.</param>
    /// <param name="query">The query.</param>
    /// <param name="selects">The SELECTs whose columns keep the names that DuckDB derives from their expressions.</param>
    public static void ToCasts(ExpressionCompiler compiler, JsonObject query, IEnumerable<JsonObject> selects)
    {
        var literals = query.Everything().Where(IsDouble).ToList();
        if (literals.Count == 0) return;
        var unnamed = selects.SelectMany(select => select.Objects("select_list")).Where(item => item.Text("alias") == "");
        foreach (var item in unnamed.Where(item => item.Everything().Any(IsDouble)).ToList())
        {
            if (!item.Everything().Any(node => node.IsExpression("STAR"))) item["alias"] = compiler.Print(item);
        }

        foreach (var literal in literals)
            literal.Become(compiler.Parse([$"CAST('{literal["value"]!["value"]}' AS DOUBLE)"])[0].WithAlias(literal.Text("alias")));
    }

    /// <summary>The string in such a cast; null for any other expression.</summary>
    public static string? TextOf(JsonObject node)
    {
        // The parser leaves the type unbound, with its name nested in it.
        var isToDouble = node["cast_type"]?.ToJsonString().Contains("\"DOUBLE\"", StringComparison.OrdinalIgnoreCase) == true;
        return isToDouble ? node.Object("child").ConstantText() : null;
    }

    private static bool IsDouble(JsonObject node) =>
        node.IsExpression("CONSTANT") && node.Object("value")?.Object("type")?.Text("id") == "DOUBLE";
}
