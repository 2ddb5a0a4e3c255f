using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The parts of ORDER BY as text.</summary>
internal static class Ordering
{
    // DuckDB normalises their values before it compares them, and not when it makes a sort key of them.
    private static readonly HashSet<string> WithoutPlace = ["INTERVAL", "TIME WITH TIME ZONE"];

    /// <summary>Direction and place of nulls, with a space in front; nothing for DuckDB's defaults.</summary>
    public static string Direction(JsonObject order) =>
        order.Type() switch { "DESCENDING" => " DESC", "ASCENDING" => " ASC", _ => "" }
        + order.Text("null_order") switch { "ORDER_DEFAULT" or "" => "", var nulls => $" {nulls}" };

    /// <summary>An expression without its collation, and the function that gives its values the order that the collation does: a collation does not go
    /// from step to step with the values.</summary>
    public static (JsonObject Expression, Func<string, string> Collate) WithoutCollation(JsonObject expression)
    {
        if (!expression.IsExpression("COLLATE"))
            return (expression, value => value);
        var functions = expression.Text("collation").ToLowerInvariant().Split('.').OrderBy(IsOfLanguage).ToList();
        return (WithoutCollation(expression.Object("child")!).Expression, value => functions.Aggregate(value, (inner, collation) => collation switch
        {
            "nocase" => $"lower({inner})",
            "noaccent" => $"strip_accents({inner})",
            "nfc" => $"nfc_normalize({inner})",
            "binary" or "c" or "posix" => inner,
            _ => $"icu_sort_key({inner}, {SqlText.Literal(collation)})",
        }));
    }

    /// <summary>Whether an expression is a collation that its value would need in another step, too: it is neither compared by nor ordered by at once.</summary>
    public static bool IsNeededLater(JsonObject expression)
    {
        if (!expression.IsExpression("COLLATE") || expression.Parent is JsonObject order && order.ContainsKey("null_order") && order.Parent?.Parent is JsonObject by && (by.IsExpression("WINDOW") || by.Parent is JsonArray))
            return false;
        for (JsonNode node = expression; node.Parent is { } parent; node = parent)
        {
            if (node is JsonObject compared && compared.Type().StartsWith("COMPARE_", StringComparison.Ordinal))
                return false;
            if (parent is JsonObject query && query.IsQuery())
                return node.GetPropertyName() != "where_clause";
        }

        return true;
    }

    /// <summary>The place of a row in an order: bytes that compare as ORDER BY does.</summary>
    /// <param name="orders">The items of ORDER BY, each with its direction and its place of nulls.</param>
    public static string Place(IEnumerable<(string Value, string Direction)> orders)
    {
        // The text at the end keeps short keys from becoming numbers.
        var keys = orders.Select(o => $"{o.Value}, '{o.Direction}'");
        return $"create_sort_key({string.Join(", ", keys)}, '', 'ASC NULLS LAST')";
    }

    /// <summary>Whether values of a type have such a place.</summary>
    public static bool HasPlace(string type) => HasPlace(DuckDbType.Parse(type));

    private static bool HasPlace(DuckDbType type) => !WithoutPlace.Contains(type.Name) && type.Children.All(c => HasPlace(c.Type));

    private static bool IsOfLanguage(string collation) => collation is not ("nocase" or "noaccent" or "nfc");
}
