using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Whether a partition may be split once more: some tasks then read a part each of one of its tables, and all of them the rest.</summary>
internal static class SlicedReads
{
    /// <summary>Why a SELECT needs all rows of a table's partition in one task; null if it gives the matching part of its rows for any part of them.</summary>
    /// <param name="select">The SELECT, whose tables are dealt out.</param>
    /// <param name="table">The reference of one of them.</param>
    public static string? WhyNot(JsonObject select, JsonObject table) =>
        !RowWise.Aggregates(select) && RowWise.Windows(select) ? "a window function needs the whole partition"
            : InFrom(select.Object("from_table")!, table);

    private static string? InFrom(JsonObject from, JsonObject table)
    {
        switch (from.Type())
        {
            case "BASE_TABLE" when from == table:
                return null;
            case "SUBQUERY":
                var query = from["subquery"]!["node"]!.AsObject();
                return !query.Everything().Contains(table) ? LookedUp
                    : RowWise.WhyNot(query) is { } reason ? $"{reason} needs the whole partition"
                    : InFrom(query.Object("from_table")!, table);
            case "JOIN":
                var isLeft = from.Object("left")!.Everything().Contains(table);
                if (!isLeft && !from.Object("right")!.Everything().Contains(table))
                    return LookedUp;
                var type = from.Text("join_type");
                // The rows of the other side would come once for each part.
                return type is not "INNER" && type != (isLeft ? "LEFT" : "RIGHT") && !(isLeft && type is "SEMI" or "ANTI")
                    ? $"a {type} JOIN needs the whole partition"
                    : InFrom(from.Object(isLeft ? "left" : "right")!, table);
            default:
                return LookedUp;
        }
    }

    private const string LookedUp = "a subquery needs the whole partition";
}
