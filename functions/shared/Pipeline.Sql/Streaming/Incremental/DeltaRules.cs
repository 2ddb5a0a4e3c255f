using static Pipeline.Sql.DeltaWriter;
using static Pipeline.Sql.IncrementalPlan;

namespace Pipeline.Sql;

/// <summary>
/// Derives the changes of each operator from those of its inputs. Stateless operators pass changes on, joins look them up in the other
/// side, and any other operator is materialized, and computed again for the keys that have changed.
/// <code>
/// select region, median(x) from orders o join shops s on s.id = o.shop group by region
///
/// Δjoin   = Δorders ⋈ (shops before) + (orders after) ⋈ Δshops
/// Δresult = for the regions in Δjoin: their medians over the join, less their stored medians
/// </code>
/// </summary>
/// <param name="shape">Knows which tables change.</param>
/// <param name="sources">The rows of these tables.</param>
internal sealed class DeltaRules(StreamShape shape, IReadOnlyList<CurrentRows> sources)
{
    // The changes of a join take a statement for each subset of its inputs.
    private const int MaxJoined = 6;

    private readonly DeltaWriter _writer = new(shape.Compiler);
    private bool _recomputes;

    /// <summary>Plans the maintenance of a result. One that cannot be split is computed again after each change.</summary>
    public IncrementalPlan Plan(PlanNode root, bool canSplit)
    {
        canSplit = canSplit && shape.Stateful(root).TrueForAll(CanBeMaterialized);
        if (!canSplit) root = new ProjectNode(root, [.. root.Columns.Select(AsEmitted)]);
        var flow = canSplit && shape.Changes(root) ? Of(root) : Whole(root);
        var changes = SqlNode.Writer.Write(flow.Changes!, [.. root.Columns.Select((_, i) => SplitNames.Column(i)), Weight]);
        return new IncrementalPlan(sources, _writer.Build, _writer.Update, SqlNode.Result(flow.Rows), changes)
        {
            ClockChanges = [.. shape.Scans(root).Where(ReadsClock).Select(scan => Select(MovedByClock(scan)))],
            Description = _recomputes ? ["reads all rows of a step again when one of them changes"] : [],
        };
    }

    private Flow Of(PlanNode node) => node switch
    {
        _ when !shape.Changes(node) => new Flow(node, null),
        ScanNode source => new Flow(Rows(source), Changes(source)),
        FilterNode filter when WindowBelow(filter) is { } window => Recompute(filter, window, [window.CommonKeys]),
        SetNode { IsUnion: true } union => Union(union),
        _ when shape.IsStateless(node) => Stateless(node),
        InnerJoinNode join when join.Inputs.Count(shape.Changes) <= MaxJoined => Inner(join),
        JoinNode { Method: JoinMethod.Regular, Kind: JoinKind.Right } join =>
            Of((join with { Left = join.Right, Right = join.Left, Kind = JoinKind.Left }).Select(join.Columns)),
        JoinNode { Method: JoinMethod.Regular or JoinMethod.Asof } join => Join(join),
        AggregateNode aggregate => Aggregate(aggregate),
        WindowNode window => Recompute(window, window, [window.CommonKeys]),
        DistinctNode distinct => Recompute(distinct, distinct, [distinct.Keys]),
        SetNode set => Recompute(set, set, [.. set.Sides.Select(side => Values(side.Columns))], Values(set.Output)),
        SortNode sort => Recompute(sort, sort, [[]]),
        _ => Whole(node),
    };

    private static List<SqlExpr> Values(IEnumerable<PlanColumn> columns) => [.. columns.Select(SqlExpr.Of)];

    // Only the rows that pass the filter are materialized, as for a top N.
    private static WindowNode? WindowBelow(FilterNode filter) =>
        (filter.Input is ProjectNode project && project.Items.All(item => item.Value.AsColumn == item.Column)
            ? project.Input : filter.Input)
            is WindowNode window && window.CommonKeys.All(key => key.Columns.All(filter.Columns.Contains)) ? window : null;

    private static PlanNode With(PlanNode node, IEnumerable<PlanNode> inputs)
    {
        var queue = new Queue<PlanNode>(inputs);
        return node.MapInputs(_ => queue.Dequeue());
    }

    private static bool ReadsClock(ScanNode scan) => scan.Conditions.Any(TemporalFilter.ReadsClock);

    private static bool IsStorable(string type) => ParquetCarrier.Exact(type) is not null;

    // A table cannot hold a tuple such as (a, b), neither in the rows of an operator nor in its keys.
    private bool CanBeMaterialized(PlanNode node)
    {
        var keys = node is WindowNode window ? window.CommonKeys
            : [.. (node as JoinNode)?.Conditions.SelectMany(c => c.Conjuncts()).SelectMany(c => c.Operands) ?? []];
        return node.Inputs.Append(node).SelectMany(own => own.Columns).All(column => IsStorable(column.Type))
            && shape.Compiler.TryTypes(keys, ExpressionCompiler.Stub)?.All(IsStorable) == true;
    }

