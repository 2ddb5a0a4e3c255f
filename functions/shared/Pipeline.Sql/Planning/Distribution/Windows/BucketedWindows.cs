namespace Pipeline.Sql;

/// <summary>Computes window functions with one PARTITION BY and ORDER BY over <see cref="RangeBuckets"/> of that order.</summary>
/// <remarks>
/// Each task evaluates the windows within its buckets. A small table has what the other buckets add to that: for a rank, the number of
/// rows before; for a running total, their sum; for lag, their last values.
/// </remarks>
internal sealed class BucketedWindows(Distributor distributor, IReadOnlyList<WindowCallTree> calls)
{
    // The small table has this many values for each bucket.
    private const int MaxOffset = 1_000;

    private readonly WindowCallTree _window = calls[0];

    // Over the rows of a bucket: windows, and aggregates. Over those aggregates: windows.
    private readonly List<Assignment> _local = [];
    private readonly List<Assignment> _totals = [];
    private readonly List<Assignment> _carried = [];

    // The partition keys and the bucket, as columns of the small table.
    private IReadOnlyList<Assignment> _keys = [];

    private ExpressionCompiler Compiler => distributor.Compiler;

    // The values of lag and lead break ties, so that a bucket's last rows are the same to its own task and in the small table.
    private IReadOnlyList<SortKey> RowOrder => field ??=
    [
        .. _window.Orders,
        .. calls.Where(call => call.Name is "lag" or "lead").Select(call => new SortKey(call.Arguments[0], false, false)).Distinct(),
    ];

    private PlanColumn BucketRows => Total("count(*)");

    private PlanColumn RowsBefore => AddUp(BucketRows, EarlierBuckets);

    private PlanColumn PartitionRows => AddUp(BucketRows, "");

    private string EarlierBuckets => $"ORDER BY {_keys[^1].Column} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING";

    private PlanColumn PeerGroups => Total($"count(DISTINCT row({string.Join(", ", _window.Orders.Select(order => order.Value))}))");

    private PlanColumn LocalRow => Local("row_number()", RowOrder);

    public static bool Supports(ExpressionCompiler compiler, WindowCallTree call)
    {
        if (!call.IsPlain || call.IsDistinct || call.Orders.Count == 0) return false;
        if (!HavePlaces([.. call.Partitions, .. call.Orders.Select(order => order.Value)])) return false;
        return call.Name switch
        {
            "row_number" or "rank" or "dense_rank" or "rank_dense" or "percent_rank" or "cume_dist" => true,
            "ntile" => call.Tiles > 0,
            "lag" or "lead" => call is { Offset: > 0 and <= MaxOffset, Arguments: [{ Columns: [_, ..] }] } && HavePlaces(call.Arguments),
            _ when call.Extent == WindowExtent.Other => false,
            "count" or "count_star" => true,
            "sum" or "avg" or "mean" => SimpleAggregates.IsNumber(DuckDbType.Parse(compiler.Types(call.Arguments)[0]).Name),
            "min" or "max" => call.Arguments.Count == 1,
            _ => false,
        };

        bool HavePlaces(IReadOnlyList<SqlExpr> values) => compiler.Types(values).All(Ordering.HasPlace);
    }

    public Placement Place(Placement input)
    {
        var (rows, bucket) = new RangeBuckets(distributor).Place(
            input, PlaceOf([.. _window.Partitions.Select(key => new SortKey(key, false, false)), .. _window.Orders]));
        _keys = [.. Compiler.Define(_window.Partitions, areRowWise: true), new(Compiler.CopyOf(bucket), SqlExpr.Of(bucket))];
        List<Assignment> values =
            [.. calls.Select(call => call.Call with { Value = Compiler.FromText($"CAST({ValueOf(call)} AS {call.Call.Column.Type})") })];

        var totals = distributor.Exchanges.Gather(
            rows.Then(new AggregateNode(rows.Plan, _keys, _totals)), "a window function needs the totals of all ranges");
        var numbered = _local.Count == 0 ? rows : rows.Then(own => new WindowNode(own, _local));
        return LargeWindowRule.JoinBack(numbered, _keys, new WindowNode(totals.Plan, _carried))
            .Then(own => new ProjectNode(own, [.. input.Plan.Columns.Select(Assignment.Keep), .. values]));
    }

    private static string PlaceOf(IEnumerable<SortKey> order) => Ordering.Place(order.Select(key => (key.Value.Text, key.Direction)));

