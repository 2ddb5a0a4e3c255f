namespace Pipeline.Sql;

/// <summary>Selects the values at given positions in the order of each group, without sorting or shuffling all rows.</summary>
/// <remarks>
/// A histogram over <see cref="RangeBuckets"/> shows which bucket has a position, and how many of its values follow that. Another pass then
/// collects only those buckets. It leaves out a bucket's minimum: a frequent value is one of the bounds, and may have any number of rows.
/// </remarks>
internal sealed class OrderStatistics(Distributor distributor, IReadOnlyList<Assignment> groups)
{
    private readonly List<Variable> _variables = [];
    private readonly List<Rank> _ranks = [];

    private ExpressionCompiler Compiler => distributor.Compiler;

    private List<Assignment> Keys => [.. groups.Select(group => Assignment.Keep(group.Column))];

    /// <summary>The column for a group's number of values, without nulls.</summary>
    public PlanColumn Count(string value) => VariableOf(value).Count;

    /// <summary>The column for the value at a position, which counts from 1 and follows from the number of values.</summary>
    public PlanColumn At(string value, Func<PlanColumn, string> position)
    {
        var variable = VariableOf(value);
        var sql = position(variable.Count);
        if (_ranks.Find(rank => rank.Position == sql) is { } known) return known.Result;
        _ranks.Add(new Rank(variable, sql, Compiler.NewColumn("quantile", variable.Value.Column.Type)));
        return _ranks[^1].Result;
    }

    /// <summary>A row for each group, with its keys and the columns that were asked for. Any task can compute them.</summary>
    /// <param name="input">Rows that are the same each time they are read.</param>
    public Placement Place(Placement input)
    {
        var rows = input.Then(own => new ProjectNode(own, [.. groups, .. _variables.Select(variable => variable.Value)]), _ => null);
        var (table, targets) = FindTargets(rows);
        var stored = new ExchangeNode(table, 0, []) { IsShared = true };
        var picks = Define(targets.Select(target => $"list_reverse_sort(list({target.Value}) FILTER ({target.Condition}))"
            + $"[CAST(min({target.Following}) AS BIGINT) + 1]"));

        var candidates = Join(rows, stored)
            .Then(own => own.Where([Compiler.FromText(string.Join(" OR ", targets.Select(target => target.Condition)))]))
            .Then(own => own.Select(rows.Plan.Columns));
        var picked = Join(Collect(candidates), stored).Then(own => new AggregateNode(own, Keys, picks), _ => null);
        var results = _ranks.Select((rank, i) =>
            new Assignment(rank.Result, Compiler.FromText($"coalesce({picks[i].Column}, {targets[i].Min})")));
        return Join(new Placement(stored), Gather(picked)).Then(own => own.Extend([.. results]));
    }

    /// <summary>Adds to some rows the other columns of a table with at most one row for each group, and exactly one without keys.</summary>
    public Placement Join(Placement rows, PlanNode table)
    {
        var copies = groups.ToDictionary(group => group.Column, group => Compiler.CopyOf(group.Column));
        var renamed = table.Rename([.. table.Columns.Select(column => copies.GetValueOrDefault(column, column))]);
        List<SqlExpr> equal = [.. copies.Select(key => SqlExpr.Compare(SqlExpr.NotDistinct, SqlExpr.Of(key.Key), SqlExpr.Of(key.Value)))];
        var kind = groups.Count == 0 ? JoinKind.Inner : JoinKind.Left;
        return rows.Then(own => new JoinNode(own, renamed, kind, JoinMethod.Regular, equal) { RightReadsLeft = true });
    }

    // For results that are small by construction, which no estimate would show.
    private static PlanNode Gather(Placement rows) => rows.IsSingle ? rows.Plan
        : SetNode.Concat([.. rows.Fragments.Select(fragment => new ExchangeNode(fragment.Root, fragment.Tasks, []))]);

