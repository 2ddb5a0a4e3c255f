namespace Pipeline.Sql;

/// <summary>The output of a stage.</summary>
/// <param name="Name">The name of its block or derived table.</param>
/// <param name="Columns">The columns of its files.</param>
/// <param name="IsBlock">Whether several tasks write it, so that readers also see <see cref="SplitNames.Order"/>.</param>
/// <param name="Shuffled">How it is hash-partitioned; null if it is not.</param>
internal sealed record StageOutput(string Name, IReadOnlyList<ColumnSchema> Columns, bool IsBlock, ShuffledTable? Shuffled);

/// <summary>Cuts a plan at its exchanges into a graph of stages. Stages with the same SQL over the same files become one.</summary>
internal sealed class StageBuilder(Distributor distributor)
{
    // The list of stages must fit into a message of the job's orchestration.
    private const int MaxStages = 250;

    private readonly List<ScanBlock> _blocks = [];
    private readonly List<DerivedTable> _derived = [];
    private readonly Dictionary<ExchangeNode, StageOutput> _byNode = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, StageOutput> _bySql = new(StringComparer.Ordinal);

    public Distributor Distributor => distributor;

    private Exchanges Exchanges => distributor.Exchanges;

    /// <summary>The stages of a logical plan.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="partitionBy">The columns by which its result is partitioned when it is written.</param>
    /// <exception cref="CannotSplitException">There would be only one, or rows cannot be stored between them.</exception>
    public SplitQuery Build(PlanNode plan, IReadOnlyList<PlanColumn> partitionBy)
    {
        var names = plan.Columns.Select((_, i) => SplitNames.Column(i)).ToList();
        var distribution = Exchanges.Sizes.Distribution;
        var (rows, sorted) = distribution is { By: [] } ? (Spread(plan, distribution.Tasks), null) : PlaceResult(plan);
        if (sorted is null && distribution is null) rows = new LargeSortRule(distributor).Cluster(rows, partitionBy);
        var parts = rows.IsSingle ? [] : rows.Fragments.Select(AsResultPart).ToList();
        foreach (var part in parts) _byNode[part] = Add(part, new StageWriter(this, part.Input, part.Tasks), isResult: true);
        var final = new StageWriter(this, rows.IsSingle ? rows.Plan : SetNode.Concat(parts), 0);
        var sql = final.Write(names);
        if (_blocks.Count == 0)
        {
            throw new CannotSplitException(Exchanges.Bottlenecks.MaxBy(bottleneck => bottleneck.Bytes)?.Reason ?? QueryPlanner.TooSmall);
        }

        if (sorted is not null) _blocks[^1] = _blocks[^1] with { Place = PlaceOf(sorted) };
        return new SplitQuery(_blocks, _derived, sql, final.Inputs) { PartialsAreResult = parts.Count > 0, IsSorted = sorted is not null };
    }

    public bool IsBuilt(ExchangeNode exchange) => _byNode.ContainsKey(exchange);

    /// <summary>The output of the stage below an exchange, which is built if need be.</summary>
    public StageOutput OutputOf(ExchangeNode exchange) => _byNode.TryGetValue(exchange, out var known) ? known
        : _byNode[exchange] = Add(exchange, new StageWriter(this, exchange.Input, exchange.Tasks), isResult: false);

