using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Makes plain SQL of queries that group stored events by windows, with the result that a stream gives over the same events. Then all that plans, splits and
/// runs queries treats them like any other.
/// </summary>
internal sealed class StoredWindows(QueryBinder binder, string sql)
{
    private static readonly string[] s_ofGroups = ["select_list", "having", "qualify", "modifiers"];

    private readonly WindowReader _reader = new(binder, sql, stream: null, "time");

    /// <summary>Whether every OVER applies to each window, as in a stream with <see cref="StreamRules.HasEarlierSemantics"/>.</summary>
    public bool PartitionsAllCalls { get; init; }

    /// <summary>True for an unqualified <c>window_start</c> or <c>window_end</c>.</summary>
    public static bool IsWindowName(JsonObject node) =>
        node.Texts("column_names") is [var name] && (Same(name, "window_start") || Same(name, "window_end"));

    /// <summary>Whether a query has any window.</summary>
    public static bool In(JsonObject query) => query.Everything().Any(WindowReader.IsCall);

    /// <summary>Replaces the windows of a query, in place, and gives its text.</summary>
    /// <exception cref="SqlException">A window stands where it may not, or the query does not bind.</exception>
    public async Task<string> ReplaceAsync(JsonObject query, CancellationToken cancellationToken)
    {
        // From the inside out: windows may group what other windows give.
        foreach (var select in query.Everything().Where(n => n.Type() == "SELECT_NODE").Reverse().ToList())
        {
            // The reader leaves only the first of several windows in GROUP BY.
            var across = PartitionsAllCalls ? [] : new WindowedSelect(select).CallsAcrossWindows();
            if (await _reader.FindAsync(select, cancellationToken) is { } window)
            {
                await ReplaceAsync(select, window.Call, window.Node, window.Index, across, cancellationToken);
            }
        }

        try
        {
            return (await PrintedPositions.BindAsync(binder, query, sql, cancellationToken)).Sql;
        }
        catch (SqlException e) when (e.Reason.Contains("column \"window_", StringComparison.Ordinal))
        {
            throw new SqlException(e.Kind, "window_start and window_end cannot be used in WHERE, GROUP BY or aggregates: the events have no such columns. Filter on them in HAVING, and omit them from GROUP BY.", e.Position, e);
        }
    }

    /// <summary>Puts expressions where a SELECT names the start and the end of its own window.</summary>
    public async Task NameWindowAsync(JsonObject select, JsonObject start, JsonObject end, CancellationToken cancellationToken)
    {
        await NameItemsAsync(select, cancellationToken);
        foreach (var name in s_ofGroups.SelectMany(p => Tree.ObjectsIn(select[p])).SelectMany(OfGroups).Where(n => n.IsExpression("COLUMN_REF") && IsWindowName(n)).ToList())
        {
            var isStart = Same(name.Texts("column_names")[0], "window_start");
            name.Become((isStart ? start : end).Copy().WithAlias(name.Text("alias")));
        }
    }

    private async Task ReplaceAsync(
        JsonObject select, WindowCall call, JsonObject node, int index, List<JsonObject> across, CancellationToken cancellationToken)
    {
        var parts = new Dictionary<string, JsonObject> { [StoredWindow.Time] = node.Objects("children").First() };
        parts[StoredWindow.Time] = (await ExpressionsAsync([$"CAST({StoredWindow.Time} AS TIMESTAMP)"], node, parts, cancellationToken))[0];
        foreach (var group in select.Objects("group_expressions").Where(g => g != node))
        {
            // A number may stand for the start or the end of this window.
            var item = SelectItem(select, group);
            if (item is null || !item.IsExpression("COLUMN_REF") || !IsWindowName(item))
            {
                parts.Add(SplitNames.Key(parts.Count - 1), item ?? group);
            }
        }

        var window = StoredWindow.Of(call, parts.Count - 1);
        var expressions = await ExpressionsAsync([window.Start, window.End, window.Condition], node, parts, cancellationToken);
        var (start, end) = (expressions[0], expressions[1]);
        if (window.Windows is { } windows)
        {
            await JoinAsync(select, windows, node, parts, cancellationToken);
        }

        select["where_clause"] = select.Object("where_clause") is { } where ? TreeBuilder.All([where, expressions[2]]) : expressions[2];
        Group(select, node, index, start, window.HasOwnEnd ? end : null);
        await NameWindowAsync(select, start, end, cancellationToken);
        PerWindowRows.Partition(select, start, end, except: across);
        if (window.Windows is not null && call.Function != "hop")
        {
            OrderByTime(select, parts[StoredWindow.Time]);
        }

        if (select.Objects("modifiers").Any(m => m.Type() != "ORDER_MODIFIER"))
        {
            await CutAsync(select, node, start, end, cancellationToken);
        }
    }

