namespace Pipeline.Sql;

/// <summary>Range-partitions rows in the middle of a plan. A sample gives the bounds of buckets, and rows are shuffled by theirs.</summary>
internal sealed class RangeBuckets(Distributor distributor)
{
    // Buckets are hash-partitioned, so partitions are even only if each has several.
    private const int BucketsPerTask = 4;
    private const int MinBuckets = 16;
    private const int MaxBuckets = 1 << 20;
    private const int SampledPerBucket = 8;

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
        var key = new Assignment(Compiler.NewColumn("place", "BLOB"), Compiler.FromText(place));
        var keyed = input.Then(rows => rows.Extend(key));

        var (start, number) = (Compiler.NewColumn("start", "BLOB"), Compiler.NewColumn("range", "BIGINT"));
        var bounds = new OpaqueNode(
            new SqlExpr(BoundsSql(buckets), []), [start, number], [(Sample(keyed, key.Column, buckets), ["place"])]);
        var broadcast = new ExchangeNode(bounds, 0, []) { IsShared = true };
        var bucket = Compiler.Define([Compiler.FromText($"coalesce({number}, 0)") with { MaxDistinct = buckets }], areRowWise: false)[0];
        var bucketed = keyed.Then(rows => new ProjectNode(
            new JoinNode(rows, broadcast, JoinKind.Left, JoinMethod.Asof, [Compiler.FromText($"{key.Column} >= {start}")]),
            [.. input.Plan.Columns.Select(Assignment.Keep), bucket]));
        var hashKey = exchanges.KeyOf(SqlExpr.Of(bucket.Column), "BIGINT") with { Title = "ranges of a window's order" };
        return (exchanges.Hash(bucketed, [hashKey], isShared: true), bucket.Column);
    }

    private static string BoundsSql(int buckets) => "SELECT min(place), tile FROM "
        + $"(SELECT place, ntile({SqlText.Number(buckets)}) OVER (ORDER BY place) AS tile FROM {SplitNames.Input(0)}) GROUP BY tile"
        + " QUALIFY row_number() OVER (PARTITION BY min(place) ORDER BY tile) = 1";

    private PlanNode Sample(Placement keyed, PlanColumn place, int buckets)
    {
        var (random, size) = (RandomValues.NewKey(Compiler), (long)SampledPerBucket * buckets);
        var drawn = keyed.Then(rows => new ProjectNode(rows, [Assignment.Keep(place), random]), _ => null);
        var top = new SortNode(drawn.Plan, [SortKey.By(random.Column)], $" LIMIT {SqlText.Number(size)}", size);
        return distributor.PlaceSort(top, drawn).Plan.Select([place]);
    }
}