    // A sort at the very end can be range-partitioned, as no operator needs its rows in one task.
    private (Placement Rows, SortNode? Sorted) PlaceResult(PlanNode plan)
    {
        if (plan is ProjectNode project)
        {
            var (rows, sorted) = PlaceResult(project.Input);
            return (rows.Then(project), sorted);
        }

        if (plan is not SortNode { Limit: "" } sort) return (distributor.Place(plan), null);
        var input = distributor.Place(sort.Input);
        if (Exchanges.Sizes.Distribution is { By.Count: var keys })
            return (Exchanges.Hash(input, Exchanges.KeysOf(sort.Keys.Take(keys).Select(key => key.Value))).Then(sort), null);
        var hasPlaces = sort.Keys.SelectMany(key => key.Value.Columns).All(column => Ordering.HasPlace(column.Type));
        if (input.IsSingle || !hasPlaces || (input.Fragments.Count > 1 && Exchanges.FitsOneTask(input)))
            return (distributor.PlaceSort(sort, input), null);
        if (new LargeSortRule(distributor).TryPlace(input, sort.Keys) is { } ranges) return (ranges, null);
        if (input.Fragments.Count > 1) input = Exchanges.Hash(input, Exchanges.KeysOf(input.Plan.Columns.Select(SqlExpr.Of)));
        sort = sort with { Input = new ExchangeNode(input.Plan, input.Tasks, []) };
        return (new Placement(sort), Exchanges.Sizes.MayShuffle && Exchanges.FitsOneTask(input) ? null : sort);
    }

    // Unlike round-robin, a hash sends a row to the same task when a lost shuffle is recomputed.
    private Placement Spread(PlanNode plan, int minTasks)
    {
        var rows = distributor.Place(plan);
        return rows.Tasks >= minTasks ? rows : Exchanges.Hash(rows, Exchanges.KeysOf(plan.Columns.Select(SqlExpr.Of)));
    }

    // Only blocks write parts of the result.
    private ExchangeNode AsResultPart(Fragment fragment) => fragment.Tasks > 0 ? new ExchangeNode(fragment.Root, fragment.Tasks, [])
        : new ExchangeNode(Exchanges.Hash(new Placement([fragment]), [Exchanges.KeyOf(new SqlExpr("0", []), "BIGINT")]).Plan, 1, []);

    private static string PlaceOf(SortNode sort)
    {
        var names = sort.Columns.Index().ToDictionary(column => column.Item, column => SplitNames.Column(column.Index));
        return Ordering.Place(sort.Keys.Select(key => (key.Value.Print(column => names[column]), key.Direction)));
    }

    private StageOutput Add(ExchangeNode exchange, StageWriter stage, bool isResult)
    {
        var names = exchange.States?.Names ?? [.. exchange.Columns.Select((_, i) => SplitNames.Column(i))];
        List<ColumnSchema> columns = [.. exchange.Columns.Zip(names, (column, name) => new ColumnSchema(name, column.Type))
            .DefaultIfEmpty(new ColumnSchema(SplitNames.None, "INTEGER"))];
        if (columns.Find(column => ParquetCarrier.Exact(column.Type) is null) is { } unfit)
            throw new CannotSplitException($"an intermediate result has type {unfit.Type}, which Parquet cannot store");
        var sql = stage.Write(names);
        var stored = exchange.Columns.Zip(names).ToDictionary();
        var keys = string.Join(", ", exchange.Keys.Select(key => key.Sql.Print(column => stored[column])));
        var hash = exchange switch
        {
            { Keys: [] } => null,
            { Ranges: > 0 } => keys,
            _ => $"hash({keys})",
        };
        var identity = $"{exchange.Tasks > 0} {hash} {string.Join(' ', stage.RuntimeFilters)} {stage.PruningFromAbove()} {sql}";
        identity += string.Concat(stage.Colocated.Select(table =>
            $" {table.Read.Table} {table.Key} {table.SplitKey} {table.Read.Filter?.Partitions} {table.Read.Filter?.Statistics}"));
        // Two subqueries with the same SQL draw random values of their own.
        if (stage.IsRandom) identity += $" {SqlText.Number(_bySql.Count)}";
        if (!isResult && _bySql.TryGetValue(identity, out var same)) return same;

        if (_blocks.Count + _derived.Count == MaxStages) throw new CannotSplitException(PlanGaps.TooComplex);
        var name = exchange.Tasks == 0 ? SplitNames.Derived(_derived.Count) : SplitNames.Block(_blocks.Count);
        if (exchange.Tasks == 0)
            _derived.Add(new DerivedTable(name, sql, columns, stage.Inputs) { Description = stage.Describe(), IsRandom = stage.IsRandom });
        else
            _blocks.Add(Block(name, sql, columns, exchange, stage) with { IsIntermediate = !isResult });
        var output = new StageOutput(name, columns, exchange.Tasks > 0, hash is null ? null : Shuffle(name, columns, exchange, hash));
        return isResult ? output : _bySql[identity] = output;
    }

