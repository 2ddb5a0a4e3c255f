using System.Numerics;

namespace Pipeline.Sql;

/// <summary>Range-partitions rows in the middle of a plan. A sample gives the bounds of buckets, and rows are shuffled by theirs.</summary>
internal sealed class RangeBuckets(Distributor distributor)
{
    public const int SampledPerBucket = 8;

    // Buckets are hash-partitioned, so partitions are even only if each has several.
    private const int BucketsPerTask = 4;
    private const int MinBuckets = 16;
    private const int MaxBuckets = 1 << 20;
    private const int SampledRowBytes = 16;

    // A search by CASE takes a quarter of the time of one in a list, but each of its bounds is a column.
    private const int MaxBranches = 64;

    private ExpressionCompiler Compiler => distributor.Compiler;

    /// <summary>Adds a column whose numbers rise with the order. Rows that are peers in it have the same number.</summary>
    /// <param name="input">The rows. They are computed twice, but only the second time counts.</param>
    /// <param name="place">The SQL of a row's <see cref="Ordering.Place"/>.</param>
    /// <returns>The stored rows, which several stages may read, and the column.</returns>
    public (Placement Rows, PlanColumn Bucket) Place(Placement input, string place)
    {
        var exchanges = distributor.Exchanges;
        var (bucketed, bucket) = Number(input, [place], CountFor(input), SampledPerBucket);
        var hashKey = exchanges.KeyOf(SqlExpr.Of(bucket[0]), "BIGINT") with { Title = "ranges of a window's order" };
        return (exchanges.Hash(bucketed, [hashKey], isShared: true), bucket[0]);
    }

    /// <summary>How many buckets some rows need, so that a task can take at least <paramref name="perTask"/> of them.</summary>
    public int CountFor(Placement input, int perTask = 1)
    {
        var tasks = distributor.Exchanges.Estimator.MaxBytes(input.Plan) / distributor.Exchanges.Sizes.TaskBytes;
        return (int)Math.Clamp(Math.Max(BucketsPerTask, perTask) * tasks, MinBuckets, MaxBuckets);
    }

    /// <summary>Adds such a column for each order, with numbers from 0 to <paramref name="buckets"/>. The rows do not move.</summary>
    public (Placement Rows, List<PlanColumn> Buckets) Number(Placement input, List<string> places, int buckets, int sampledPerBucket)
    {
        var keys = places.ConvertAll(place => Define("place", "BLOB", place));
        var bounds = keys.ConvertAll(key => Define("bounds", "BLOB[]", BoundsSql(key.Value, buckets)));
        var sample = Sample(input, [.. keys.SelectMany(key => key.Value.Columns).Distinct()], buckets, sampledPerBucket);
        var broadcast = new ExchangeNode(new AggregateNode(sample, [], bounds), 0, []) { IsShared = true };

        var pivots = new List<Assignment>();
        var searches = keys.Zip(bounds, (key, list) => Compiler.FromText(SearchSql(key.Column, list.Column, buckets, pivots)));
        var numbers = Compiler.Define(
            [.. searches.Select(search => search with { MaxDistinct = buckets })], keys.Select(_ => "BIGINT"), areRowWise: false);
        var bucketed = input.Then(rows => new ProjectNode(
            new JoinNode(rows.Extend(keys), broadcast.Extend(pivots), JoinKind.Inner, JoinMethod.Regular, []) { RightReadsLeft = true },
            [.. input.Plan.Columns.Select(Assignment.Keep), .. numbers]));
        return (bucketed, [.. numbers.Select(number => number.Column)]);
    }

    // Evenly spaced values of the sorted sample, and no more than there are buckets.
    private static string BoundsSql(SqlExpr place, int buckets) => $"list_select(list_sort(list({place})), list_transform("
        + $"{SizeGuards.Unguarded($"range({SqlText.Number(buckets)})")}, lambda i: 1 + i * count(*) // {SqlText.Number(buckets)}))";

    // Counts the bounds that are not above a key, by a binary search. An ASOF join would sort all rows.
    private string SearchSql(PlanColumn key, PlanColumn bounds, int buckets, List<Assignment> pivots)
    {
        var stride = (int)BitOperations.RoundUpToPowerOf2((uint)(buckets / MaxBranches) + 1);
        var start = $"CAST({Branch(0, buckets / stride)} AS BIGINT)";
        if (stride == 1) return start;
        var steps = Enumerable.Range(1, BitOperations.Log2((uint)stride)).Select(level => SqlText.Number(stride >> level));
        return $"list_reduce(CAST([{string.Join(", ", steps)}] AS BIGINT[]),"
            + $" lambda n, step: CASE WHEN {bounds}[n + step] <= {key} THEN n + step ELSE n END, {start})";

        string Branch(int first, int last)
        {
            SqlNesting.EnsureStack();
            if (first == last) return SqlText.Number(first * stride);
            var middle = (first + last + 1) / 2;
            var pivot = Define("bound", "BLOB", $"{bounds}[{SqlText.Number(middle * stride)}]");
            pivots.Add(pivot);
            return $"CASE WHEN {pivot.Column} <= {key} THEN {Branch(middle, last)} ELSE {Branch(first, middle - 1)} END";
        }
    }

    private Assignment Define(string title, string type, string sql) => new(Compiler.NewColumn(title, type), Compiler.FromText(sql));

    private PlanNode Sample(Placement input, List<PlanColumn> columns, int buckets, int sampledPerBucket)
    {
        // One task sorts the sample.
        var (estimator, keys) = (distributor.Exchanges.Estimator, input.Plan.Select(columns));
        var fitting = 2 * distributor.Exchanges.Sizes.TaskBytes / (SampledRowBytes + (estimator.Bytes(keys) / estimator.Rows(keys)));
        var size = (long)Math.Clamp(fitting, 2.0 * buckets, (double)sampledPerBucket * buckets);
        return distributor.Sample(input, columns, size);
    }
}
