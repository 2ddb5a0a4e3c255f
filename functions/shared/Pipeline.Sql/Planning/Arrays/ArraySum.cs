using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>An aggregate over a table of arrays whose result may change if rows repeat.</summary>
/// <param name="Columns">The columns in its arguments.</param>
/// <param name="Filters">The columns in the conditions that choose its rows.</param>
/// <param name="Keys">The columns that have one value in all rows of one of its results.</param>
internal sealed record ArraySum(IReadOnlyList<string> Columns, IReadOnlyList<string> Filters, IReadOnlyList<string> Keys)
{
    /// <param name="call">The aggregate.</param>
    /// <param name="columns">The columns in its arguments.</param>
    /// <param name="reader">The SELECT that has the table in its FROM.</param>
    /// <param name="isOriginal">Whether a reference to a column has the values of the table's column of that name.</param>
    public static ArraySum Of(JsonObject call, List<JsonObject> columns, JsonObject reader, Func<JsonObject, bool> isOriginal)
    {
        var select = SelectOf(call) ?? reader;
        JsonObject?[] clauses =
            [reader.Object("where_clause"), select.Object("where_clause"), call.Object("filter"), call.Object("filter_expr")];
        var conditions = clauses.OfType<JsonObject>().ToList();
        var filters = conditions.SelectMany(condition => condition.Everything().Where(node => SelectOf(node) == SelectOf(condition)));
        var keys = (call.IsExpression("WINDOW") ? call.Objects("partitions") : GroupKeys(select)).Concat(conditions.SelectMany(Pinned));
        return new ArraySum(columns.ConvertAll(NameOf), Names(filters), Names(keys));

        List<string> Names(IEnumerable<JsonObject> nodes) => [.. nodes.Where(IsColumn).Where(isOriginal).Select(NameOf)];
    }

    private static JsonObject? SelectOf(JsonObject node) => node.Ancestors().FirstOrDefault(above => above.Type() == "SELECT_NODE");

    private static bool IsColumn(JsonObject node) => node.IsExpression("COLUMN_REF");

    private static string NameOf(JsonObject column) => column.Texts("column_names")[^1];

    // With several grouping sets, some results span a key.
    private static IEnumerable<JsonObject> GroupKeys(JsonObject select)
    {
        var items = select.Objects("select_list").ToList();
        if (select.Text("aggregate_handling") == "FORCE_AGGREGATES") return items;
        if (select["group_sets"] is JsonArray { Count: > 1 }) return [];
        return select.Objects("group_expressions").SelectMany(key => items
            .Where((item, i) => key.WholeNumber() == i + 1 || (IsColumn(key) && SqlNames.Same(item.Text("alias"), NameOf(key))))
            .Append(key));
    }

    // What a condition equates with a constant.
    private static IEnumerable<JsonObject> Pinned(JsonObject condition)
    {
        if (condition.Type() == "CONJUNCTION_AND") return condition.Objects("children").SelectMany(Pinned);
        if (condition.Type() != "COMPARE_EQUAL") return [];
        var (left, right) = (condition.Object("left")!, condition.Object("right")!);
        if (!right.Everything().Any(IsColumn)) return [left];
        return left.Everything().Any(IsColumn) ? [] : [right];
    }
}
