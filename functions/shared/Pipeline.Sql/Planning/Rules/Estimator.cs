namespace Pipeline.Sql;

/// <summary>
/// Estimates the size of what operators emit, from Parquet footers and the usual assumptions of uniformity and independence.
/// </summary>
internal sealed class Estimator(TableSizes sizes)
{
    // Footers say little about filters, so decisions that must not fail allow for this factor.
    private const double FilterError = 10;
    private const double UnknownRows = 1_000;

    // One outlier, such as the date 9999-12-31, makes any range look narrow.
    private const double MinRangeSelectivity = 0.02;

    private readonly Dictionary<PlanNode, (double Rows, double Unfiltered)> _rows = new(ReferenceEqualityComparer.Instance);

    public double Rows(PlanNode node) => Of(node).Rows;

    /// <summary>The share of its rows that filters leave.</summary>
    public double Selectivity(PlanNode node) => Of(node).Rows / Of(node).Unfiltered;

    /// <summary>The expected size as Parquet.</summary>
    public double Bytes(PlanNode node) => Rows(node) * Width(node.Columns);

    /// <summary>A pessimistic size as Parquet.</summary>
    public double MaxBytes(PlanNode node) => Math.Min(Of(node).Unfiltered, FilterError * Rows(node)) * Width(node.Columns);

    /// <summary>The bytes that a scan reads.</summary>
    public double BytesRead(ScanNode scan)
    {
        var table = sizes.Of(scan.Table.Name);
        return table.Rows == 0 ? table.Bytes : table.TotalRows * scan.Read.Sum(column => table.WidthOf(column.Title));
    }

    /// <summary>The number of distinct combinations of some columns; infinite if unknown.</summary>
    public double Distinct(IEnumerable<PlanColumn> columns)
    {
        var all = columns.ToLookup(column => double.IsFinite(column.MaxDistinct));
        return all[false].Any(column => column.Origins is null) ? double.PositiveInfinity
            : all[false].SelectMany(column => column.Origins!).Distinct().GroupBy(origin => origin.Table, origin => origin.Column)
                .Select(table => Math.Min(sizes.Of(table.Key).TotalRows, Product(table.Select(sizes.Of(table.Key).DistinctOf))))
                .Aggregate(Product(all[true].Select(column => column.MaxDistinct)), (a, b) => a * b);
    }

    private static double Product(IEnumerable<double> factors) => factors.Aggregate(1.0, (a, b) => a * b);

    private double Width(IEnumerable<PlanColumn> columns) => Math.Max(1, columns.Sum(column => column.Origins is null ? 6
        : column.Origins.Count == 0 ? 0 : Math.Max(1, column.Origins.Max(origin => sizes.Of(origin.Table).WidthOf(origin.Column)))));

    private (double Rows, double Unfiltered) Of(PlanNode node)
    {
        SqlNesting.EnsureStack();
        if (_rows.TryGetValue(node, out var known)) return known;
        var unfiltered = Math.Clamp(Estimate(node, input => Of(input).Unfiltered, _ => 1), 1, 1e30);
        return _rows[node] = (Math.Clamp(Estimate(node, Rows, selectivity => selectivity), 1, unfiltered), unfiltered);
    }