    private Placement Collect(Placement candidates) => groups.Count == 0 ? new Placement(Gather(candidates))
        : distributor.Exchanges.Hash(candidates, distributor.Exchanges.KeysOf(Keys.Select(key => key.Value)));

    private (PlanNode Table, List<Target> Targets) FindTargets(Placement rows)
    {
        var ranges = new RangeBuckets(distributor);
        var orders = _variables.ConvertAll(variable =>
            Ordering.Place(groups.Append(variable.Value).Select(key => (key.Column.Name, "ASC NULLS LAST"))));
        var (numbered, buckets) = ranges.Number(rows, orders, ranges.CountFor(rows, _ranks.Count), RangeBuckets.SampledPerBucket);
        List<Assignment> totals = [], counts = [], windows = [], calls = [];
        var partition = groups.Count == 0 ? "" : $"PARTITION BY {string.Join(", ", groups.Select(group => group.Column))} ";
        var targets = new Dictionary<Rank, Target>();
        foreach (var (variable, bucket) in _variables.Zip(buckets))
        {
            var value = variable.Value.Column;
            var states = Add(totals, $"count({value})", $"min({value})", $"max({value})");

            // The bucket is null in the grouping sets of the other variables.
            var count = Add(counts, $"CASE WHEN {bucket} IS NULL THEN 0 ELSE {states[0]} END")[0];
            var upTo = Add(windows, $"sum({count}) OVER ({partition}ORDER BY {bucket})")[0];
            windows.Add(new Assignment(variable.Count, Compiler.FromText($"CAST(sum({count}) OVER ({partition}) AS BIGINT)")));
            calls.Add(new Assignment(variable.Count, Compiler.FromText($"min({variable.Count})")));
            foreach (var rank in _ranks.Where(rank => rank.Variable == variable))
            {
                var has = $"FILTER ({rank.Position} BETWEEN {upTo} - {count} + 1 AND {upTo})";
                var following = $"CAST({upTo} - ({rank.Position}) AS BIGINT)";
                var found = Add(calls, $"min({states[1]}) {has}", $"min({states[2]}) {has}", $"min({following}) {has}");
                targets[rank] = new Target(value, found[0], found[1], found[2]);
            }
        }

        var table = new AggregateNode(new WindowNode(Histogram(numbered, buckets, totals).Extend(counts), windows), Keys, calls);
        return (table, _ranks.ConvertAll(rank => targets[rank]));
    }

    private PlanNode Histogram(Placement numbered, List<PlanColumn> buckets, List<Assignment> calls)
    {
        List<IReadOnlyList<int>> sets =
            [.. buckets.Select((_, i) => (IReadOnlyList<int>)[.. Enumerable.Range(0, groups.Count), groups.Count + i])];
        var histogram = new AggregateNode(numbered.Plan, [.. Keys, .. buckets.Select(Assignment.Keep)], sets, calls);
        return distributor.Aggregates.PlaceFewGroups(histogram, numbered).Plan;
    }

    private Variable VariableOf(string value)
    {
        if (_variables.Find(variable => variable.Value.Value.Text == value) is { } known) return known;
        _variables.Add(new Variable(Compiler.Define([Compiler.FromText(value)], areRowWise: true)[0], Compiler.NewColumn("n", "BIGINT")));
        return _variables[^1];
    }

    private IReadOnlyList<Assignment> Define(IEnumerable<string> values) =>
        Compiler.Define([.. values.Select(Compiler.FromText)], areRowWise: false);

    private List<PlanColumn> Add(List<Assignment> items, params string[] values)
    {
        items.AddRange(Define(values));
        return items[^values.Length..].ConvertAll(item => item.Column);
    }

    private sealed record Variable(Assignment Value, PlanColumn Count);

    private sealed record Rank(Variable Variable, string Position, PlanColumn Result);

    // The bucket that has a rank: its extremes, and how many of its values follow that rank.
    private sealed record Target(PlanColumn Value, PlanColumn Min, PlanColumn Max, PlanColumn Following)
    {
        public string Condition => $"({Value} > {Min} AND {Value} <= {Max})";
    }
}
