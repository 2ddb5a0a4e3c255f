namespace Pipeline.Sql;

/// <summary>Moves rows between tasks: gathers, broadcasts or hash-partitions them, and says what is small enough for which.</summary>
internal sealed class Exchanges(ExpressionCompiler compiler, TableSizes sizes)
{
    // More keys spread rows no better.
    private const int MaxHashKeys = 8;

    private readonly List<Bottleneck> _bottlenecks = [];

    public Estimator Estimator { get; } = new(sizes);

    public TableSizes Sizes => sizes;

    /// <summary>Where one task gets all rows of an input, however many they are.</summary>
    public IReadOnlyList<Bottleneck> Bottlenecks => _bottlenecks;

    public bool FitsOneTask(double bytes) => bytes <= sizes.OneTaskBytes;

    public bool FitsOneTask(params IEnumerable<Placement> inputs) => FitsOneTask(inputs.Sum(input => Estimator.MaxBytes(input.Plan)));

    /// <summary>Whether it costs less to send an input to every task of another than to shuffle both.</summary>
    public bool IsBroadcastCheaper(Placement input, Placement into)
    {
        // A shuffled row is read, written and read again.
        var shuffle = 3 * (Estimator.Bytes(input.Plan) + Estimator.Bytes(into.Plan));
        var hashed = 1 + (TableSizes.HashedRowBytes * Estimator.Rows(input.Plan) / Estimator.Bytes(input.Plan));
        return (input.IsSingle && !sizes.MayShuffle) || (hashed * Estimator.MaxBytes(input.Plan) <= sizes.BroadcastBytes
            && ((hashed * Estimator.Bytes(input.Plan)) - TableSizes.TaskOverheadBytes) * into.Tasks <= shuffle);
    }

    /// <summary>Whether all tasks of another input hash an input for less than it costs to read its tables once.</summary>
    public bool IsBroadcastNearlyFree(Placement input, Placement into) => IsBroadcastCheaper(input, into)
        && (Estimator.Bytes(input.Plan) + (TableSizes.HashedRowBytes * Estimator.Rows(input.Plan))) * into.Tasks
            <= input.Plan.OwnNodes().OfType<ScanNode>().Sum(Estimator.BytesRead);

    /// <summary>Brings all rows to one task.</summary>
    /// <param name="input">The rows.</param>
    /// <param name="reason">Why, for people.</param>
    public Placement Gather(Placement input, string reason)
    {
        if (input.IsSingle) return input;
        Warn(Estimator.Bytes(input.Plan), reason, isCertain: input.Plan.Descendants().All(KeepsEveryRow));
        return new Placement(SetNode.Concat([.. input.Fragments.Select(fragment => fragment.Tasks == 0 ? fragment.Root
            : Unsplit(fragment.Root) ?? new ExchangeNode(fragment.Root, fragment.Tasks, []))]));
    }

    /// <summary>Makes all rows available to every task of a stage.</summary>
    public ExchangeNode Broadcast(Placement input, string reason)
    {
        var all = Gather(input, reason).Plan;
        return all as ExchangeNode ?? new ExchangeNode(all, 0, []);
    }

    public void Warn(double bytes, string reason, bool isCertain = false) =>
        _bottlenecks.Add(new Bottleneck((long)Math.Min(bytes, long.MaxValue / 2), reason) { IsCertain = isCertain });

    /// <summary>Brings rows with equal keys to one task, unless they are there.</summary>
    /// <param name="input">The rows.</param>
    /// <param name="keys">The keys; none needs all rows in one task.</param>
    /// <param name="reason">What needs that, for people.</param>
    public Placement Colocate(Placement input, IReadOnlyList<SqlExpr> keys, string reason) => input.Colocates(keys) ? input
        : keys.Count == 0 || FitsOneTask(input) ? Gather(input, reason) : Hash(input, KeysOf(keys));

    public Placement Hash(Placement input, IReadOnlyList<HashKey> keys, bool isShared = false) => Partitioned(
        SetNode.Concat(
            [.. input.Fragments.Select(fragment => new ExchangeNode(fragment.Root, fragment.Tasks, keys) { IsShared = isShared })]),
        keys);

    /// <summary>The placement of a plan over exchanges with these keys.</summary>
    public Placement Partitioned(PlanNode root, IReadOnlyList<HashKey> keys) => new(
        root, (int)Math.Clamp(Estimator.Bytes(root) / sizes.TaskBytes, 1, 1_000),
        new Partitioning([.. keys.Select(key => new PartitionKey(key.Type, key.Value))]));

    /// <summary>Hash keys for grouping by expressions: those with the most distinct values.</summary>
    public IReadOnlyList<HashKey> KeysOf(IEnumerable<SqlExpr> values)
    {
        List<SqlExpr> chosen = [.. values.Distinct().OrderByDescending(value => Estimator.Distinct(value.Columns)).Take(MaxHashKeys)];
        return [.. chosen.Zip(compiler.Types(chosen), (value, type) => KeyOf(value, JoinKey.HashedAs(type)))];
    }

    public HashKey KeyOf(SqlExpr value, string type)
    {
        var cast = SqlExpr.Over($"TRY_CAST({value} AS {type})", value);
        // TRY refuses functions that can raise errors on purpose.
        var canTry = value.AsColumn is null && compiler.TryDescribe(SqlExpr.Over($"SELECT TRY({cast})", cast)) is not null;
        return new HashKey(value, type, canTry ? SqlExpr.Over($"TRY({cast})", cast) : cast);
    }

    // An expression may be far narrower than the columns that it is computed from.
    private static bool KeepsEveryRow(PlanNode node) => node is ScanNode { Conditions: [] } or ExchangeNode or SetNode { IsUnion: true }
        || (node is ProjectNode project && project.Items.All(item => item.Value.AsColumn is not null));

    // To gather a table as it is would only copy it. Its reader gets the columns that the whole query needs, though.
    private PlanNode? Unsplit(PlanNode node) => node switch
    {
        ProjectNode project when project.Items.All(item => item.Value.AsColumn is not null) =>
            Unsplit(project.Input) is { } input ? project with { Input = input } : null,
        ScanNode { Conditions: [] } scan
            when sizes.Of(scan.Table.Name).Bytes <= Math.Max(sizes.BroadcastBytes, 2 * Estimator.BytesRead(scan))
            => scan with { IsSplit = false },
        _ => null,
    };
}

/// <summary>An input of which one task needs all rows.</summary>
/// <param name="Bytes">Its estimated size.</param>
/// <param name="Reason">Why, for people.</param>
internal sealed record Bottleneck(long Bytes, string Reason)
{
    /// <summary>Whether the size follows from that of tables, without a guess at what a filter or a join leaves.</summary>
    public bool IsCertain { get; init; }
}
