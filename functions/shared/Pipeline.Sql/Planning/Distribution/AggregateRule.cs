namespace Pipeline.Sql;

/// <summary>Places an aggregation: in one phase where each group is in one task already, otherwise in two.</summary>
internal sealed class AggregateRule(ExpressionCompiler compiler, Exchanges exchanges, Distributor distributor)
{
    private const string AllValues = "an aggregate needs all values";

    // A tree of merges leaves at most this many partial results.
    private const int MergedPartials = 32;

    // Fewer groups than this may be too few, or too uneven, to spread their distinct values over tasks.
    private const int ManyGroups = 10_000;

    // The share of a join's rows that filters leave.
    private const double FewRows = 0.1;

    // Each group has a sample, so with more of them, their rows are shuffled instead.
    private const int MaxSampledGroups = 100;

    // A state that is merged through a list costs as much as this many rows.
    private const int RowsPerCostlyState = 16;

    public Placement Place(AggregateNode aggregate, Placement input)
    {
        var common = aggregate.CommonGroups.Select(group => group.Column).ToList();
        var hasFewGroups = exchanges.Estimator.Distinct(common) < ManyGroups;
        // Few groups or rows cost little to merge, and leave the join below free to split skewed partitions or to broadcast.
        var mergesFew = hasFewGroups || exchanges.Estimator.Selectivity(input.Plan) < FewRows;
        if (input.Colocates([.. aggregate.CommonGroups.Select(group => group.Value)])
            && (input.IsSingle || !mergesFew || !input.Plan.OwnNodes().Any(node => node is InnerJoinNode or JoinNode)))
            return input.Then(InOnePhase(aggregate));
        var calls = aggregate.Calls.Where(call => !GroupBinder.IsGrouping(call.Value)).ToList();
        List<AggregateCall> parsed = [.. compiler.Parse(calls.Select(call => call.Value.Text)).Select(tree => new AggregateCall(tree))];
        if (new QuantileRule(distributor, aggregate).TryPlace(input, parsed) is { } ranked) return ranked;
        var sketches = SketchesFor(aggregate, input);
        var plan = new AggregatePlan(compiler, parsed, [.. calls.Select(call => call.Column.Type)], true, sketch: sketches);
        var partials = Partial(input, aggregate, plan);
        var partialKeys = partials.Plan.Columns.Take(aggregate.Groups.Count + plan.Keys.Count);
        var shrinks = plan.MergeShrinks && (plan.Keys.Count > 0 || !parsed.Exists(call => call.IsDistinct));
        var bytes = shrinks ? MergedBytes(partials, input) : exchanges.Estimator.MaxBytes(input.Plan);
        if (TryPlaceRows(aggregate, input, plan, partials, hasFewGroups) is { } unaggregated) return unaggregated;

        // A handful of groups cannot be spread over tasks.
        var isTiny = !exchanges.Sizes.AlwaysShuffled && shrinks && exchanges.Estimator.Distinct(partialKeys) <= MergedPartials;
        if (!isTiny && !exchanges.FitsOneTask(bytes))
        {
            if (hasFewGroups && aggregate.Sets.Count == 1 && parsed.Exists(IsSimpleDistinct) && calls.Count == aggregate.Calls.Count)
                return PlaceDistinctValues(aggregate, parsed, input);
            var differentSets = aggregate.Sets.Select(set => string.Join(',', set.Distinct().Order())).Distinct().Count();
            if (hasFewGroups && differentSets > 1 && differentSets == aggregate.Sets.Count)
                return PlaceGroupingSets(aggregate, new AggregatePlan(compiler, parsed, plan.Types, false, sketch: sketches), input);
            if (common.Count > 0) return Merge(aggregate, partials, plan, aggregate.Sets, common, []);
        }

        exchanges.Warn(bytes, AllValues);
        return Merge(aggregate, partials, plan, aggregate.Sets, [], []);
    }