    // A tuple is emitted as a string. A string loses its collation, under which a change from 'a' to 'A' would cancel itself.
    private Assignment AsEmitted(PlanColumn column)
    {
        if (column.Type != "VARCHAR" && IsStorable(column.Type)) return Assignment.Keep(column);
        var value = shape.Compiler.FromText($"decode(encode(CAST({column} AS VARCHAR)))");
        return new Assignment(shape.Compiler.NewColumn(column.Title, "VARCHAR"), value);
    }

    private PlanNode Rows(ScanNode scan) => SqlNode.Scan(scan, sources[shape.SourceOf(scan)].Table, sources[shape.SourceOf(scan)].ValueOf);

    private PlanNode MovedByClock(ScanNode scan) =>
        Rows(scan with { Conditions = [shape.Compiler.FromText($"{TemporalFilter.Weight(scan)} <> 0")] });

    private PlanNode Changes(ScanNode scan)
    {
        var source = sources[shape.SourceOf(scan)];
        var weight = _writer.NewWeight();
        var changes = SqlNode.Scan(TemporalFilter.Before(scan), source.Changes, source.ValueOf, weight);
        if (!ReadsClock(scan)) return changes;
        return SetNode.Concat([changes, MovedByClock(scan).Extend(new Assignment(weight, TemporalFilter.Weight(scan)))]);
    }

    private Flow Stateless(PlanNode node)
    {
        var inputs = node.Inputs.Select(Of).ToList();
        var rows = With(node, inputs.Select(input => input.Rows));
        if (node is SortNode) return inputs[0] with { Rows = rows };
        var weight = inputs.Single(input => input.Changes is not null).Changes!.Columns[^1];
        var changes = With(node, inputs.Select(input => input.Changes ?? input.Rows)) switch
        {
            ProjectNode project => project with { Items = [.. project.Items, Assignment.Keep(weight)] },
            InnerJoinNode join => join with { Output = null },
            var other => other,
        };
        return new Flow(rows, changes.Select([.. rows.Columns, weight]));
    }

    private Flow Union(SetNode union)
    {
        var sides = union.Sides.Select(Of).ToList();
        var changes = sides.Select(side => side.Changes).OfType<PlanNode>();
        return new Flow(
            union with { Sides = sides.ConvertAll(side => side.Rows) },
            new SetNode(union.Operator, [.. changes], [.. union.Output, _writer.NewWeight()]));
    }

    // The change of A ⋈ B is ΔA ⋈ (B before) + (A after) ⋈ ΔB, and likewise for more inputs.
    private Flow Inner(InnerJoinNode join)
    {
        var inputs = join.Relations.Select(Of).ToList();
        var rows = join with { Relations = inputs.ConvertAll(input => input.Rows) };
        var table = _writer.Store($"SELECT {Names(rows)}, 1 AS {Weight} FROM ({Select(rows)}) LIMIT 0");
        foreach (var (at, changed) in inputs.Index().Where(input => input.Item.Changes is not null))
        {
            // "Before" is "after" less the changes. Writing each combination apart leaves every input a plain scan.
            IEnumerable<(List<PlanNode> Relations, string Weight)> terms = [([], $"{changed.Changes!.Columns[^1]}")];
            foreach (var (i, input) in inputs.Index())
            {
                var isBefore = i > at && input.Changes is not null;
                terms = terms.SelectMany(term => new (List<PlanNode>, string)[]
                {
                    ([.. term.Relations, i == at ? changed.Changes : input.Rows], term.Weight),
                    ([.. term.Relations, input.Changes!], $"{term.Weight} * -{input.Changes?.Columns[^1]}"),
                }.Take(isBefore ? 2 : 1)).ToList();
            }

            _writer.Update.AddRange(terms.Select(term => new UpdateStep($"INSERT INTO {table} SELECT {Names(rows)}, {term.Weight} "
                + $"FROM ({SqlNode.Writer.Write(join with { Relations = term.Relations, Output = null })})")));
        }

        var weight = _writer.NewWeight();
        return new Flow(rows, new SqlNode($"SELECT * RENAME ({Weight} AS {weight}) FROM {table}", [.. rows.Columns, weight]));
    }

    private Flow Join(JoinNode join)
    {
        var keys = JoinKey.Find(shape.Compiler, join.Conditions.SelectMany(c => c.Conjuncts()), join.Left.Columns, join.Right.Columns)
            .FindAll(key => !key.IsCoerced && (join.IsRowWiseOnLeft || (key.Left.AsColumn is not null && key.Right.AsColumn is not null)));
        var (left, right) = (keys.ConvertAll(key => key.Left), keys.ConvertAll(key => key.Right));
        if (join is { IsRowWiseOnLeft: true, Method: JoinMethod.Regular }) return Outer(join, left, right);
        var key = join.IsRowWiseOnLeft ? left : keys.ConvertAll(k => SqlExpr.Over($"coalesce({k.Left}, {k.Right})", k.Left, k.Right));
        return Recompute(join, join, [left, right], key);
    }