    private string ValueOf(WindowCallTree call) => call.Name switch
    {
        "row_number" => $"{RowsBefore} + {LocalRow}",
        "rank" => Rank(),
        "dense_rank" or "rank_dense" => $"{AddUp(PeerGroups, EarlierBuckets)} + {Local("dense_rank()", _window.Orders)}",
        "percent_rank" => $"CASE WHEN {PartitionRows} > 1 THEN ({Rank()} - 1) / ({PartitionRows} - 1) ELSE 0 END",
        "cume_dist" => $"({RowsBefore} + {Local("count(*)", _window.Orders)}) / {PartitionRows}",
        "ntile" => Tile(SqlText.Number(call.Tiles!.Value)),
        "lag" or "lead" => Neighbour(call),
        "avg" or "mean" => $"CAST({Aggregate(call, "sum")} AS DOUBLE) / {Aggregate(call, "count")}",
        _ => Aggregate(call, call.Name),
    };

    private string Rank() => $"({RowsBefore} + {Local("rank()", _window.Orders)})";

    // The first tiles have one row more than the others.
    private string Tile(string tiles)
    {
        var (row, count) = ($"({RowsBefore} + {LocalRow} - 1)", $"least({tiles}, {PartitionRows})");
        var (size, larger) = ($"({PartitionRows} // {count})", $"({PartitionRows} % {count})");
        return $"CASE WHEN {row} < {larger} * ({size} + 1) THEN 1 + {row} // ({size} + 1) ELSE 1 + ({row} - {larger}) // {size} END";
    }

    // Every bucket has a row, so the neighbours are within as many buckets as the offset says. They are listed nearest first.
    private string Neighbour(WindowCallTree call)
    {
        var (value, offset, isLag) = (call.Arguments[0], SqlText.Number(call.Offset!.Value), call.Name == "lag");
        var edge = Total($"{(isLag ? "arg_max" : "arg_min")}(struct_pack(v := {value}), {PlaceOf(RowOrder)}, {offset})");
        var edges = Over(
            $"list({edge})", $"ORDER BY {_keys[^1].Column} {(isLag ? "ASC" : "DESC")} ROWS BETWEEN {offset} PRECEDING AND 1 PRECEDING");
        var beyond = Define(_carried, $"list_slice(flatten(list_reverse({edges})), 1, {offset})");
        var within = isLag ? $"({LocalRow} - 1)" : $"({BucketRows} - {LocalRow})";
        return $"CASE WHEN {within} >= {offset} THEN {Local($"{call.Name}({value}, {offset})", RowOrder)}"
            + $" WHEN len({beyond}) >= {offset} - {within} THEN struct_extract({beyond}[{offset} - {within}], 'v')"
            + $" ELSE CAST({call.Default} AS {call.Call.Column.Type}) END";
    }

    private string Aggregate(WindowCallTree call, string name)
    {
        var (sql, merge) = (call.AggregateSql(name), name is "min" or "max" ? name : "sum");
        if (call.Extent == WindowExtent.Partition) return Overall(merge, Total(sql)).Name;
        var local = call.Extent == WindowExtent.UpToRow ? Local(sql, RowOrder, " ROWS UNBOUNDED PRECEDING") : Local(sql, _window.Orders);
        var before = Before(merge, Total(sql));
        return name switch
        {
            "min" => $"least({before}, {local})",
            "max" => $"greatest({before}, {local})",
            _ => $"coalesce({before} + {local}, {before}, {local})",
        };
    }

    private PlanColumn Local(string function, IEnumerable<SortKey> order, string frame = "") => Define(_local,
        $"{function} OVER (PARTITION BY {string.Join(", ", _keys.Select(key => key.Value))}"
        + $" ORDER BY {string.Join(", ", order.Select(key => $"{key.Value} {key.Direction}"))}{frame})");

    private PlanColumn Total(string aggregate) => Define(_totals, aggregate);

    // A sum is a HUGEINT, whose arithmetic would take longer than the window itself.
    private PlanColumn AddUp(PlanColumn count, string frame) =>
        Define(_carried, $"CAST(coalesce({Over($"sum({count})", frame)}, 0) AS BIGINT)");

    private PlanColumn Before(string merge, PlanColumn total) => Define(_carried, Over($"{merge}({total})", EarlierBuckets));

    private PlanColumn Overall(string merge, PlanColumn total) => Define(_carried, Over($"{merge}({total})", ""));

    private string Over(string function, string frame)
    {
        var partitions = string.Join(", ", _keys.SkipLast(1).Select(key => key.Column));
        return $"{function} OVER ({(partitions.Length > 0 ? $"PARTITION BY {partitions} " : "")}{frame})";
    }

    private PlanColumn Define(List<Assignment> items, string sql)
    {
        if (!items.Exists(item => item.Value.Text == sql)) items.AddRange(Compiler.Define([Compiler.FromText(sql)], areRowWise: false));
        return items.First(item => item.Value.Text == sql).Column;
    }
}
