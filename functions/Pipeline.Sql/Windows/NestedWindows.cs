using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Plans windows of windows, and other queries over the rows of windows. The state is that of the outermost window: within it, the innermost SELECT groups
/// by its own windows as by any key. When a window closes, the SELECTs around that one run over its rows. So early results, corrections and replays are those
/// of any window.
/// </summary>
/// <param name="binder">Knows the tables.</param>
/// <param name="sql">The query as it was written.</param>
/// <param name="checks">Says faults.</param>
/// <param name="plan">Plans a SELECT that reads events itself.</param>
internal sealed class NestedWindows(QueryBinder binder, string sql, StreamChecks checks, Func<JsonObject, Task<StreamPlan>> plan)
{
    private const string Start = SplitNames.Prefix + "outer_start";
    private const string End = SplitNames.Prefix + "outer_end";
    private const string OtherStream = "Otherwise send the inner windows to a hub and group them in a stream that reads that hub";

    private readonly WindowReader _reader = new(binder, sql, stream: null, "window_start");

    /// <summary>Whether a SELECT groups by a window.</summary>
    public static bool HasWindow(JsonObject select) => Calls(select).Any();

    /// <summary>Plans a query, whose tree is changed.</summary>
    /// <exception cref="SqlException">Rows of its result would be made of windows that close at different times.</exception>
    public async Task<StreamPlan> PlanAsync(NestedQuery query, CancellationToken cancellationToken)
    {
        var (select, inner) = (query.Inner, await plan(query.Inner.Copy()));
        await CheckAsync(query, inner.Windowed!.Window, cancellationToken);
        var result = await binder.BindAsync(await new StoredWindows(binder, sql).ReplaceAsync(query.Whole.Copy(), cancellationToken), cancellationToken);
        var looksAcross = !query.Outer.All(RowWise.Is);
        var last = query.Outer.LastOrDefault(HasWindow);
        if (last is not null)
        {
            select = await GroupByOuterAsync(query, last, cancellationToken);
            inner = await plan(select.Copy());
        }

        select.Become(await binder.Parser.ParseAsync(
            $"SELECT {SplitNames.Select(inner.Result)} FROM {NestedQuery.Rows} WHERE {WindowMarkers.Start} = {Start} AND {WindowMarkers.End} = {End}", cancellationToken));
        if (last is not null) await TakeWindowOutAsync(last, cancellationToken);
        var final = $"WITH {NestedQuery.Rows} AS MATERIALIZED ({inner.Windowed!.FinalSql}) {await ForEachWindowAsync(query.Whole, result.Count, cancellationToken)}";
        return inner with
        {
            Result = result,
            References = [.. inner.References.Union(query.References)],
            Windowed = inner.Windowed with { FinalSql = final, LooksAcrossGroups = inner.Windowed.LooksAcrossGroups || looksAcross },
            History = looksAcross && inner.History is { } join ? join with { Tables = [.. join.Tables.Select(t => t with { Keys = [] })] } : inner.History,
        };
    }

    private static IEnumerable<JsonObject> Calls(JsonObject select) => select.Objects("group_expressions").Where(WindowReader.IsCall);

    private async Task CheckAsync(NestedQuery query, WindowCall window, CancellationToken cancellationToken)
    {
        if (query.Whole.Everything().FirstOrDefault(n => n.Type() == "SELECT_NODE" && HasWindow(n) && n != query.Inner && !query.Outer.Contains(n)) is { } aside)
            throw checks.Fault("Windows apply to events, not reference tables", Calls(aside).First());
        var columns = WindowColumns.Own.Through(query.Inner);
        foreach (var select in query.Outer)
        {
            if (HasWindow(select))
            {
                var alone = select.Copy();
                alone["from_table"] = null;
                var outer = (await _reader.FindAsync(alone, cancellationToken))!.Value.Call;
                CheckWithin(window, outer, Calls(select).First(), columns);
                (window, columns) = (outer, WindowColumns.Own);
            }
            else
            {
                CheckByWindow(select, window, columns);
            }

            columns = columns.Through(select);
        }
    }

    private void CheckWithin(WindowCall inner, WindowCall outer, JsonObject call, WindowColumns columns)
    {
        if (!outer.IsMadeOf(inner))
            throw checks.Fault("Nested windows must contain whole tumbling windows: "
                + $"use tumble, hop or cumulate with multiples of the inner size, such as hours over minutes. {OtherStream}", call);
        if (!columns.IsStart(call.Objects("children").First()))
            throw checks.Fault("Windows are grouped by their start time. Select window_start in the subquery, "
                + $"and use {WindowCall.Example(call.Text("function_name").ToLowerInvariant(), "window_start")}", call);
    }

