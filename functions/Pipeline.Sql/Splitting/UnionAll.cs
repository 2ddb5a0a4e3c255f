using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The sides of a UNION ALL at the top of a query. Each can run in tasks of its own, over a large table of its own.</summary>
internal static class UnionAll
{
    /// <summary>The sides in their order; the query itself where it is none.</summary>
    public static IReadOnlyList<JsonObject> SidesOf(JsonObject query) =>
        query.Type() == "SET_OPERATION_NODE" && query.Text("setop_type") == "UNION" && query.Flag("setop_all") && !query.Objects("modifiers").Any()
            ? [.. query.Objects("children").SelectMany(SidesOf)] : [query];

    /// <summary>Gives a side the types of the whole result, in place.</summary>
    public static async Task ConvertAsync(SplitContext context, JsonObject side, IReadOnlyList<ColumnSchema> result, CancellationToken cancellationToken)
    {
        if (await context.TryDescribeAsync(side, cancellationToken) is not { } columns || columns.Select(c => c.Type).SequenceEqual(result.Select(c => c.Type)))
            return;
        var names = string.Join(", ", result.Select((_, i) => SplitNames.Column(i)));
        var casts = result.Select((c, i) => $"CAST({SplitNames.Column(i)} AS {c.Type}) AS {SqlText.Name(c.Name)}");
        var converted = await context.ParseAsync($"SELECT {string.Join(", ", casts)} FROM (SELECT 1) AS {SplitNames.Prefix}side({names})", cancellationToken);
        converted["from_table"]!["subquery"]!["node"] = side.Copy();
        side.Become(converted);
    }
}