    /// <summary>Places an aggregation with few groups, whose sets differ by keys that are never null. One task merges them.</summary>
    public Placement PlaceFewGroups(AggregateNode aggregate, Placement input)
    {
        var plan = new AggregatePlan(
            compiler, [.. aggregate.Calls.Select(compiler.AggregateOf)], [.. aggregate.Calls.Select(call => call.Column.Type)], false);
        var partials = Partial(input, aggregate.Groups, aggregate.Sets, [], plan);
        return Merge(aggregate, partials, plan, [[.. Enumerable.Range(0, aggregate.Groups.Count)]], [], []);
    }

    // Places an aggregation over plain rows, if its states would be as large; otherwise returns null.
    private Placement? TryPlaceRows(AggregateNode aggregate, Placement input, AggregatePlan plan, Placement partials, bool hasFewGroups)
    {
        var (bytes, estimator) = (exchanges.Estimator.MaxBytes(input.Plan), exchanges.Estimator);
        if (!exchanges.Sizes.MayShuffle || plan.HasCheapMerge) return null;
        var keys = aggregate.CommonGroups.Select(group => group.Value).ToList();
        if (bytes <= TableSizes.TaskOverheadBytes && (keys.Count == 0 || exchanges.FitsOneTask(bytes))) return null;
        if (!plan.MergeShrinks && keys.Count > 0) return ShuffleRows(input);

        var hasManyStates = RowsPerCostlyState * estimator.Rows(partials.Plan) * input.Tasks > estimator.Rows(input.Plan);
        if (plan.MergeShrinks && !(hasManyStates && (!hasFewGroups || plan.CountsValues))) return null;
        if (bytes <= FrequentKeys.MaxBytesOfKey)
        {
            if (keys.Count > 0) return ShuffleRows(input);
            return aggregate.Groups.Count == 0 ? exchanges.Gather(input, AllValues).Then(aggregate) : null;
        }

        if (hasFewGroups || new FrequentKeys(distributor, keys).TrySplit(input) is not var (frequent, rare)) return null;
        List<PlanColumn> hashed = [.. aggregate.CommonGroups.Select(group => group.Column)];
        var merged = Merge(aggregate, Partial(frequent, aggregate, plan), plan, aggregate.Sets, hashed, []);
        return new Placement([.. merged.Fragments, .. ShuffleRows(rare).Fragments]);

        // A shuffle keeps the order of a key's rows, which first() and list() depend on.
        Placement ShuffleRows(Placement rows) =>
            (rows.Colocates(keys) ? rows : exchanges.Hash(rows, exchanges.KeysOf(keys))).Then(InOnePhase(aggregate));
    }

    private AggregateNode InOnePhase(AggregateNode aggregate)
    {
        aggregate = NullsLastExtremes.Rewrite(aggregate, compiler);
        var hasSketches = aggregate.Groups.Count > 0 && aggregate.Calls.Any(call => GroupedSketches.MayBeIn(call.Value.Text));
        return hasSketches ? aggregate with { Calls = [.. aggregate.Calls.Select(OverList)] } : aggregate;

        Assignment OverList(Assignment call) => compiler.AggregateOf(call) is var parsed && GroupedSketches.Is(parsed)
            ? call with { Value = compiler.Compile(GroupedSketches.OverList(parsed, compiler.Parser)) } : call;
    }

    // A sample is less exact than the values, so it is only for groups that are far larger than it.
    private Func<AggregateCall, AggregateState?>? SketchesFor(AggregateNode aggregate, Placement input)
    {
        var groups = exchanges.Estimator.Distinct(aggregate.Groups.Select(group => group.Column));
        if (!exchanges.Sizes.MayShuffle || groups >= ManyGroups) return null;
        var samples = groups <= MaxSampledGroups && exchanges.Estimator.Rows(input.Plan) > 8 * SketchAggregates.SampleSize * groups;

        // A task that has few rows of each group would put nearly all of them into its samples.
        var rowsOfTask = exchanges.Estimator.Rows(input.Plan) / Math.Max(1, input.Tasks);
        if (aggregate.CommonGroups.Count > 0 && exchanges.Estimator.MaxBytes(input.Plan) <= FrequentKeys.MaxBytesOfKey)
            samples &= rowsOfTask > RowsPerCostlyState * SketchAggregates.SampleSize * groups;
        return call => SketchAggregates.CountDistinct(call) ?? PositionAggregates.ForJob(call, compiler)
            ?? (samples ? SketchAggregates.Quantile(call) : null);
    }

