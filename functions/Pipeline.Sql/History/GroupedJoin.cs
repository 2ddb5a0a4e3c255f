using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Takes a query apart that groups joined events: a join that gives one row for each pair, and a query that groups such rows as if they were events.
/// </summary>
/// <param name="Join">The join, with all columns that the other query needs.</param>
/// <param name="Groups">The query over its rows, whose table is called like the stream's.</param>
/// <param name="Keys">The columns of the join's rows that are grouped by as they are.</param>
/// <param name="TimeColumn">The column by whose time they are grouped.</param>
internal sealed record GroupedJoin(JsonObject Join, JsonObject Groups, IReadOnlyList<string> Keys, string TimeColumn)
{
    /// <summary>Takes a query apart.</summary>
    /// <param name="query">A query that groups, and reads events in several places of its FROM.</param>
    /// <param name="relations">These places.</param>
    /// <param name="tables">All tables that it may read.</param>
    /// <param name="checks">Says faults.</param>
    /// <param name="parser">Makes trees.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public static async Task<GroupedJoin> SplitAsync(
        JsonObject query, IReadOnlyList<EventRelation> relations, IReadOnlyList<TableSchema> tables, StreamChecks checks, SqlParser parser, CancellationToken cancellationToken)
    {
        var columns = new Dictionary<string, JsonObject>(StringComparer.OrdinalIgnoreCase);
        var groups = query.Copy();
        foreach (var item in groups.Objects("select_list").Where(i => i.IsExpression("COLUMN_REF") && i.Text("alias").Length == 0 && !StreamChecks.IsWindowName(i)))
            item["alias"] = item.Texts("column_names")[^1];
        foreach (var property in new[] { "select_list", "group_expressions", "having", "qualify", "modifiers" })
        {
            foreach (var node in Tree.ObjectsIn(groups[property]).SelectMany(Tree.Everything).Where(n => n.IsExpression("COLUMN_REF")).ToList())
            {
                var names = node.Texts("column_names");
                // Others are names of items, or of the window.
                if (names.Count == 1 && !tables.Any(t => t.Columns.Any(c => string.Equals(c.Name, names[0], StringComparison.OrdinalIgnoreCase)))) continue;
                node["column_names"] = new JsonArray(NameOf(node, columns));
            }
        }

        var own = relations[0];
        var window = groups.Objects("group_expressions").FirstOrDefault(WindowReader.IsCall)?.Objects("children").FirstOrDefault();
        var time = window is null ? NameOf(TreeBuilder.Column(own.Alias, own.Events.TimeColumn), columns) : window.Texts("column_names") is [var given] ? given : "";
        if (!columns.TryGetValue(time, out var column) || !relations.Any(r => string.Equals(r.Find(column, relations)?.Name, r.Events.TimeColumn, StringComparison.OrdinalIgnoreCase)))
            throw checks.Fault(
                $"A window over a join must use the event time of one side, such as {own.Alias}.{own.Events.TimeColumn}", window ?? query);

        var join = await parser.ParseAsync("SELECT 1", cancellationToken);
        join["select_list"] = new JsonArray([.. columns.Select(c => c.Value.Copy().WithAlias(c.Key))]);
        (join["from_table"], join["where_clause"]) = (query["from_table"]!.DeepClone(), query["where_clause"]?.DeepClone());
        groups["from_table"] = (await parser.ParseAsync($"SELECT 1 FROM {own.Events.Schema.Name}", cancellationToken))["from_table"]!.DeepClone();
        groups["where_clause"] = null;
        return new GroupedJoin(join, groups, [.. groups.Objects("group_expressions").Where(g => g.IsExpression("COLUMN_REF")).Select(g => g.Texts("column_names")[^1])], time);
    }

    // Columns of several tables may have one name.
    private static string NameOf(JsonObject column, Dictionary<string, JsonObject> columns)
    {
        var names = column.Texts("column_names");
        var name = names[^1];
        while (columns.TryGetValue(name, out var known) && !known.Texts("column_names").SequenceEqual(names, StringComparer.OrdinalIgnoreCase)) name = $"{names[0]}_{name}";
        if (!columns.ContainsKey(name)) columns[name] = TreeBuilder.Column([.. names]);
        return name;
    }
}
