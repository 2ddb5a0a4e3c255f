using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Writes DISTINCT as groups, and DISTINCT ON as a window, where so many rows may be left that one task should not merge all: those can be dealt out.</summary>
internal static class DistinctRows
{
    /// <summary>The same SELECT without DISTINCT; null where it has none, or is better as it is.</summary>
    public static async Task<JsonObject?> RewriteAsync(SplitContext context, JsonObject select, CancellationToken cancellationToken)
    {
        if (context.Sizes is not { FitOneTask: false } sizes || !select.Objects("modifiers").Any(IsDistinct) || RowWise.Aggregates(select) || RowWise.Windows(select)
            || RowWise.OwnExpressions(select).Any(e => e.IsExpression("SUBQUERY") || e.Text("function_name") is "unnest" or "unlist"))
            return null;
        var copy = select.Copy();
        if (!(await ColumnScope.OfAsync(context, copy, null, cancellationToken)).ExpandStars(copy))
            return null;
        var (items, distinct) = (copy.Objects("select_list").ToList(), copy.Objects("modifiers").First(IsDistinct));
        var targets = distinct.Objects("distinct_on_targets").Select(Meant).ToList();
        copy["modifiers"]!.AsArray().Remove(distinct);
        // With LIMIT, each task keeps its first distinct rows only.
        if (!(targets.Count > 0 ? targets : items).Exists(e => e.Texts("column_names") is [.., var name] && sizes.HaveManyGroups(name))
            || (targets.Count == 0 && copy.Objects("modifiers").Any(m => m.Type() != "ORDER_MODIFIER")))
            return null;

        if (targets.Count == 0)
        {
            copy["group_expressions"] = new JsonArray([.. items.Select((_, i) => TreeBuilder.Integer(i + 1))]);
            copy["group_sets"] = new JsonArray(new JsonArray([.. items.Select((_, i) => (JsonNode)i)]));
        }
        else
        {
            var isFirst = (await context.ParseExpressionsAsync(["row_number() OVER () = 1"], cancellationToken))[0];
            isFirst["left"]!["partitions"] = new JsonArray([.. targets]);
            isFirst["left"]!["orders"] = new JsonArray([.. copy.Objects("modifiers").SelectMany(m => m.Objects("orders")).Select(order =>
                order.Replace(n => n == order["expression"] ? Meant(n) : null))]);
            copy["qualify"] = isFirst;
        }

        return await context.TryDescribeAsync(copy, cancellationToken) is { } result && (await context.TryDescribeAsync(select, cancellationToken))?.SequenceEqual(result) == true ? copy : null;

        // Here, other than in a window, a number or a name means an item first.
        JsonObject Meant(JsonObject expression) => (expression.WholeNumber() is { } position and >= 1 ? items.ElementAtOrDefault((int)position - 1) ?? expression
            : expression.Texts("column_names") is [var name] ? items.FindLast(i => string.Equals(i.Text("alias"), name, StringComparison.OrdinalIgnoreCase)) ?? expression
            : expression).Copy().WithAlias("");
    }

    /// <summary>Whether a node is the DISTINCT of a SELECT.</summary>
    public static bool IsDistinct(JsonObject node) => node.Type() == "DISTINCT_MODIFIER";
}
