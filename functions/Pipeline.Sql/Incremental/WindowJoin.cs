namespace Pipeline.Sql;

/// <summary>
/// Plans a query in which all events go into the same windows, and nothing looks across windows: joins of window results, and windows over
/// several sources. A state counts the events of a pane by the columns that are used, and the query runs over a window when it closes.
/// </summary>
internal sealed class WindowJoin(StreamShape shape, IReadOnlyList<EventTable> sources, WindowCall call)
{
    private const string Start = SplitNames.Prefix + "start";
    private const string End = SplitNames.Prefix + "end";

    /// <summary>What stands for a window while the query is bound.</summary>
    public static StoredWindow Markers { get; } = new(Marker(Start), Marker(End), "true") { HasOwnEnd = true };

    /// <summary>Plans a query that was bound with <see cref="Markers"/>; null if it is of another kind.</summary>
    public StreamPlan? TryPlan(PlanNode root, IReadOnlyList<ColumnSchema> result, IReadOnlyList<string> references)
    {
        var bounds = new Dictionary<PlanNode, (PlanColumn Start, PlanColumn End)>(ReferenceEqualityComparer.Instance);
        root = Assign(root, bounds);
        if (root.Descendants().SelectMany(node => node.Expressions).Any(value => Has(value, Start) || Has(value, End))) return null;
        // Cumulating windows share their start.
        foreach (var isByEnd in call.Function == "cumulate" ? [true] : (bool[])[true, false])
        {
            HashSet<PlanColumn>? KeyOf(PlanNode node) => bounds.TryGetValue(node, out var own) ? [isByEnd ? own.End : own.Start] : null;

            var exposed = shape.KeyColumns(root, KeyOf) is null ? null : shape.Expose(root, node =>
                shape.KeyColumns(node, KeyOf)?.FirstOrDefault(node.Columns.Contains) is { } key ? (node, key) : null);
            if (exposed is not var (plan, column)) continue;
            var rows = new ProjectNode(
                plan, [.. root.Columns.Select(Assignment.Keep), new(shape.Compiler.CopyOf(column), SqlExpr.Of(column))]);
            return Plan(StreamShape.Optimize(rows, pushesHaving: false), isByEnd, result, references);
        }

        return null;
    }

    private static string Marker(string name) => $"({StoredWindow.Time} + to_microseconds(strlen('{name}')))";

    private static bool Has(SqlExpr value, string marker) => value.Text.Contains($"'{marker}'", StringComparison.Ordinal);

    // Groups by the bounds that the state gives each event, in place of the markers.
    private PlanNode Assign(PlanNode root, Dictionary<PlanNode, (PlanColumn, PlanColumn)> bounds) => StreamShape.Replace(root, node =>
    {
        if (node is not AggregateNode aggregate || aggregate.CommonGroups.FirstOrDefault(g => Has(g.Value, Start)) is not { } start
            || aggregate.CommonGroups.FirstOrDefault(g => Has(g.Value, End)) is not { } end || start.Value.Columns is not [var time]
            || shape.KeyColumns(aggregate.Input, TimeOf)?.Contains(time) != true
            || Expose(aggregate.Input, Start) is not var (first, from) || Expose(first, End) is not var (input, to))
            return null;
        var groups = aggregate.Groups.Select(g =>
            g == start ? g with { Value = SqlExpr.Of(from) } : g == end ? g with { Value = SqlExpr.Of(to) } : g);
        var assigned = aggregate with { Input = input, Groups = [.. groups] };
        bounds[assigned] = (start.Column, end.Column);
        return assigned;
    });

    private HashSet<PlanColumn>? TimeOf(PlanNode node) => shape.SourceOf(node) is var source and >= 0
        ? [.. node.Columns.Where(column => NameScope.Same(column.Title, sources[source].TimeColumn))]
        : null;

    private (PlanNode, PlanColumn)? Expose(PlanNode plan, string bound) => shape.Expose(plan, node =>
        shape.SourceOf(node) >= 0 && node is ScanNode scan && shape.Compiler.NewColumn(bound, "TIMESTAMP") is var column
            ? (scan with { Read = [.. scan.Read, column] }, column)
            : null);

    private StreamPlan Plan(PlanNode plan, bool isByEnd, IReadOnlyList<ColumnSchema> result, IReadOnlyList<string> references)
    {
        var used = shape.Scans(plan)
            .SelectMany(scan => scan.Read.Select(column => (Source: shape.SourceOf(scan), Name: column.Title, column.Type)))
            .Where(column => column.Name is not (Start or End)).Distinct().OrderBy(c => c.Source)
                .ThenBy(c => c.Name, StringComparer.Ordinal)
            .ToList();
        List<ColumnSchema> keys = [.. used.Select((c, i) => new ColumnSchema(SplitNames.Group(i), c.Type))];
        keys.Add(new(SplitNames.Group(keys.Count), "INTEGER"));
        var (pane, end, count, block) =
            (SplitNames.Group(keys.Count), SplitNames.Group(keys.Count + 1), SplitNames.State(0), TableState.Rows);
        var rows = StreamShape.Replace(plan, node => shape.SourceOf(node) is var source and >= 0
            ? SqlNode.Scan((ScanNode)node,
                $"(SELECT *, unnest({SizeGuards.Unguarded($"range({count})")}) FROM {block} WHERE {keys[^1].Name} = {source})",
                name => name == Start ? pane : name == End ? end : keys[used.FindIndex(c => c.Source == source && c.Name == name)].Name)
            : null);
        var names = string.Join(", ", result.Select((_, i) => SplitNames.Column(i)));
        var final = $"SELECT {pane} AS {WindowMarkers.Start}, {end} AS {WindowMarkers.End}, {names} FROM ({SqlNode.Result(rows)}) "
            + $"JOIN (SELECT DISTINCT {pane}, {end} FROM {block}) ON {SplitNames.Column(result.Count)} = {(isByEnd ? end : pane)} "
            + $"ORDER BY {end}, {pane}, {names}";
        var windowed = new WindowedPlan(
            call with { TimeColumn = sources[0].TimeColumn }, [.. used.Select(c => c.Name), keys[^1].Name], pane,
            [.. keys.Select(key => key.Name)], [], [.. keys, new(pane, "BIGINT"), new(count, "BIGINT")],
            [$"CAST(sum({count}) AS BIGINT) AS {count}"], IsOrdered: false, LooksAcrossGroups: true, block,
            [.. keys, new(pane, "TIMESTAMP"), new(end, "TIMESTAMP"), new(count, "BIGINT")], end, final)
        {
            HoldsEvents = true,
        };
        List<string> partials = [.. sources.Select((source, number) => "SELECT "
            + string.Concat(
                used.Select((c, i) => $"CAST({(c.Source == number ? SqlText.Name(c.Name) : "NULL")} AS {c.Type}) AS {keys[i].Name}, "))
            + $"{number} AS {keys[^1].Name}, {ClockSql.Pane(call, $"epoch_us({SqlText.Name(source.TimeColumn)})")} AS {pane}, "
            + $"count(*) AS {count} FROM {SqlText.Name(source.Schema.Name)} GROUP BY ALL")];
        return new StreamPlan(
            result, partials[0], references, windowed, ["stores the events of open windows, and runs the query as each closes"])
        {
            JoinedSql = partials[1..],
        };
    }
}
