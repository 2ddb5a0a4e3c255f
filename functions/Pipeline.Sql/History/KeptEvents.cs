using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The events before the horizon that are remembered however old they are: the first or last few of each group.</summary>
internal static class KeptEvents
{
    private const string Row = SplitNames.Prefix + "row";

    /// <summary>A query for their row ids, whose parameter 1 is the horizon; null where there are none.</summary>
    /// <param name="parser">Makes trees.</param>
    /// <param name="events">The events.</param>
    /// <param name="among">A SELECT of them. Only those count that its FROM and WHERE let pass: the last of the others would push them out.</param>
    /// <param name="groups">The expressions by which groups are told apart.</param>
    /// <param name="needs">What is needed of each group.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static async Task<string?> SqlAsync(
        SqlParser parser, EventRelation events, JsonObject among, IReadOnlyList<string> groups, IEnumerable<LookBack> needs, CancellationToken cancellationToken)
    {
        var time = events.Column(events.Events.TimeColumn);
        var orders = new Dictionary<string, long>();
        foreach (var need in needs.Where(n => n.Rows > 0))
        {
            var values = await parser.PrintExpressionsAsync(need.WithValue is { } value ? [value] : [], cancellationToken);
            var (keys, direction) = (groups.Concat(values.Select(v => $"({v}) IS NULL")).ToList(), need.AreFirst ? "ASC" : "DESC");
            var order = $"{(keys.Count > 0 ? $"PARTITION BY {string.Join(", ", keys)} " : "")}ORDER BY {time} {direction}, {events.Column("sequence_number")} {direction}";
            orders[order] = Math.Max(orders.GetValueOrDefault(order), need.Rows);
        }

        if (orders.Count == 0) return null;
        var select = await parser.ParseAsync($"SELECT {SqlText.Name(events.Alias)}.rowid AS {Row} WHERE {time} < {HistoryPlan.Time(1)}", cancellationToken);
        select["from_table"] = among.Object("from_table")!.Copy();
        select.Object("from_table")!.Everything().First(n => n.Type() == "BASE_TABLE" && n.Text("alias") == events.Alias)["table_name"] = HistoryPlan.TableName(events.Table);
        select["cte_map"] = among["cte_map"]!.DeepClone();
        select["where_clause"] = TreeBuilder.All([select.Object("where_clause")!, .. HistoryPlanner.All(among.Object("where_clause"))]);
        // Conditions and groups may use the names of items.
        foreach (var item in among.Objects("select_list").Where(i => i.Text("alias").Length > 0)) select["select_list"]!.AsArray().Add(item.Copy());
        var isKept = string.Join(" OR ", orders.Select(o => $"row_number() OVER ({o.Key}) <= {SqlText.Number(o.Value)}"));
        return $"SELECT {Row} FROM ({await parser.PrintAsync(select, cancellationToken)} QUALIFY {isKept})";
    }
}