    /// <summary>Joins the events with the windows that hold them.</summary>
    private async Task JoinAsync(JsonObject select, string windows, JsonObject place, Dictionary<string, JsonObject> parts, CancellationToken cancellationToken)
    {
        var join = (await ParseAsync($"SELECT 1 FROM {StoredWindow.Times} CROSS JOIN {windows}", place, cancellationToken)).Object("from_table")!;
        foreach (var table in join.Object("right")!.Everything().Where(n => n.Text("table_name") == StoredWindow.Times).ToList())
        {
            table.Become(await TimesAsync(select, place, parts, cancellationToken));
        }

        join["left"] = select["from_table"]!.DeepClone();
        select["from_table"] = join.DeepClone();
    }

    /// <summary>The keys and times of the events as a subquery.</summary>
    private async Task<JsonObject> TimesAsync(JsonObject select, JsonObject place, Dictionary<string, JsonObject> parts, CancellationToken cancellationToken)
    {
        var source = new[] { select["from_table"], select["where_clause"] }.OfType<JsonObject>().SelectMany(Tree.Everything);
        if (select["sample"] is JsonObject || source.Any(n => FunctionRewriter.IsVolatile(n) || n["sample"] is JsonObject))
        {
            throw new SqlException(SqlErrorKind.Forbidden, $"{place.Text("function_name")} scans the events twice, and a sample would differ between scans. Filter on a hash of a column: WHERE hash(id) % 100 = 0.", SqlPosition.Of(place, sql));
        }

        var times = (await ParseAsync($"SELECT 1 FROM (SELECT 1) AS {StoredWindow.Times}", place, cancellationToken)).Object("from_table")!.Copy();
        var events = times["subquery"]!["node"]!.AsObject();

        // A key may be the alias of an item, if it is no column: DuckDB decides that here as it does in GROUP BY.
        var named = select.Objects("select_list").Where(i => parts.Values.Any(p => p.IsExpression("COLUMN_REF") && p.Texts("column_names") is [var name] && Same(name, i.Text("alias"))));
        events["select_list"] = new JsonArray([.. named.Select(i => i.Copy()), .. parts.Select(p => p.Value.Copy().WithAlias(p.Key))]);
        events["from_table"] = select["from_table"]!.DeepClone();
        events["where_clause"] = select["where_clause"]?.DeepClone();
        return times;
    }

    /// <summary>Groups a SELECT by the bounds of its window, in place of the call.</summary>
    public static void Group(JsonObject select, JsonObject window, int index, JsonObject start, JsonObject? end)
    {
        window.Become(start.Copy());
        if (end is null)
        {
            return;
        }

        var groups = select["group_expressions"]!.AsArray();
        groups.Add(end.Copy());
        foreach (var set in select["group_sets"]!.AsArray().Select(s => s!.AsArray()).Where(s => s.Any(i => i!.GetValue<int>() == index)))
        {
            set.Add(groups.Count - 1);
        }
    }