    // Over stored events, a SELECT sees all windows. It must give the same where it sees one at a time.
    private void CheckByWindow(JsonObject select, WindowCall window, WindowColumns columns)
    {
        var (items, names) = (select.Objects("select_list").ToList(), WindowColumns.Telling(window));
        var groups = select.Objects("group_expressions").Select(Target).ToList();
        var sets = select["group_sets"]!.AsArray().Select(set => set!.AsArray().Select(i => groups[i!.GetValue<int>()]).ToList()).ToList();
        if (RowWise.Aggregates(select) && !sets.DefaultIfEmpty(select.Text("aggregate_handling") == "FORCE_AGGREGATES" ? items : []).All(set => columns.Tell(window, set)))
            throw checks.Fault($"Window results are unbounded, so they must be grouped by {names} or by longer windows such as "
                + $"tumble(window_start, '1 hour'). {OtherStream}", groups.FirstOrDefault() ?? items[0]);
        if (RowWise.OwnExpressions(select).FirstOrDefault(e => e.IsExpression("WINDOW") && !columns.Tell(window, [.. e.Objects("partitions")])) is { } over)
            throw checks.Fault($"A window function over window results must be partitioned by window: OVER (PARTITION BY {names} …). "
                + "For the previous window, send the results to a hub and use lag in a stream that reads it", over);
        if (select.Objects("modifiers").Any())
            throw checks.Fault($"DISTINCT, ORDER BY and LIMIT apply per window only in the SELECT that groups by it. Here, use QUALIFY row_number() OVER (PARTITION BY {names} ORDER BY …) <= 3", items[0]);

        JsonObject Target(JsonObject group) =>
            group.WholeNumber() is { } position and >= 1 ? items.ElementAtOrDefault((int)position - 1) ?? group
            : group.IsExpression("COLUMN_REF") && group.Texts("column_names") is [var name] ? items.Find(i => string.Equals(i.Text("alias"), name, StringComparison.OrdinalIgnoreCase)) ?? group
            : group;
    }

    /// <summary>Makes plain SQL of all windows but the last, and has the innermost SELECT group by that one, too.</summary>
    /// <returns>The innermost SELECT, as it is now.</returns>
    private async Task<JsonObject> GroupByOuterAsync(NestedQuery query, JsonObject last, CancellationToken cancellationToken)
    {
        var time = Calls(query.Inner).First().Objects("children").First().Copy();
        var below = query.Outer.TakeWhile(select => select != last).LastOrDefault(query.Inner);
        await new StoredWindows(binder, sql).ReplaceAsync(below, cancellationToken);
        var select = below.Everything().Last(n => n.Type() == "SELECT_NODE" && RowWise.Aggregates(n) && n.Everything().Any(checks.Reads));
        var (groups, sets) = (select["group_expressions"]!.AsArray(), new JsonArray());
        foreach (var call in Calls(last).Select(c => c.Copy()))
        {
            call["children"]![0] = time.Copy();
            foreach (var set in select["group_sets"]!.AsArray()) sets.Add(new JsonArray([.. set!.AsArray().Select(i => i!.DeepClone()), groups.Count]));
            groups.Add(call);
        }

        select["group_sets"] = sets;
        return select;
    }

    /// <summary>The SELECT with the last window sees the rows of one at a time, whose start and end are given.</summary>
    private async Task TakeWindowOutAsync(JsonObject select, CancellationToken cancellationToken)
    {
        (await _reader.FindAsync(select, cancellationToken))!.Value.Node.Become(TreeBuilder.Column(Start));
        await new StoredWindows(binder, sql).NameWindowAsync(select, TreeBuilder.Column(Start), TreeBuilder.Column(End), cancellationToken);
    }

    private async Task<string> ForEachWindowAsync(JsonObject select, int columns, CancellationToken cancellationToken)
    {
        AsofNulls.AddTo(select, binder.Parser);
        if (select.Objects("modifiers").Any())
        {
            checks.CheckModifiers(select);
            PerWindowRows.OrderByPositions(select);
        }
        else
        {
            // A star stands for columns that only binding tells.
            var names = string.Join(", ", Enumerable.Range(0, columns).Select(SplitNames.Column));
            select = await binder.Parser.ParseAsync($"SELECT {names} FROM ({await binder.Parser.PrintAsync(select, cancellationToken)}) AS {SplitNames.Prefix}result({names})", cancellationToken);
        }

        var (before, after) = PerWindowRows.Around(select, TreeBuilder.Column(Start), TreeBuilder.Column(End), columns);
        return $"{before}SELECT {SplitNames.Prefix}window.* FROM (SELECT DISTINCT {WindowMarkers.Start} AS {Start}, {WindowMarkers.End} AS {End} FROM {NestedQuery.Rows}), "
            + $"LATERAL ({await binder.Parser.PrintAsync(select, cancellationToken)}) AS {SplitNames.Prefix}window{after}";
    }
}