    public static bool IgnoresOrder(AggregateCall call) => SimpleAggregates.IsInsensitiveToOrder(call)
        || FinerGrouping.DependsOnlyOnCounts(call) || MomentAggregates.For(call, []) is not null;

    private static bool IsSimpleDistinct(AggregateCall call) =>
        call is { IsDistinct: true, Arguments: [_], Orders: [] } && SimpleAggregates.IsInsensitiveToOrder(call);

    private double MergedBytes(Placement partials, Placement input) => exchanges.Estimator.MaxBytes(partials.Plan) * Math.Clamp(
        exchanges.Estimator.Rows(input.Plan) / exchanges.Estimator.Rows(partials.Plan), 1, Math.Min(input.Tasks, MergedPartials));

    // Each task emits a state for every group of every set, and says which set that is. All groups can then be hash-partitioned.
    private Placement PlaceGroupingSets(AggregateNode aggregate, AggregatePlan plan, Placement input)
    {
        List<Assignment> groupings = [SetNumber(aggregate.Groups), .. aggregate.Calls.Where(call => GroupBinder.IsGrouping(call.Value))];
        List<PlanColumn> keys = [.. aggregate.Groups.Concat(groupings).Select(key => key.Column)];
        var partials = Partial(input, aggregate.Groups, aggregate.Sets, groupings, plan);
        var merged = Merge(aggregate, partials, plan, [[.. Enumerable.Range(0, keys.Count)]], keys, groupings);
        return new Placement(merged.Plan, merged.Tasks);
    }

    // GROUP BY g, count(DISTINCT a), count(DISTINCT b), sum(c) first groups by the sets (g, a), (g, b) and (g), which spreads the
    // distinct values over tasks, and then counts the rows of the first two.
    private Placement PlaceDistinctValues(AggregateNode aggregate, List<AggregateCall> calls, Placement input)
    {
        var arguments = calls.ConvertAll(call => IsSimpleDistinct(call) ? ArgumentOf(call) : null);
        var values = compiler.Define([.. arguments.OfType<SqlExpr>().Distinct()], areRowWise: true);
        List<Assignment> others =
            [.. aggregate.Calls.Where((_, i) => arguments[i] is null).Select(c => c with { Column = compiler.CopyOf(c.Column) })];
        var groups = Enumerable.Range(0, aggregate.Groups.Count).ToList();
        List<IReadOnlyList<int>> sets = [.. values.Select((_, i) => (IReadOnlyList<int>)[.. groups, groups.Count + i])];
        if (others.Count > 0) sets.Add(groups);
        // Columns of their own keep DuckDB from taking a value for a grouping key that is the same expression.
        var rows = input.Then(new ProjectNode(input.Plan, [.. input.Plan.Columns.Select(Assignment.Keep), .. values]));
        List<Assignment> keys = [.. values.Select(value => Assignment.Keep(value.Column))];
        var set = SetNumber(keys);
        var inner = new AggregateNode(rows.Plan, [.. aggregate.Groups, .. keys], sets, others.Count > 0 ? [.. others, set] : []);
        var next = new Queue<Assignment>(others);
        var outer = aggregate.Calls.Select((call, i) => call with
        {
            Value = compiler.FromText(arguments[i] is { } argument
                ? $"{calls[i].Name}({values.First(value => value.Value == argument).Column})"
                : $"any_value({next.Dequeue().Column}) FILTER ({set.Column} = {SqlText.Number((1L << values.Count) - 1)})"),
        });
        var distinct = Place(inner, rows);
        return Place(new AggregateNode(distinct.Plan, [.. aggregate.Groups.Select(group => Assignment.Keep(group.Column))], [.. outer]),
            distinct);
    }

