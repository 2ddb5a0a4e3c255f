using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The events before the horizon that are remembered however old they are: the first or last few of each group.</summary>
/// <param name="Sql">A query for their row ids. Parameter 1 is the horizon.</param>
/// <param name="Counts">How many they are, by a text that says of which events, in which groups, and from which end.</param>
internal sealed record KeptEvents(string Sql, IReadOnlyDictionary<string, long> Counts)
{
    private const string Row = SplitNames.Prefix + "row";

    /// <summary>Whether those that are kept for another query are enough.</summary>
    public bool AreAmong(KeptEvents? others) => Counts.All(own => others?.Counts.GetValueOrDefault(own.Key) >= own.Value);

    /// <summary>Writes which they are; null for none.</summary>
    /// <param name="parser">Makes trees.</param>
    /// <param name="events">The events.</param>
    /// <param name="among">A SELECT of them. Only those count that its FROM and WHERE let pass: the last of the others would push them out.</param>
    /// <param name="groups">The expressions by which groups are told apart.</param>
    /// <param name="needs">What is needed of each group.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static async Task<KeptEvents?> OfAsync(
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
        var source = await parser.PrintAsync(select, cancellationToken);

        // Conditions and groups may use the names of items.
        foreach (var item in among.Objects("select_list").Where(i => i.Text("alias").Length > 0)) select["select_list"]!.AsArray().Add(item.Copy());
        var isKept = string.Join(" OR ", orders.Select(o => $"row_number() OVER ({o.Key}) <= {SqlText.Number(o.Value)}"));
        return new KeptEvents($"SELECT {Row} FROM ({await parser.PrintAsync(select, cancellationToken)} QUALIFY {isKept})", orders.ToDictionary(o => $"{source} {o.Key}", o => o.Value));
    }
}
