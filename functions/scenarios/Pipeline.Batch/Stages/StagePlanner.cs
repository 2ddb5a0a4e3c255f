using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Gives the stages of a split query their tasks and partitions, and puts each after those that it reads.</summary>
internal sealed class StagePlanner(
    IReadOnlyList<OpenTable> tables, BatchOptions options, SplitQuery split, IReadOnlyList<TableRead> reads, int maxDirectPartitions)
{
    // With more of them, ranges of the result are more even, and tasks read more files.
    private const int PiecesOfRange = 4;
    private const int MaxPieces = 256;

    // However little a shuffle is expected to emit, it has a partition for this many of the tasks that write it.
    private const int WritersPerPartition = 16;

    // Groups hash unevenly. With several partitions each, tasks can be balanced.
    private const int PartitionsPerApplyTask = 4;

    private readonly List<Stage> _stages = [];
    private readonly Dictionary<string, long> _bytes = [];
    private readonly ILookup<string, (ScanBlock Reader, ShuffledTable Table)> _shuffles =
        split.Blocks.SelectMany(block => block.Shuffled.Select(table => (block, table))).ToLookup(read => read.table.Read.Table);

    /// <summary>That of the job's <see cref="ApplySpec"/>; null if it has none.</summary>
    public ResultDistribution? Distribution { get; init; }

    public async Task<List<Stage>> PlanAsync(CancellationToken cancellationToken)
    {
        foreach (var input in split.FinalInputs) await AddAsync(input, cancellationToken);
        SetPartitions();
        if (split.IsSorted) AddSort();
        return Distribution is null ? _stages : _stages.ConvertAll(MarkApplying);
    }

    private static Stage MarkApplying(Stage stage) => stage switch
    {
        ScanStage { Block.IsIntermediate: false } => stage with { Kind = StageKind.ApplyingScan },
        ReduceStage { Block.IsIntermediate: false } => stage with { Kind = StageKind.ApplyingReduce },
        _ => stage,
    };

    private async Task AddAsync(string name, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        if (_stages.Exists(stage => stage.Name == name)) return;
        if (split.Derived.FirstOrDefault(derived => derived.Name == name) is { } table)
        {
            foreach (var input in table.Inputs) await AddAsync(input, cancellationToken);
            _stages.Add(new DeriveStage(Title("derive"), table));
        }
        else if (split.Blocks.FirstOrDefault(block => block.Name == name) is { } block)
        {
            foreach (var input in block.Inputs.Concat(block.RuntimeFilters.Select(filter => filter.Stage)))
                await AddAsync(input, cancellationToken);
            await (block.Shuffled.Count > 0 ? AddReduceAsync(block, cancellationToken) : AddScanAsync(block, cancellationToken));
        }
    }

    private async Task AddScanAsync(ScanBlock block, CancellationToken cancellationToken)
    {
        // Each task reads the other tables besides, so that its split should be worth that.
        var whole = 0L;
        foreach (var other in reads.Where(read => block.Inputs.Contains(read.Table, StringComparer.OrdinalIgnoreCase)))
            whole += (await Table(other).PruneAsync(other, cancellationToken)).Sum(file => file.Bytes);
        var isShuffled = _shuffles.Contains(block.Name);
        var smallest = Math.Max(isShuffled ? TaskPacking.SmallestDealt : TaskPacking.SmallestShare, 2 * whole);
        var (large, tasks) = await Table(block.Large).PackAsync(block.Large, options, smallest, cancellationToken);
        if (block.EnoughRows is not null && large.MaxRows is null)
            tasks = TaskPacking.StartSmall(tasks, Table(large).SizeOf(large.Columns));
        var fanIn = options.ShufflePartitions is { } merges
            ? Math.Clamp((tasks.Count + merges - 1) / merges, 2, BatchShapeStage.UsualFanIn) : BatchShapeStage.UsualFanIn;
        var title = Title(isShuffled && block.Kind == ScanBlockKind.Rows ? "shuffle" : "scan");
        var scan = new ScanStage(title, block with { Large = large }, TaskPacking.AtLeastOne(tasks)) { FanIn = fanIn };
        _stages.Add(block.Colocated is null ? scan : await new ColocatedScan(tables, options, scan).PlanAsync(cancellationToken));
    }

    // The largest input need not be shuffled if the others turn out small. It comes last, when their size is known.
    private async Task AddReduceAsync(ScanBlock block, CancellationToken cancellationToken)
    {
        var mayBroadcast = block.Shuffled.Count > 1 && options.ShufflePartitions is null
            && !block.PartialSql.Contains(SplitNames.Order, StringComparison.Ordinal);
        var last = block.Shuffled.Where(table => mayBroadcast && CanStay(table, block)).MaxBy(table => table.MaxBytes);
        foreach (var table in block.Shuffled.OrderBy(table => table == last)) await AddAsync(table.Read.Table, cancellationToken);
        if (last is not null) _stages[^1] = _stages[^1] with { MayStay = true };
        _stages.Add(block.Shuffled is [{ Ranges: > 0 }]
            ? new ReduceStage(Title("sort"), block) { Kind = StageKind.RangeReduce } : new ReduceStage(Title("reduce"), block));
    }

    private bool CanStay(ShuffledTable table, ScanBlock reader) => table.Sliceable.Count > 0 && _shuffles[table.Read.Table].Count() == 1
        && split.Blocks.FirstOrDefault(block => block.Name == table.Read.Table)
            is { Shuffled: [], Kind: ScanBlockKind.Rows, IsRandom: false } scan
        && !reader.Inputs.Contains(scan.Large.Table, StringComparer.OrdinalIgnoreCase);

    // Shuffles that one stage reads need the same number of partitions, and a shuffle may have several readers.
    private void SetPartitions()
    {
        var groups = new List<(HashSet<string> Stages, int Partitions)>();
        foreach (var reader in split.Blocks.Where(block => block.Shuffled.Count > 0))
        {
            var writers = reader.Shuffled.Select(table => table.Read.Table).ToHashSet();
            var wanted = options.ShufflePartitions ?? Math.Max(
                _stages.Where(stage => writers.Contains(stage.Name)).Sum(stage => stage.Tasks.Count) / WritersPerPartition,
                PartitionsFor(reader.Shuffled.Sum(BytesOf)));
            if (reader.Shuffled is [{ Ranges: > 0 and var ranges }]) wanted = ranges;
            if (Distribution is not null && !reader.IsIntermediate && options.ShufflePartitions is null)
                wanted = Math.Max(wanted, Math.Min(PartitionsPerApplyTask * Distribution.Tasks, maxDirectPartitions));
            var related = groups.FindAll(group => group.Stages.Overlaps(writers));
            groups.RemoveAll(related.Contains);
            groups.Add(([.. writers, .. related.SelectMany(group => group.Stages)],
                related.Select(g => g.Partitions).Append(wanted).Max()));
        }

        int WantedBy(string writer) => groups.Find(group => group.Stages.Contains(writer)).Partitions;
        bool HasTwoLevels(string writer) => options.ShufflePartitions is null && WantedBy(writer) > maxDirectPartitions;
        int PartitionsOf(string writer) => HasTwoLevels(writer) ? RelayLayout.FirstLevelOf(WantedBy(writer)) : WantedBy(writer);
        foreach (var (index, stage) in _stages.Index().ToList())
        {
            _stages[index] = stage with
            {
                Shuffle = _shuffles[stage.Name].Select(read => new TableShuffle(read.Table, PartitionsOf(stage.Name))).FirstOrDefault(),
                Partitions = stage is ReduceStage reduce ? PartitionsOf(reduce.Block.Shuffled[0].Read.Table) : 0,
                HasTwoLevels = stage is ReduceStage { Block.Shuffled: [var input, ..] } && HasTwoLevels(input.Read.Table),
            };
        }
    }

    private int PartitionsFor(long bytes)
    {
        var cores = tables.Any(table => table.IsLocal) ? options.ParallelTasks : 1;
        return TaskPacking.FillWaves(TaskPacking.Partitions(bytes, options), bytes, cores);
    }

    // Estimates compound their errors; few stages emit more than they read.
    private long BytesOf(ShuffledTable table)
    {
        Nesting.EnsureStack();
        return Math.Min(table.MaxBytes, _stages.Find(stage => stage.Name == table.Read.Table) switch
        {
            ReduceStage { Block.Shuffled: var inputs } => _bytes.TryGetValue(table.Read.Table, out var known) ? known
                : _bytes[table.Read.Table] = inputs.Sum(BytesOf),
            ScanStage scan => scan.Tasks.Sum(task => task.Bytes),
            _ => table.MaxBytes,
        });
    }

    // One task sorts faster than several, as long as it has the memory.
    private void AddSort()
    {
        var bytes = _stages.Sum(stage => stage.Tasks.Sum(task => task.Bytes));
        if (options.ShufflePartitions is null && bytes <= TableMeter.OneTaskBytes(options)) return;
        var ranges = Math.Min(TaskPacking.Partitions(bytes, options), TaskPacking.MostPartitions);
        _stages[^1] = _stages[^1] with { Pieces = Math.Min(PiecesOfRange * ranges, MaxPieces) };
        _stages.Add(new SortStage(Title("sort"), ranges));
    }

    private string Title(string kind) => $"{kind} {_stages.Count + 1}";

    private OpenTable Table(TableRead read) => tables.First(table => SqlNames.Same(table.Schema.Name, read.Table));
}
