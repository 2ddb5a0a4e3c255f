namespace Pipeline.Sql;

/// <summary>Moves conditions as close to the scans as they can go, so that they prune files and shrink what is shuffled.</summary>
internal sealed class PredicatePushdown(bool pushesHaving)
{
    // Substituting expressions into each other can double a condition at every level.
    private const int MaxSubstitutedLength = 2_000;

    private readonly Dictionary<SharedPlan, List<IReadOnlyList<SqlExpr>>> _references = [];

    /// <param name="plan">The plan.</param>
    /// <param name="shared">Its CTEs, each after those that it reads. Each is filtered to the rows that some reference needs.</param>
    /// <param name="pushesHaving">Whether conditions on grouping keys move below their aggregation.</param>
    public static PlanNode Run(PlanNode plan, IReadOnlyList<SharedPlan> shared, bool pushesHaving)
    {
        var rule = new PredicatePushdown(pushesHaving);
        plan = rule.Push(plan, []);
        foreach (var cte in shared.Reverse())
        {
            var references = rule._references.GetValueOrDefault(cte) ?? [[]];
            var needed = references.Exists(conditions => conditions.Count == 0) ? null : SqlExpr.Any(references.Select(SqlExpr.All));
            cte.Root = rule.Push(cte.Root, needed is null ? [] : [.. Simplify(needed), .. ImpliedByColumn(needed)]);
        }

        return plan;
    }

    // (a AND b) OR (a AND c) is a AND (b OR c), which shows the join key of TPC-H 19.
    private static IEnumerable<SqlExpr> Simplify(SqlExpr condition) => condition.Conjuncts().SelectMany(conjunct =>
    {
        if (conjunct.Kind != SqlExpr.Or || conjunct.IsVolatile) return [conjunct];
        var common = conjunct.Operands.Select(operand => operand.Conjuncts()).Aggregate(Enumerable.Intersect).ToList();
        if (common.Count == 0) return [conjunct];
        var rests = conjunct.Operands.Select(operand => operand.Conjuncts().Except(common).ToList()).ToList();
        return rests.Exists(rest => rest.Count == 0) ? common : [.. common, SqlExpr.Any(rests.Select(SqlExpr.All))];
    });

    // What a disjunction says about some columns alone.
    private static IEnumerable<SqlExpr> Implied(SqlExpr condition, HashSet<PlanColumn> columns)
    {
        if (condition.Kind != SqlExpr.Or) return [];
        var parts = condition.Operands.Select(operand => operand.Conjuncts().Where(c => c.IsOver(columns) && !c.IsVolatile).ToList())
            .ToList();
        return parts.Exists(part => part.Count == 0) ? [] : [SqlExpr.Any(parts.Select(SqlExpr.All))];
    }

    private static IEnumerable<SqlExpr> ImpliedByColumn(SqlExpr condition) => condition.Columns.SelectMany(c => Implied(condition, [c]));

    // a = b AND a > 5 implies b > 5, for types whose equal values are identical.
    private static List<SqlExpr> Transitive(IEnumerable<SqlExpr> conditions, IEnumerable<SqlExpr> equalities)
    {
        var pairs = equalities.Where(c =>
            c.Kind == SqlExpr.Equal && c.Columns.Count == 2 && c.Operands.All(side => side.AsColumn is not null))
            .Select(c => c.Columns).Where(pair => pair[0].Type == pair[1].Type)
            .Where(pair => JoinKey.HashedAs(pair[0].Type) is "BIGINT" or "DATE" or "TIMESTAMP")
            .SelectMany(pair => new[] { (From: pair[0], To: pair[1]), (From: pair[1], To: pair[0]) }).ToLookup(pair => pair.From);
        return [.. conditions.Where(c => c is { Subject: not null, Columns: [_], IsVolatile: false })
            .SelectMany(c => pairs[c.Subject!].SelectMany(pair => Translate([c], [pair])))];
    }

    private PlanNode Push(PlanNode node, IReadOnlyList<SqlExpr> conditions)
    {
        // Correlated conditions stay above the part of a subquery that is not correlated, which can then be a stage.
        var (movable, fixedHere) = Split(conditions.Distinct(), node.Columns);
        return (node switch
        {
            FilterNode filter => Push(filter.Input, [.. filter.Conditions.SelectMany(Simplify), .. movable]),
            ScanNode scan => scan with { Conditions = [.. scan.Conditions, .. movable] },
            ProjectNode project => Through(project, project.Items, movable),
            AggregateNode aggregate => Through(aggregate, pushesHaving ? aggregate.CommonGroups : [], movable),
            WindowNode window => Through(window, window.CommonKeys.Select(key => key.AsColumn).OfType<PlanColumn>(), movable),
            UnnestNode or DistinctNode { On: [] } or SortNode { Limit: "" } => Through(node, node.Inputs[0].Columns, movable),
            ApplyNode apply => Through(apply, apply.Input.Columns, movable),
            InnerJoinNode join => PushInner(join, movable),
            JoinNode join => PushJoin(join, movable),
            SetNode set => set.MapInputs(side => Push(side, Translate(movable, set.Output.Zip(side.Columns)))),
            SharedNode shared => Record(shared, movable),
            _ => node.MapInputs(input => Push(input, [])).Where(movable),
        }).Where(fixedHere);
    }