    /// <summary>A join loses the order of the events, which some aggregates show.</summary>
    private static void OrderByTime(JsonObject select, JsonObject time)
    {
        foreach (var call in RowWise.OwnExpressions(select).Where(AggregateCall.Is).Select(n => new AggregateCall(n)).Where(c => c.Orders.Count == 0 && !c.IsDistinct && !SimpleAggregates.IsInsensitiveToOrder(c)).ToList())
        {
            call.Node["order_bys"] = new JsonObject
            {
                ["type"] = "ORDER_MODIFIER",
                ["orders"] = new JsonArray(new JsonObject { ["type"] = "ORDER_DEFAULT", ["null_order"] = "ORDER_DEFAULT", ["expression"] = time.Copy() }),
            };
        }
    }

    /// <summary>Makes LIMIT and DISTINCT apply to the rows of each window.</summary>
    private async Task CutAsync(JsonObject select, JsonObject place, JsonObject start, JsonObject end, CancellationToken cancellationToken)
    {
        if (PerWindowRows.FindProblem(select) is var (message, node))
            throw new SqlException(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(node, sql));
        PerWindowRows.OrderByPositions(select);
        var names = select.Objects("select_list").Select(i => i.Text("alias") is { Length: > 0 } alias ? alias : i.Texts("column_names")[^1]).ToList();
        var (before, after) = PerWindowRows.Around(select, start, end, names.Count);
        var cut = await ParseAsync($"{before}SELECT 1{after}", place, cancellationToken);
        cut["select_list"] = new JsonArray([.. cut.Objects("select_list").Skip(2).Zip(names, (item, name) => item.Copy().WithAlias(name))]);
        (cut["cte_map"], select["cte_map"]) = (select["cte_map"]!.DeepClone(), cut["cte_map"]!.DeepClone());
        cut["from_table"]!["subquery"]!["node"] = select.DeepClone();
        select.Become(cut);
    }

    /// <summary>A column of the result without an alias is named after its expression, which is about to change.</summary>
    private async Task NameItemsAsync(JsonObject select, CancellationToken cancellationToken)
    {
        var unnamed = select.Objects("select_list").Where(i => i.Text("alias").Length == 0 && (!i.IsExpression("COLUMN_REF") || IsWindowName(i)) && !i.Everything().Any(n => n.IsExpression("STAR"))).ToList();
        foreach (var (item, text) in unnamed.Zip(await binder.Parser.PrintExpressionsAsync(unnamed, cancellationToken)))
        {
            item["alias"] = text;
        }
    }

    /// <summary>Parses expressions, and puts parts of the query where they are named.</summary>
    private async Task<IReadOnlyList<JsonObject>> ExpressionsAsync(string[] expressions, JsonObject place, Dictionary<string, JsonObject> parts, CancellationToken cancellationToken) =>
        [.. (await ParseAsync($"SELECT {string.Join(", ", expressions)}", place, cancellationToken)).Objects("select_list").Select(e => e.Replace(n =>
            n.IsExpression("COLUMN_REF") && n.Texts("column_names") is [var name] && parts.TryGetValue(name, out var part) ? part.Copy().WithAlias("") : null))];

    /// <summary>Parses SQL of our own that stands for a part of the query.</summary>
    private async Task<JsonObject> ParseAsync(string text, JsonObject place, CancellationToken cancellationToken)
    {
        var tree = await binder.Parser.ParseAsync(text, cancellationToken);
        foreach (var node in tree.Everything().Where(n => n.ContainsKey("query_location")))
        {
            node["query_location"] = place["query_location"]?.DeepClone();
        }

        return tree;
    }

    /// <summary>The item of the select list that a number in GROUP BY stands for.</summary>
    private static JsonObject? SelectItem(JsonObject select, JsonObject group) => group.WholeNumber() is { } position and >= 1 ? select.Objects("select_list").ElementAtOrDefault((int)position - 1) : null;

    /// <summary>What is computed for a group of events, and not for each of them, where names may mean other columns.</summary>
    private static IEnumerable<JsonObject> OfGroups(JsonObject node) =>
        AggregateCall.Is(node) || node.IsExpression("SUBQUERY") ? [] : node.Below().SelectMany(OfGroups).Prepend(node);

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
