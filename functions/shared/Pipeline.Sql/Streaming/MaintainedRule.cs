namespace Pipeline.Sql;

/// <summary>
/// Plans a result that <see cref="DeltaRules"/> maintain, over the stored rows of the sources or over the running totals of a subquery.
/// <code>
/// select region, max(x) from orders o join shops s on s.id = o.shop group by region
///   state: the rows of both sources             maintained: Aggregate ← Join
///
/// select n, count(*) from (select k, count(*) as n from events group by k) group by n
///   state: a count for each k                   maintained: Aggregate by n
/// </code>
/// </summary>
internal sealed class MaintainedRule(BoundStream query)
{
    private const int MaxPartitionings = 2_000;
    private const string SetTtl = "Set a time to live, such as \"state\": { \"ttl\": \"24h\" }";

    private readonly ReleasedPlans _released = new(query);

    private bool IsOfRelease11 => query.Rules.Layout <= StateLayout.Release11;

    /// <summary>
    /// Whether the sources' rows may be stored. Plain events are, if each affects only the rows that share a key with it, and the query
    /// is more than one step for which there is a bounded form to advise. They also are where there is none: for SQL without
    /// a plan, and for events that only a LATERAL subquery reads.
    /// </summary>
    public static bool MayStoreSources(BoundStream query)
    {
        if (query.HasDeletes) return query.Rules.Changelog != ChangelogKind.Implied;
        if (!query.HasWindowsOfEventTime) return false;
        // A collation, or a literal that DuckDB misprints, is easy to write in another way.
        if (query.WhyNotSplit is { } reason)
            return reason != PlanBuilder.LosesCollation && !reason.StartsWith(PlanGaps.Misprinted, StringComparison.Ordinal);
        var plan = StreamShape.Optimize(query.WithPlainWindows.Root);
        if (plan.Descendants().Any(node => node is JoinNode { Method: JoinMethod.Lateral } join && !query.Changes(join.Left)
            && query.Changes(join.Right)))
            return true;
        var stateful = query.Stateful(plan);
        var isRanked = plan.Descendants().Any(node => TopEvents.Of(node, query.Compiler) is not null);
        var hasSeveralSteps = stateful.Count > 1 || (stateful is [var only] && (only is ApplyNode || query.Scans(plan).Count() > 1));
        return stateful.TrueForAll(IsKeyed) && (hasSeveralSteps || isRanked || TemporalFilter.IsIn(query.Root));

        bool IsKeyed(PlanNode node) => node switch
        {
            InnerJoinNode join when join.Relations.Where(input => query.Changes(input) && !IsOneRow(input)).ToList() is var large =>
                large.Count < 2 || large.TrueForAll(input => HasKey(join, input)),
            JoinNode { Method: JoinMethod.Regular } join => HasKey(join, join.Right),
            SortNode sort => sort is { Keys.Count: > 0, Top: not null },
            _ => node is AggregateNode or WindowNode or DistinctNode or SetNode or ApplyNode,
        };

        static bool IsOneRow(PlanNode node) => node.Descendants().First(own => own is not ProjectNode) is AggregateNode { Groups: [] };

        static bool HasKey(PlanNode join, PlanNode input) => JoinKey.Pairs(join.Expressions.SelectMany(c => c.Conjuncts()),
            [.. input.Columns], [.. join.Inputs.Where(other => !ReferenceEquals(other, input)).SelectMany(other => other.Columns)]).Any();
    }

    /// <summary>The warning for a stream that stores the rows of a live view.</summary>
    public static string GrowsWithView(string view) =>
        $"The state grows with the view '{view}', whose rows are all stored. To bound it, give that view a retention.";

