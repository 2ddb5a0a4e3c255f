namespace Pipeline.Sql;

/// <summary>
/// Sorts a result that is too large for one level of tasks. A sample fixes the ranges beforehand, so that rows can travel through a shuffle
/// of two levels.
/// </summary>
internal sealed class LargeSortRule(Distributor distributor)
{
    private const int RangesPerTask = 2;
    private const int SampledPerRange = 32;

    // Each level divides the rows by at most this.
    private const int MaxFanOut = 1_000;

    // A task writes a file for each of so many partitions, and none of them is small.
    private const int FewPartitions = 32;

    private Exchanges Exchanges => distributor.Exchanges;

    /// <summary>The rows in tasks whose outputs follow each other in the order; null if one level will do.</summary>
    public Placement? TryPlace(Placement input, IReadOnlyList<SortKey> order)
    {
        var sizes = Exchanges.Sizes;
        var tasks = Math.Min(Exchanges.Estimator.MaxBytes(input.Plan) / sizes.TaskBytes, 2.0 * input.Tasks);
        if (input.IsSingle || sizes.AlwaysShuffled || tasks <= sizes.MaxDirectPartitions) return null;
        var fanOut = (int)Math.Min(MaxFanOut, Math.Ceiling(Math.Sqrt(RangesPerTask * tasks)));
        var ranges = fanOut * fanOut;

        // A random last key spreads rows that tie over ranges.
        var tie = RandomValues.NewKey(distributor.Compiler);
        var place = Ordering.Place(order.Append(SortKey.By(tie.Column)).Select(key => (key.Value.Text, key.Direction)));
        var (numbered, numbers) = new RangeBuckets(distributor)
            .Number(input.Then(own => own.Extend(tie)), [place], ranges - 1, SampledPerRange);
        var range = numbers[0];
        var rows = numbered.Then(own => own.Select([.. input.Plan.Columns, range]));
        if (rows.Fragments.Count > 1) rows = Exchanges.Hash(rows, Exchanges.KeysOf([SqlExpr.Of(range)]));

        var key = Exchanges.KeyOf(SqlExpr.Of(range), "BIGINT") with { Title = "ranges of the order" };
        var exchange = new ExchangeNode(rows.Plan, rows.Tasks, [key]) { Ranges = ranges };
        return new Placement(new SortNode(exchange, order).Select(input.Plan.Columns), (int)tasks);
    }

    /// <summary>Brings the rows of each partition of a large output together, if every task would have a few rows of many.</summary>
    public Placement Cluster(Placement rows, IReadOnlyList<PlanColumn> partitionBy)
    {
        if (partitionBy.Count == 0 || Exchanges.Estimator.Distinct(partitionBy) <= FewPartitions) return rows;
        var isSorted = rows.Plan.OwnNodes().Any(node => node is SortNode);
        if (isSorted || !partitionBy.All(column => Ordering.HasPlace(column.Type)) || IsClustered()) return rows;
        return TryPlace(rows, [.. partitionBy.Select(column => SortKey.By(column))]) ?? rows;

        bool IsClustered() => rows.Fragments.All(fragment => fragment.Root.OwnNodes().Any(node => node is ScanNode { IsSplit: true }))
            && partitionBy.All(column => column.Origins is [var (table, name)] && column.Title == name
                && Exchanges.Sizes.Of(table).Clustered.Contains(name));
    }
}