    private ShuffledTable Shuffle(string stage, List<ColumnSchema> columns, ExchangeNode exchange, string hash)
    {
        List<string> names = [.. columns.Select(column => column.Name)];
        var sql = $"SELECT {string.Join(", ", names)}, {hash} AS {SplitNames.PartitionNumber} FROM {SplitNames.Joined}";
        return new ShuffledTable([SplitNames.Partition(_bySql.Count)], new TableRead(stage, names, null), sql, columns, names[0])
        {
            ComputedHash = hash,
            Title = string.Join(", ", exchange.Keys.Select(key => key.Title)),
            HasOrder = exchange.States is not null,
            Ranges = exchange.Ranges,
            MayBeUnaggregated = _blocks.Find(block => block.Name == stage)?.Unaggregated is not null,
            MaxBytes = (long)Math.Min(Exchanges.Estimator.MaxBytes(exchange), 1e18),
        };
    }

    private ScanBlock Block(string name, string sql, List<ColumnSchema> columns, ExchangeNode exchange, StageWriter stage)
    {
        var names = columns.ConvertAll(column => column.Name);
        var all = $"SELECT {string.Join(", ", names)} FROM {name}";
        var (kind, merge, description) = (exchange.States, exchange.Input) switch
        {
            ({ } states, _) => (ScanBlockKind.Aggregate, MergeStates(states), states.Description),
            (_, SortNode { IsPartial: true } top) =>
                (ScanBlockKind.Top, Repeat(top), [$"takes the top {SqlText.Number(top.Top!.Value)} rows per task"]),
            (_, DistinctNode { IsPartial: true } distinct) =>
                (ScanBlockKind.Distinct, Repeat(distinct), ["removes duplicate rows per task"]),
            _ => (ScanBlockKind.Rows, all, (IReadOnlyList<string>)["filters and projects rows"]),
        };
        var shuffled = stage.Shuffled();
        var source = stage.Source() ?? shuffled[0].Read;
        return new ScanBlock(name, kind, sql, merge, columns, source, stage.Inputs, [.. stage.Describe(), .. description])
        {
            MergeShrinks = kind != ScanBlockKind.Rows && exchange.Keys.Count == 0 && exchange.States?.Plan.MergeShrinks != false,
            Shuffled = shuffled,
            RuntimeFilters = stage.RuntimeFilters,
            Colocated = stage.Colocated.Count > 0 ? stage.Colocated : null,
            IsRandom = stage.IsRandom,
            Unaggregated = stage is { Inputs: [], Colocated: [] } ? new PartialAggregationBypass(this).Write(exchange, names) : null,
            EnoughRows = exchange is { Keys: [], Input: SortNode { IsPartial: true, Keys: [] } limit } ? limit.Top : null,
        };

        string MergeStates(PartialStates states)
        {
            var merges = states.Plan.Merges([.. columns.Skip(states.Keys).Select(column => column.Type)]);
            var grouped = SqlWriter.GroupBy([[.. Enumerable.Range(0, states.Keys)]], i => names[i]);
            return $"SELECT {string.Join(", ", names.Take(states.Keys).Concat(merges))} FROM {name}{grouped}";
        }

        string Repeat(UnaryNode partial) => PlanColumn.Canonicalize(
            new SqlWriter(leaf => StageWriter.Read(leaf, names, name)).Write(partial with { Input = exchange }, names));
    }
}