    public MaintainedPlan OverTotals(Aggregation first)
    {
        var inner = new PaneRule(query, first).Plan(first.Select);
        var totals = inner.State;
        var scan = query.ScanOf(SplitNames.Prefix + "totals", first.Select.Columns);
        var shape = new StreamShape(query.Compiler, [scan.Table.Name]);
        var root = StreamShape.Replace(query.Root, node => node.Syntax == first.Select.Syntax ? scan.Rename(node.Columns) : null);
        if (query.CanSplit) root = SubqueryJoins.Rewrite(root, shape);

        // For each key, the column of the scan that has it.
        var groups = totals.LooksAcrossGroups || first.Node.Sets.Count > 1 ? [] : first.Node.Groups;
        var columns = groups.Select((group, i) => _released.IsSelected(first.Node, i, needsName: true)
            && first.Select.PositionsOf([group.Column]) is [var position] ? scan.Read[position].Title : null).ToList();
        var areSelected = !columns.Contains(null);
        var partitioning = new List<PartitionColumn>();
        foreach (var (i, column) in columns.Index())
        {
            var isUsable = IsOfRelease11 ? _released.FollowsKey(first.Select, column is null ? null : groups[i].Column)
                : areSelected && _released.CanPartition(isOverTotals: true);
            if (isUsable && ResultsOf(shape, root, [column]) is { } results)
                partitioning.Add(totals.PartitionColumnOf(i) with { Results = results });
        }

        // An expiry changes rows without an event of their key.
        var input =
            new CurrentRows(0, totals.FinalSql, areSelected && totals.Ttl is null ? [.. columns.OfType<string>().Zip(totals.Keys)] : []);
        var windows = "The state grows without bound: the query looks across windows, so none of them closes. "
            + (query.Rules.View is { } view ? $"To bound it, give the view '{view}' a retention." : $"{SetTtl}.");
        var growsWithTime = totals.Ttl is null && StoredWindows.In(query.Written.Without("group_expressions"));
        inner = inner with { State = totals.PartitionedBy(partitioning), Warnings = growsWithTime ? [windows] : inner.Warnings };
        return Maintain(inner, new DeltaRules(shape, [input]), query.CanSplit ? StreamShape.Optimize(root) : root);
    }

    public MaintainedPlan OverSources()
    {
        if (query.CanSplit && query.Root.Descendants().Any(node => TemporalJoin.Is(query, node)))
            throw StreamChecks.CannotRun(TemporalJoin.Form);
        var root = query.CanSplit ? SubqueryJoins.Rewrite(new LogOrder(query).Rewrite(query.Root), query) : query.Opaque.Value;
        var plan = StreamShape.Optimize(root);
        if (TemporalFilter.IsIn(plan) || query.References(plan).SelectMany(scan => scan.Conditions).Any(TemporalFilter.ReadsClock))
            throw StreamChecks.CannotRun(TemporalFilter.Advice);
        if (query.Rules.Retracts && query.Scans(plan).Where(scan => query.SourceOf(scan) == 0).SelectMany(scan => scan.Read)
            .FirstOrDefault(column => column.Title is StoredTable.Enqueued or StoredTable.Sequence) is { } arrival)
            throw StreamChecks.CannotRun($"the rows of a table have {arrival.Title} only if it has a 'primaryKey'");

        var state = new TableState(query.Sources);
        var warnings = new List<string>();
        foreach (var (source, events) in query.Sources.Index().Where(source => !source.Item.Rules.HasDeletes))
        {
            if (NeededSql(plan, state, source) is { } needed)
                state.Needed[source] = needed;
            else if (events.Rules.View is { } view)
                warnings.Add(GrowsWithView(view));
            else if (query.Rules.Ttl is null)
                warnings.Add($"The state grows without bound: every event of '{events.OtherName}' is stored. {SetTtl}; or filter the "
                    + $"events with {events.TimeColumn} > now() - INTERVAL '1 day'; or give the source a 'primaryKey'.");
        }

        var stored = state.Plan(query.Result);
        var partitioning = IsOfRelease11 && _released.UsesWholeKey() ? stored.State.Partitioning
            : Partitioning(state, query.Rules.Layout >= StateLayout.Release16 ? root : query.Root);
        stored = stored with { State = stored.State.PartitionedBy(partitioning) with { Ttl = query.Rules.Ttl }, Warnings = warnings };
        return Maintain(stored, new DeltaRules(query, [.. state.Tables.Select((_, source) => state.CurrentRowsOf(source))]), plan);
    }