    // Left, semi and anti joins: ΔL ⟕ (R after), and for the keys of ΔR, (L before) ⟕ (R after) − (L before) ⟕ (R before).
    private Flow Outer(JoinNode join, List<SqlExpr> leftKey, List<SqlExpr> rightKey)
    {
        var (left, right) = (Of(join.Left), Of(join.Right));
        _recomputes |= leftKey.Count == 0;
        var rows = join with { Left = left.Rows, Right = right.Rows };
        var keys = _writer.Keys([(right, rightKey)]);
        var (weight, after) = (_writer.NewWeight(), Restrict(right.Rows, Numbered(rightKey), keys));
        var leftBefore = new SqlNode(
            $"SELECT * RENAME ({Weight} AS {weight}) FROM {_writer.Store(Before(left, leftKey))}", [.. left.Rows.Columns, weight]);
        var rightBefore = new SqlNode(
            Consolidate(Before(right, rightKey), right.Rows.Columns.Distinct().Select(column => column.Name)), right.Rows.Columns);
        List<string> terms = [Term(leftBefore, after, $"{weight}"), Term(leftBefore, rightBefore, $"-{weight}")];
        if (left.Changes is { } changes) terms.Add(Term(changes, right.Rows, $"{changes.Columns[^1]}"));
        return _writer.WithChanges(rows, string.Join(" UNION ALL ", terms));

        string Term(PlanNode one, PlanNode other, string value) =>
            $"SELECT {Names(rows)}, {value} AS {Weight} FROM ({SqlNode.Writer.Write(join with { Left = one, Right = other })})";

        string Before(Flow input, List<SqlExpr> key) =>
            $"SELECT {Names(input.Rows)}, 1 AS {Weight} FROM ({Select(Restrict(input.Rows, Numbered(key), keys))})" + (input.Changes is null
                ? ""
                : $" UNION ALL SELECT {Names(input.Rows)}, -{input.Changes.Columns[^1]} "
                    + $"FROM ({Select(Restrict(input.Changes, Numbered(key), keys))})");
    }

    private Flow Aggregate(AggregateNode node) => RetractingAggregate.Of(node, shape.Compiler) is { } aggregate
        ? aggregate.Plan(Of(node.Input), _writer)
        : Recompute(node, node, [[.. node.CommonGroups.Select(group => group.Value)]], Values(node.CommonGroups.Select(g => g.Column)));

    /// <param name="node">What is materialized: <paramref name="stateful"/>, or a filter above it.</param>
    /// <param name="stateful">The operator.</param>
    /// <param name="inputKeys">For each of its inputs, the key within which it works.</param>
    /// <param name="outputKey">The same over its output; by default that of its first input.</param>
    private Flow Recompute(
        PlanNode node, PlanNode stateful, IReadOnlyList<IReadOnlyList<SqlExpr>> inputKeys, IReadOnlyList<SqlExpr>? outputKey = null)
    {
        var inputs = stateful.Inputs.Select(Of).ToList();
        _recomputes |= inputKeys[0].Count == 0;
        var stored = _writer.Materialize(Over(inputs.Select(input => input.Rows)));
        var keys = _writer.Keys(inputs.Zip(inputKeys));
        return Refill(stored, Over(inputs.Zip(inputKeys, (input, key) => Restrict(input.Rows, Numbered(key), keys))),
            outputKey ?? inputKeys[0], keys);

        PlanNode Over(IEnumerable<PlanNode> rows) =>
            StreamShape.Replace(node, own => ReferenceEquals(own, stateful) ? With(stateful, rows) : null);
    }

    // Its inputs may be correlated, so they are not materialized apart.
    private Flow Whole(PlanNode node)
    {
        _recomputes = true;
        var rows = StreamShape.Replace(node, own => shape.SourceOf(own) >= 0 ? Rows((ScanNode)own) : null);
        return Refill(_writer.Materialize(rows), rows, [], _writer.Store($"SELECT 1 AS {SplitNames.None}"));
    }

    private Flow Refill((PlanNode Rows, string Table) stored, PlanNode rows, IReadOnlyList<SqlExpr> key, string keys)
    {
        var fresh = _writer.Store($"FROM {stored.Table} LIMIT 0");
        _writer.Update.Add(new UpdateStep($"INSERT INTO {fresh} {Select(rows)}", keys));
        return _writer.Replace(stored, key, keys, fresh);
    }
}