    private double Estimate(PlanNode node, Func<PlanNode, double> rows, Func<double, double> keep) => node switch
    {
        ScanNode scan => sizes.Of(scan.Table.Name).TotalRows * keep(ScanSelectivity(scan)),
        SharedNode shared => rows(shared.Plan.Root),
        FilterNode filter => rows(filter.Input) * keep(Product(filter.Conditions.Select(Selectivity))),
        UnnestNode unnest => 4 * rows(unnest.Input),
        AggregateNode aggregate => aggregate.Sets.Sum(set =>
            Math.Min(rows(aggregate.Input), Distinct(set.Select(key => aggregate.Groups[key].Column)))),
        MergeNode merge => rows(merge.Whole),
        DistinctNode distinct => Math.Min(rows(distinct.Input), Distinct(distinct.Keys.SelectMany(key => key.Columns))),
        SortNode { Top: { } top } sort => Math.Min(top, rows(sort.Input)),
        ApplyNode { Result: null } apply => rows(apply.Input) * keep(Matches(apply)),
        InnerJoinNode join => Join(join.Relations, join.Conditions, rows, keep),
        JoinNode { Method: JoinMethod.Regular, Kind: JoinKind.Semi } join =>
            Math.Min(rows(join.Left), Join(join.Inputs, join.Conditions, rows, keep)),
        JoinNode { Method: JoinMethod.Regular, Kind: not JoinKind.Anti } join => Math.Max(
            rows(join.Left) + (join.Kind == JoinKind.Full ? rows(join.Right) : 0), Join(join.Inputs, join.Conditions, rows, keep)),
        SetNode { IsUnion: true } => node.Inputs.Sum(rows),
        OpaqueNode { Output: [] } => 1,
        OpaqueNode => UnknownRows + node.Inputs.Sum(rows),
        _ => rows(node.Inputs[0]),
    };

    private double Matches(ApplyNode apply) => apply is { IsNegated: false, Comparison: "=" }
        && Distinct(apply.Operands.SelectMany(operand => operand.Columns)) is var values && double.IsFinite(values)
            ? Math.Min(1, Rows(apply.Subquery) / values) : 0.5;

    private double ScanSelectivity(ScanNode scan)
    {
        var bounds = sizes.Of(scan.Table.Name).Bounds;
        var ranges = scan.Conditions
            .ToLookup(c => c is { Range: not null, Subject.Title: var name } && bounds.ContainsKey(name) ? name : null);
        return Product(ranges[null].Select(Selectivity)) * Product(ranges.Where(column => column.Key is not null)
            .Select(column => Math.Max(MinRangeSelectivity, bounds[column.Key!].ShareIn(column.Select(c => c.Range!.Value)))));
    }

    private double Selectivity(SqlExpr condition) => condition.Kind switch
    {
        SqlExpr.And => Product(condition.Operands.Select(Selectivity)),
        SqlExpr.Or => Math.Min(1, condition.Operands.Sum(Selectivity)),
        SqlExpr.Equal or "COMPARE_IN" => Math.Min(0.9, condition.Values
            / (condition.Subject is { } column && Distinct([column]) is var values && double.IsFinite(values) ? values : 10)),
        "COMPARE_NOTEQUAL" or "COMPARE_NOT_IN" or "OPERATOR_IS_NOT_NULL" or "OPERATOR_NOT" => 0.9,
        "COMPARE_BETWEEN" or "OPERATOR_IS_NULL" or "FUNCTION" => 0.2,
        _ => 0.4,
    };

    // Each key value of the side with fewer of them is assumed to occur on the other side.
    private double Join(
        IReadOnlyList<PlanNode> inputs, IReadOnlyList<SqlExpr> conditions, Func<PlanNode, double> rows, Func<double, double> keep)
    {
        var result = rows(inputs[0]);
        var (joined, waiting) = (inputs[0].Columns.ToHashSet(), conditions.ToList());
        foreach (var input in inputs.Skip(1))
        {
            var keys = JoinKey.Pairs(waiting, joined, [.. input.Columns]).ToList();
            var left = Math.Min(result, Distinct(keys.SelectMany(key => key.Left.Columns)));
            var right = Math.Min(rows(input), Distinct(keys.SelectMany(key => key.Right.Columns)));
            // The columns of a composite key are seldom independent: assume a foreign key.
            result *= rows(input) / Math.Max(1, keys.Count > 1 ? CompositeKeys(keys, left, right) : Math.Max(left, right));
            joined.UnionWith(input.Columns);
            waiting.RemoveAll(condition => keys.Exists(key => key.Condition == condition));
        }

        return result * keep(Math.Pow(0.5, Math.Min(waiting.Count, 3)));
    }

    private double CompositeKeys(List<JoinKey> keys, double left, double right) => Math.Min(Math.Max(left, right), Math.Min(
        Distinct(keys.SelectMany(key => key.Left.Columns)), Distinct(keys.SelectMany(key => key.Right.Columns))));
}
