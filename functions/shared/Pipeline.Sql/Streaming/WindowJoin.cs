namespace Pipeline.Sql;

/// <summary>
/// Plans a query in which all events go into the same windows, and nothing looks across windows: joins of window results, and windows over
/// several sources. A state counts the events of a pane by the columns that are used, and the query runs over a window when it closes.
/// <code>
/// with w as (select k, window_end as e, sum(x) as v from events group by k, tumble(t, '1m'))
/// select a.k, b.k from w a join w b on a.e = b.e and a.v > b.v
///
/// partial, for each batch:     count(*) by k, x, pane
/// final, as windows close:     Join ← twice: Aggregate by k, start, end ← each state, as often as it was counted
/// </code>
/// </summary>
/// <param name="query">The query.</param>
/// <param name="plan">Its plan over events that know their window. The last column is a bound of that window.</param>
/// <param name="isByEnd">Whether that is the end.</param>
internal sealed class WindowJoin(BoundStream query, PlanNode plan, bool isByEnd)
{
    private const string Start = WindowedPlan.Start;
    private const string End = WindowedPlan.End;

    /// <summary>Null for a query of another kind.</summary>
    public static WindowJoin? Match(BoundStream query)
    {
        var calls = query.Windows.Select(node => node.Window.Call).DistinctBy(call => call.Signature).ToList();
        if (query.HasDeletes || TemporalFilter.IsIn(query.Root) || calls is not [{ Function: "tumble" or "hop" or "cumulate" }]
            || !query.Windows.All(GroupsEvents) || query.Windows.SelectMany(query.Scans).Count() < query.Scans(query.Root).Count())
            return null;
        var root = StreamShape.Replace(SubqueryJoins.Rewrite(PerWindow.Scope(query.Compiler, query.Root), query), node =>
            node is TimeWindowNode own ? query.Expose(own.Input, own.Window.Start, own.Window.End) : null);

        // Cumulating windows share their start.
        return MatchBy(End, query, root) ?? (calls[0].Function == "cumulate" ? null : MatchBy(Start, query, root));

        bool GroupsEvents(TimeWindowNode node) => query.Stateful(node) is [] && node.Time.AsColumn is { } time
            && query.KeyColumns(node, TimeOf)?.Contains(time) == true && !node.IsReadBy(query.Above(node).OfType<AggregateNode>().First());

        HashSet<PlanColumn>? TimeOf(PlanNode node) =>
            node is ScanNode scan && query.Changes(scan) && query.TimeOf(scan) is { } time ? [time] : null;
    }

    private static WindowJoin? MatchBy(string bound, BoundStream query, PlanNode root)
    {
        var withoutBound = root.Descendants(node => BoundOf(node) is null ? node.Inputs : []).Where(node => BoundOf(node) is null);
        if (!withoutBound.Where(query.Changes).All(query.IsStateless)) return null;
        var column = query.Compiler.NewColumn("window", "TIMESTAMP");
        var rows = new PerWindow(query.Compiler, column)
            .Carry(root, node => BoundOf(node) is { } own ? node.Extend(new Assignment(column, SqlExpr.Of(own))) : null)!;
        return new WindowJoin(query, StreamShape.Optimize(rows.Select([.. root.Columns, column]), pushesHaving: false), bound == End);

        PlanColumn? BoundOf(PlanNode node) => query.KeyColumns(node, InScan)?.FirstOrDefault(node.Columns.Contains);

        HashSet<PlanColumn>? InScan(PlanNode node) => query.SourceOf(node) < 0 ? null : [.. node.Columns.Where(own => own.Title == bound)];
    }

    public WindowPlan Plan()
    {
        var call = query.Windows.First().Window.Call;
        var used = query.Scans(plan)
            .SelectMany(scan => scan.Read.Select(column => (Source: query.SourceOf(scan), Name: column.Title, column.Type)))
            .Where(column => column.Name is not (Start or End)).Distinct().OrderBy(c => c.Source)
                .ThenBy(c => c.Name, StringComparer.Ordinal)
            .ToList();
        List<ColumnSchema> keys = [.. used.Select((c, i) => new ColumnSchema(SplitNames.Group(i), c.Type))];
        keys.Add(new(SplitNames.Group(keys.Count), "INTEGER"));
        var (pane, end, count, block) =
            (SplitNames.Group(keys.Count), SplitNames.Group(keys.Count + 1), SplitNames.State(0), TableState.Rows);
        var rows = StreamShape.Replace(plan, node => query.SourceOf(node) is var source and >= 0
            ? SqlNode.Scan((ScanNode)node,
                $"(SELECT *, unnest({SizeGuards.Unguarded($"range({count})")}) FROM {block} WHERE {keys[^1].Name} = {source})",
                name => name switch
                {
                    Start => pane,
                    End => end,
                    _ => keys[used.FindIndex(c => c.Source == source && c.Name == name)].Name,
                })
            : null);
        var names = string.Join(", ", query.Result.Select((_, i) => SplitNames.Column(i)));
        var final = $"SELECT {pane} AS {Start}, {end} AS {End}, {names} FROM ({SqlNode.Result(rows)}) "
            + $"JOIN (SELECT DISTINCT {pane}, {end} FROM {block}) ON {SplitNames.Column(query.Result.Count)} = {(isByEnd ? end : pane)} "
            + $"ORDER BY {end}, {pane}, {names}";
        var windowed = new WindowedPlan(
            call with { TimeColumn = query.Sources[0].TimeColumn }, [.. used.Select(c => c.Name), keys[^1].Name], pane,
            [.. keys.Select(key => key.Name)], [], [.. keys, new(pane, "BIGINT"), new(count, "BIGINT")],
            [$"CAST(sum({count}) AS BIGINT) AS {count}"], IsOrdered: false, LooksAcrossGroups: true, block,
            [.. keys, new(pane, "TIMESTAMP"), new(end, "TIMESTAMP"), new(count, "BIGINT")], end, final)
        {
            HoldsEvents = true,
        };
        List<string> partials = [.. query.Sources.Select((source, number) => "SELECT "
            + string.Concat(
                used.Select((c, i) => $"CAST({(c.Source == number ? SqlText.Name(c.Name) : "NULL")} AS {c.Type}) AS {keys[i].Name}, "))
            + $"{number} AS {keys[^1].Name}, {ClockSql.Pane(call, $"epoch_us({SqlText.Name(source.TimeColumn)})")} AS {pane}, "
            + $"count(*) AS {count} FROM {SqlText.Name(source.Schema.Name)} GROUP BY ALL")];
        return new WindowPlan(query.Result, partials, windowed)
        {
            Description = ["stores the events of open windows, and runs the query as each closes"],
        };
    }
}