    private SqlExpr ArgumentOf(AggregateCall call) => call.Filter is null ? compiler.Compile(call.Arguments[0])
        : compiler.FromText($"CASE WHEN {compiler.Print(call.Filter)} THEN {compiler.Print(call.Arguments[0])} END");

    private Assignment SetNumber(IEnumerable<Assignment> keys) => new(
        compiler.NewColumn("grouping set", "BIGINT", []),
        compiler.FromText($"GROUPING({string.Join(", ", keys.Select(key => key.Value))})") with { Kind = "GROUPING_FUNCTION" });

    private Placement Partial(Placement input, AggregateNode aggregate, AggregatePlan plan) =>
        Partial(input, aggregate.Groups, [[.. Enumerable.Range(0, aggregate.Groups.Count)]], [], plan);

    private Placement Partial(
        Placement input, IReadOnlyList<Assignment> groups, IReadOnlyList<IReadOnlyList<int>> sets,
        List<Assignment> groupings, AggregatePlan plan)
    {
        var finer = compiler.Define([.. plan.Keys.Select(compiler.Compile)], areRowWise: true);
        var states = compiler.Define([.. plan.Partials.Select(compiler.Compile)], areRowWise: false);
        if (groups.Count + finer.Count + states.Count == 0) throw new CannotSplitException("it has no grouping keys and no aggregates");
        List<IReadOnlyList<int>> finerSets =
            [.. sets.Select(set => (IReadOnlyList<int>)[.. set, .. Enumerable.Range(groups.Count, finer.Count)])];
        return input.Then(new AggregateNode(input.Plan, [.. groups, .. finer], finerSets, [.. groupings, .. states]) { IsPartial = true });
    }

    /// <param name="aggregate">The aggregation.</param>
    /// <param name="partials">Its partial states.</param>
    /// <param name="plan">How they merge.</param>
    /// <param name="sets">What the merge groups by, as positions among the keys of the states.</param>
    /// <param name="hashed">What they are hash-partitioned on; none to gather them.</param>
    /// <param name="groupings">The calls of GROUPING() that the states have as further keys.</param>
    private Placement Merge(
        AggregateNode aggregate, Placement partials, AggregatePlan plan, IReadOnlyList<IReadOnlyList<int>> sets,
        List<PlanColumn> hashed, List<Assignment> groupings)
    {
        List<string> groups = [.. aggregate.Groups.Concat(groupings).Select((_, i) => SplitNames.Group(i))];
        List<string> names =
            [.. groups, .. plan.Keys.Select((_, i) => SplitNames.Distinct(i)), .. plan.Partials.Select((_, i) => SplitNames.State(i))];
        var states = new PartialStates(names, groups.Count + plan.Keys.Count, plan, Describe(aggregate, plan));
        var keys = exchanges.KeysOf(hashed.Select(SqlExpr.Of));
        var node = new MergeNode(
            [.. partials.Fragments.Select(fragment => new ExchangeNode(fragment.Root, fragment.Tasks, keys) { States = states })],
            aggregate,
            plan.MergeSql(aggregate, [.. partials.Plan.Columns.Skip(states.Keys).Select(column => column.Type)], sets, groupings));
        return keys.Count == 0 ? new Placement(node) : exchanges.Partitioned(node, keys);
    }

    private static List<string> Describe(AggregateNode aggregate, AggregatePlan plan)
    {
        var calls = aggregate.Calls.Where(call => !GroupBinder.IsGrouping(call.Value));
        List<string> lines = [.. calls.Zip(plan.Kinds, (call, kind) => $"{call.Value.Title}: {kind}")];
        if (aggregate.Groups.Count > 0)
        {
            var sets = aggregate.Sets.Count > 1 ? $" in {aggregate.Sets.Count} grouping sets" : "";
            lines.Insert(0, $"groups by {string.Join(", ", aggregate.Groups.Select(group => group.Value.Title))}{sets}");
        }

        return lines;
    }
}
