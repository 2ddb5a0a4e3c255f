using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The partial step of a windowed query: the planner's, grouped by the pane of an event in place of its window.</summary>
/// <param name="Sql">The statement.</param>
/// <param name="GroupColumns">The columns of the groups, the pane's among them and the window's end left out.</param>
/// <param name="FinerColumns">Further columns that it groups by.</param>
/// <param name="StateColumns">All its columns.</param>
/// <param name="Merges">Select items that merge the states.</param>
/// <param name="StartColumn">The pane's column, which is the window's start in the final step.</param>
/// <param name="EndColumn">The final step's column of the window's end.</param>
internal sealed record PanePartial(
    string Sql,
    IReadOnlyList<string> GroupColumns,
    IReadOnlyList<string> FinerColumns,
    IReadOnlyList<ColumnSchema> StateColumns,
    IReadOnlyList<string> Merges,
    string StartColumn,
    string EndColumn)
{
    /// <summary>A query for the aggregates' states over no events; null unless empty windows are emitted.</summary>
    public string? EmptySql { get; init; }

    public static async Task<PanePartial> MakeAsync(
        ExpressionCompiler compiler, QueryBinder binder, WindowCall call, ScanBlock block, StreamRules rules,
        CancellationToken cancellationToken)
    {
        var tree = compiler.ParseQuery(block.PartialSql);
        var items = tree.Objects("select_list").Select(i => i.Copy()).ToList();
        var start = items.Find(i => WindowMarkers.TimeOf(i, WindowMarkers.Start) is not null)
            ?? throw new CannotSplitException("its window is not a grouping key");
        var end = items.Find(i => WindowMarkers.TimeOf(i, WindowMarkers.End) is not null)
            ?? throw new CannotSplitException("its window is not a grouping key");
        var (startColumn, endColumn) = (start.Text("alias"), end.Text("alias"));
        var time = compiler.Print(WindowMarkers.TimeOf(start, WindowMarkers.Start)!);

        var keys = items.Where(i => i != end && IsKey(i.Text("alias"))).ToList();
        var states = items.Where(i => i != end && !IsKey(i.Text("alias"))).ToList();
        var expires = call.Function == WindowCall.Always && rules.Ttl is not null;
        if (expires)
        {
            var bucket = compiler.Parse([ClockSql.Floor($"epoch_us({time})", rules.Ttl!.Value, 0)]);
            keys.Add(bucket[0].WithAlias(WindowedPlan.TtlBucket));
        }

        var empty = rules.EmptyWindows ? Empty(compiler, tree.Copy(), states, block) : null;
        var bounds = call.Function == "session" || expires
            ? compiler.Parse([$"epoch_us(min({time}))", $"epoch_us(max({time}))"])
            : [];
        var named = bounds.Select((b, i) => b.WithAlias(i == 0 ? WindowedPlan.First : WindowedPlan.Last));
        var pane = compiler.Parse([PaneExpression(call, time)])[0].WithAlias(startColumn);
        tree["select_list"] = new JsonArray([.. keys.Select(k => k == start ? pane : k), .. named, .. states]);
        tree["group_expressions"] = new JsonArray([.. Enumerable.Range(1, keys.Count).Select(i => TreeBuilder.Integer(i))]);
        tree["group_sets"] = new JsonArray(new JsonArray([.. Enumerable.Range(0, keys.Count).Select(i => (JsonNode)i)]));
        if (WindowMarkers.In(tree))
        {
            throw new CannotSplitException("window_start and window_end cannot be used before grouping");
        }

        var sql = compiler.PrintQuery(tree);
        var columns = await binder.BindAsync(sql, cancellationToken);
        var merge = compiler.ParseQuery(block.MergeSql);
        var merges = merge.Objects("select_list").Where(i => !IsKey(Name(i))).Select(compiler.Print);
        return new PanePartial(
            sql, [.. keys.Select(k => k.Text("alias")).Where(IsGroup)], [.. keys.Select(k => k.Text("alias")).Where(k => !IsGroup(k))], columns,
            [.. merges.Zip(states, (text, state) => $"{text} AS {state.Text("alias")}")], startColumn, endColumn)
        {
            EmptySql = empty,
        };
    }

    private static string Empty(ExpressionCompiler compiler, JsonObject partial, List<JsonObject> states, ScanBlock block)
    {
        var own = compiler.Parse(["count(*)", "false"]);
        partial["select_list"] = new JsonArray([own[0].Copy().WithAlias(SplitNames.Order), .. states.Select(s => s.Copy())]);
        // One null value, which the aggregates skip: without any, the window would have no row.
        if (block.CountsValues) partial["select_list"]![states.Count] = TreeBuilder.Integer(1).WithAlias(states[^1].Text("alias"));
        (partial["group_expressions"], partial["group_sets"], partial["where_clause"]) = (new JsonArray(), new JsonArray(), own[1].Copy());
        return compiler.PrintQuery(partial);
    }

    /// <summary>The start of the pane in microseconds; rounds down before 1970, too.</summary>
    private static string PaneExpression(WindowCall call, string time)
    {
        if (call.Function == WindowCall.Always)
        {
            return "CAST(0 AS BIGINT)";
        }

        var microseconds = $"epoch_us({time})";
        return call.Function switch
        {
            "sliding" => microseconds,
            "session" => ClockSql.Floor(microseconds, call.Size, 0),
            _ => ClockSql.Pane(call, microseconds),
        };
    }

    private static string Name(JsonObject item) => item.Text("alias") is { Length: > 0 } alias ? alias : item.Texts("column_names") is [.., var last] ? last : "";

    private static bool IsGroup(string column) => column.StartsWith(SplitNames.Prefix + "g", StringComparison.Ordinal);

    private static bool IsKey(string column) => IsGroup(column) || column.StartsWith(SplitNames.Prefix + "d", StringComparison.Ordinal);
}
