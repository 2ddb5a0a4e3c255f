namespace Pipeline.Sql;

/// <summary>What decides which keys a result has.</summary>
/// <param name="Query">The plan without the parts that only compute other columns. Where two are equal, so are their keys.</param>
/// <param name="Tables">The reference tables in it.</param>
/// <param name="CountsRows">Whether it aggregates or ranks rows, so that one more row may remove a key.</param>
internal sealed record KeyOrigin(string Query, IReadOnlyList<string> Tables, bool CountsRows);

/// <summary>What the columns of a stream's result depend on.</summary>
internal sealed class ResultLineage(BoundStream query, IReadOnlyList<ColumnSchema> result)
{
    private readonly PlanNode _root = query.Root;
    private readonly IReadOnlyList<ColumnSchema> _result = result;

    /// <summary>The reference tables that the query reads.</summary>
    public IReadOnlyList<string> References { get; } = [.. query.References(query.Root).Select(scan => scan.Table.Name).Distinct()];

    /// <summary>The columns that are computed from a window's bounds or an event time, and so can tell windows apart.</summary>
    public IReadOnlyList<string> TimeColumns { get; } = query.Root.PositionsOf(FindTimes(query)).ConvertAll(i => result[i].Name);

    /// <summary>What decides the values of some columns, and which rows there are.</summary>
    /// <param name="key">The columns; empty for all.</param>
    public KeyOrigin OriginOf(IReadOnlyList<string> key)
    {
        var columns = _root.Columns.Where((_, i) => key.Count == 0 || key.Contains(_result[i].Name, StringComparer.OrdinalIgnoreCase))
            .ToList();
        var plan = StreamShape.Prune(_root.Select(columns));
        // A left join removes no row. It can repeat one, which matters only to what counts or ranks rows.
        var countsRows = plan.Descendants().Any(node => node is AggregateNode { Calls.Count: > 0 } or WindowNode or SortNode);
        while (!countsRows && plan.Descendants().OfType<ProjectNode>().FirstOrDefault(DropsLookup)?.Input is JoinNode lookup)
            plan = StreamShape.Prune(StreamShape.Replace(plan, lookup, lookup.Left));
        var tables = plan.Descendants().OfType<ScanNode>().Select(scan => scan.Table.Name);
        return new KeyOrigin(SqlNode.Statement(Normalize(plan).Select(columns)), [.. References.Intersect(tables)], countsRows);
    }

    // Only for comparing: projections that compute nothing are left out, and windows are written as calls.
    private static PlanNode Normalize(PlanNode node) => node.MapInputs(Normalize) switch
    {
        ProjectNode project when project.Items.All(item => item.Value.AsColumn == item.Column) => project.Input,
        SetNode set => set with { Sides = [.. set.Sides.Zip(node.Inputs, (side, before) => side.Select(before.Columns))] },
        DistinctNode distinct => distinct with { On = ((DistinctNode)node).Keys },
        TimeWindowNode { Window: var window } own => own.Input.Extend(
            new Assignment(window.Start, own.Time), new Assignment(window.End, new SqlExpr(window.Call.Signature, []))),
        var other => other,
    };

    // A rank within a window is the same in many windows, so window functions do not count.
    private static HashSet<PlanColumn> FindTimes(BoundStream query)
    {
        var times = new HashSet<PlanColumn>();
        foreach (var node in query.Root.Descendants().Reverse())
        {
            List<PlanColumn> own = node switch
            {
                ScanNode scan when query.Changes(scan) && query.TimeOf(scan) is { } time => [time],
                TimeWindowNode window => [window.Window.Start, window.Window.End],
                ProjectNode or AggregateNode =>
                    [.. node.Columns.Zip(node.Expressions).Where(item => times.Overlaps(item.Second.Columns)).Select(item => item.First)],
                SetNode set => [.. set.Sides.SelectMany(side => side.PositionsOf(times)).Select(i => set.Output[i])],
                _ => [],
            };
            times.UnionWith(own);
        }

        return times;
    }

    private bool DropsLookup(ProjectNode project) => project.Input is JoinNode { Kind: JoinKind.Left, Right: ScanNode table }
        && References.Contains(table.Table.Name) && !project.Expressions.SelectMany(value => value.Columns).Intersect(table.Read).Any();
}