    // The result's columns that hold a key by which the sources can be partitioned; null if they cannot.
    private static List<int>? ResultsOf(StreamShape shape, PlanNode root, List<string?> columns) => shape.KeyColumns(root, node =>
        shape.SourceOf(node) is var source and >= 0 ? [.. node.Columns.Where(column => column.Title == columns[source])] : null) is { } key
            ? root.PositionsOf(key)
            : null;

    private PlanNode WithCorrectExtremes(PlanNode node) =>
        (node is AggregateNode aggregate ? NullsLastExtremes.Rewrite(aggregate, query.Compiler) : node).MapInputs(WithCorrectExtremes);

    private MaintainedPlan Maintain(StatePlan states, DeltaRules rules, PlanNode root)
    {
        var plan = rules.Plan(NullsLastExtremes.MayBeIn(query.Sql) ? WithCorrectExtremes(root) : root, query.CanSplit);
        var isOrdered = query.Root.Syntax!.Objects("modifiers").Any(modifier => modifier.Type() == "ORDER_MODIFIER");
        return new MaintainedPlan(query.Result, states.Partials, states.State, plan with { IsOrdered = isOrdered })
        {
            Description = [.. states.Description, .. plan.Description],
            Warnings = states.Warnings,
            ResultKey = GroupKeys.OfResult(query),
            RetractsThroughReferences = states.RetractsThroughReferences,
        };
    }

    // A query for the events of a source that can still affect the result; null if all can.
    private string? NeededSql(PlanNode plan, TableState state, int source)
    {
        var scans = query.Scans(plan).Where(scan => query.SourceOf(scan) == source).ToList();
        if (scans.SelectMany(scan => scan.Conditions).Any(TemporalFilter.ReadsClock))
        {
            var bounds = scans.ConvertAll(scan => TemporalFilter.LowerBound(scan, query.Compiler));
            return bounds.Contains(null) ? null : state.Select(source, [SqlExpr.Any(bounds.OfType<SqlExpr>())], rank: null);
        }

        // An event that expires may leave its place to one that was outranked. A correlated subquery ranks anew for each outer row.
        var top = scans.Count != 1 || query.Rules.Ttl is not null ? null : plan.Descendants()
            .Where(node => node.OuterColumns().Count == 0)
            .Select(node => TopEvents.Of(node, query.Compiler)).LastOrDefault(own => ReferenceEquals(own?.Scan, scans[0]));
        return top is null ? null : state.Select(source, top.Conditions, top.Rank);
    }

    // Tries one column of each source at a time.
    private IEnumerable<PartitionColumn> Partitioning(TableState state, PlanNode root)
    {
        if (!_released.CanPartition(isOverTotals: false) && !IsOfRelease11) yield break;
        IEnumerable<List<(ColumnSchema Column, string State)>> choices = state.Tables[0].Stable.Select(column => new[] { column }.ToList());
        foreach (var table in state.Tables.Skip(1))
        {
            choices = choices.SelectMany(
                some => table.Stable.Where(own => own.Column.Type == some[0].Column.Type).Select(own => some.Append(own).ToList()));
        }

        var scan = query.Scans(query.Root).First();
        foreach (var choice in choices.Take(MaxPartitionings))
        {
            var column = choice[0].Column;
            if (IsOfRelease11 && !_released.FollowsKey(scan, scan.Read.FirstOrDefault(own => own.Title == column.Name))) continue;
            if (ResultsOf(query, root, [.. choice.Select(own => own.Column.Name)]) is not { } results) continue;
            var value = choice is [var only] ? only.State : $"coalesce({string.Join(", ", choice.Select(own => own.State))})";
            yield return new PartitionColumn(column.Name, column with { Name = value }, results);
        }
    }
}
