namespace Pipeline.Sql;

/// <summary>Range-partitions rows in the middle of a plan. A sample gives the bounds of buckets, and rows are shuffled by theirs.</summary>
internal sealed class RangeBuckets(Distributor distributor)
{
    // Buckets are hash-partitioned, so partitions are even only if each has several.
    private const int BucketsPerTask = 4;
    private const int MinBuckets = 16;
    private const int MaxBuckets = 1 << 20;
    private const int SampledPerBucket = 8;
    private const int SampledRowBytes = 16;

    private ExpressionCompiler Compiler => distributor.Compiler;

    /// <summary>Adds a column whose numbers rise with the order. Rows that are peers in it have the same number.</summary>
    /// <param name="input">The rows. They are computed twice, but only the second time counts.</param>
    /// <param name="place">The SQL of a row's <see cref="Ordering.Place"/>.</param>
    /// <returns>The stored rows, which several stages may read, and the column.</returns>
    public (Placement Rows, PlanColumn Bucket) Place(Placement input, string place)
    {
        var exchanges = distributor.Exchanges;
        var tasks = exchanges.Estimator.MaxBytes(input.Plan) / exchanges.Sizes.TaskBytes;
        var buckets = (int)Math.Clamp(BucketsPerTask * tasks, MinBuckets, MaxBuckets);
        var (bucketed, bucket) = Number(input, place, buckets, SampledPerBucket);
        var hashKey = exchanges.KeyOf(SqlExpr.Of(bucket), "BIGINT") with { Title = "ranges of a window's order" };
        return (exchanges.Hash(bucketed, [hashKey], isShared: true), bucket);
    }

    /// <summary>Adds that column, with numbers from 0 to <paramref name="buckets"/>, and leaves the rows where they are.</summary>
    public (Placement Rows, PlanColumn Bucket) Number(Placement input, string place, int buckets, int sampledPerBucket)
    {
        var key = new Assignment(Compiler.NewColumn("place", "BLOB"), Compiler.FromText(place));
        var keyed = input.Then(rows => rows.Extend(key));

        // One task sorts the sample.
        var (estimator, keys) = (distributor.Exchanges.Estimator, input.Plan.Select(key.Value.Columns));
        var fitting = 2 * distributor.Exchanges.Sizes.TaskBytes / (SampledRowBytes + (estimator.Bytes(keys) / estimator.Rows(keys)));
        var size = (long)Math.Clamp(fitting, 2.0 * buckets, (double)sampledPerBucket * buckets);
        var (start, number) = (Compiler.NewColumn("start", "BLOB"), Compiler.NewColumn("range", "BIGINT"));
        var bounds = new OpaqueNode(
            new SqlExpr(BoundsSql(buckets), []), [start, number], [(Sample(keyed, key.Column, size), ["place"])]);
        var broadcast = new ExchangeNode(bounds, 0, []) { IsShared = true };
        var bucket = Compiler.Define([Compiler.FromText($"coalesce({number}, 0)") with { MaxDistinct = buckets }], areRowWise: false)[0];
        var bucketed = keyed.Then(rows => new ProjectNode(
            new JoinNode(rows, broadcast, JoinKind.Left, JoinMethod.Asof, [Compiler.FromText($"{key.Column} >= {start}")]),
            [.. input.Plan.Columns.Select(Assignment.Keep), bucket]));
        return (bucketed, bucket.Column);
    }

    private static string BoundsSql(int buckets) => "SELECT min(place), tile FROM "
        + $"(SELECT place, ntile({SqlText.Number(buckets)}) OVER (ORDER BY place) AS tile FROM {SplitNames.Input(0)}) GROUP BY tile"
        + " QUALIFY row_number() OVER (PARTITION BY min(place) ORDER BY tile) = 1";

    private PlanNode Sample(Placement keyed, PlanColumn place, long size)
    {
        var random = RandomValues.NewKey(Compiler);
        var drawn = keyed.Then(rows => new ProjectNode(rows, [Assignment.Keep(place), random]), _ => null);
        // Each task draws its share, and a little more. With the whole size from each, the samples would not fit their merges.
        if (!drawn.IsSingle) drawn = drawn.Then(Top(drawn.Plan, Math.Min(size, 1 + (5 * size / (4 * drawn.Tasks)))));
        return distributor.PlaceSort(Top(drawn.Plan, size), drawn).Plan.Select([place]);

        SortNode Top(PlanNode rows, long count) => new(rows, [SortKey.By(random.Column)], $" LIMIT {SqlText.Number(count)}", count);
    }
}