    private static (List<SqlExpr> Over, List<SqlExpr> Others) Split(IEnumerable<SqlExpr> conditions, IEnumerable<PlanColumn> columns)
    {
        var set = new Lazy<HashSet<PlanColumn>>(() => [.. columns]);
        var split = conditions.ToLookup(condition => !condition.IsVolatile && condition.IsOver(set.Value));
        return ([.. split[true]], [.. split[false]]);
    }

    private static List<SqlExpr> Translate(List<SqlExpr> conditions, IEnumerable<(PlanColumn From, PlanColumn To)> columns)
    {
        var values = columns.ToDictionary(pair => pair.From, pair => SqlExpr.Of(pair.To));
        return conditions.ConvertAll(condition => condition.Substitute(values));
    }

    private PlanNode Through(PlanNode node, IEnumerable<PlanColumn> columns, List<SqlExpr> conditions) =>
        Through(node, columns.Distinct().Select(Assignment.Keep), conditions);

    private PlanNode Through(PlanNode node, IEnumerable<Assignment> items, List<SqlExpr> conditions)
    {
        var values = items.Where(item => !item.Value.IsVolatile && item.Value.Text.Length <= MaxSubstitutedLength)
            .ToDictionary(item => item.Column, item => item.Value);
        var (below, above) = Split(conditions, values.Keys);
        above.AddRange(below.Where(IsTooLong));
        List<SqlExpr> pushed = [.. below.Where(condition => !IsTooLong(condition)).Select(condition => condition.Substitute(values))];
        var first = node.Inputs[0];
        return node.MapInputs(input => Push(input, ReferenceEquals(input, first) ? pushed : [])).Where(above);

        bool IsTooLong(SqlExpr condition) =>
            condition.Text.Length > MaxSubstitutedLength && condition.Columns.Any(column => values[column].AsColumn is null);
    }

    private PlanNode PushInner(InnerJoinNode join, List<SqlExpr> conditions)
    {
        var (rest, above) = Split(join.Conditions.SelectMany(Simplify).Concat(conditions).Distinct(), join.Columns);
        rest.AddRange(Transitive(rest, rest));
        var inputs = new List<PlanNode>();
        foreach (var input in join.Relations)
        {
            var columns = input.Columns.ToHashSet();
            (var own, rest) = Split(rest, columns);
            inputs.Add(Push(input, [.. own, .. rest.SelectMany(condition => Implied(condition, columns))]));
            if (inputs[^1] is not SharedNode and not FilterNode { Input: SharedNode }) continue;
            var shared = inputs[^1] as SharedNode ?? (SharedNode)inputs[^1].Inputs[0];
            var keys = rest.Where(c => c.Kind == SqlExpr.Equal).SelectMany(c => c.Operands).Select(key => key.AsColumn).ToHashSet();
            if (shared.Plan.JoinKeys.Count == 0)
                shared.Plan.JoinKeys = [.. shared.Read.Where(read => keys.Contains(read.Column)).Select(read => read.Position)];
        }

        return InnerJoinNode.Of(inputs, rest).Where(above);
    }

    private PlanNode PushJoin(JoinNode join, List<SqlExpr> conditions)
    {
        var isRegular = join.Method == JoinMethod.Regular;
        var right = join.Right.Columns.ToHashSet();
        // No row without a match passes a comparison with a column of the right side.
        if (isRegular && join.Kind == JoinKind.Left && conditions.Exists(c => c.Subject is { } column && right.Contains(column)))
            return PushInner(InnerJoinNode.Of([join.Left, join.Right], join.Conditions), conditions);
        var (ofLeft, above) = Split(conditions, join.IsRowWiseOnLeft ? join.Left.Columns : []);
        var (ofRight, on) = isRegular && join.IsRowWiseOnLeft
            ? Split(join.Conditions.SelectMany(Simplify).Concat(Transitive(ofLeft, join.Conditions).Where(c => c.IsOver(right))), right)
            : ([], [.. join.Conditions]);
        return (join with { Left = Push(join.Left, ofLeft), Right = Push(join.Right, ofRight), Conditions = on }).Where(above);
    }

    private PlanNode Record(SharedNode node, List<SqlExpr> conditions)
    {
        var columns = node.Plan.Root.Columns;
        if (!_references.TryGetValue(node.Plan, out var references)) _references[node.Plan] = references = [];
        references.Add(Translate(conditions, node.Read.Select(read => (read.Column, columns[read.Position]))));
        return node.Where(conditions);
    }
}
