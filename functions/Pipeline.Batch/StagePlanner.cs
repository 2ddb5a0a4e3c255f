using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Makes stages with tasks of the steps of a split query, from what the footers say of its tables.</summary>
internal sealed class StagePlanner(IReadOnlyList<OpenTable> tables, BatchOptions options)
{
    private const int SampledGroups = 8;

    // What a byte of Parquet takes in memory, about.
    private const int Unpacked = 2;

    // With more of them, ranges of the result are more even, and tasks read more files.
    private const int PiecesOfRange = 4;
    private const int MostPieces = 256;

    // Of how many rows a filter leaves one, where nothing is known of it.
    private const int LeftByFilter = 3;

    private readonly List<BatchStage> _stages = [];
    private readonly bool _alwaysShuffles = options.ShufflePartitions is not null;

    // What the stages of blocks read, by the names of these: their rows may be dealt out.
    private readonly Dictionary<string, long> _bytesOfBlocks = [];

    // In bytes; where a shuffle is asked for, not even nothing is left to one task.
    private long MostForOneTask => _alwaysShuffles ? -1 : options.TaskSize ?? options.MemoryPerTask / Unpacked;

    /// <summary>How much a query reads of its tables.</summary>
    public async Task<TableSizes> MeasureAsync(IReadOnlyList<TableRead> reads, CancellationToken cancellationToken)
    {
        var sizes = new Dictionary<string, TableSize>(StringComparer.OrdinalIgnoreCase);
        foreach (var read in reads)
        {
            var (needed, tasks) = await PackAsync(read, TaskPacking.SmallestShare, cancellationToken);
            var groups = tasks.SelectMany(t => t.Files).SelectMany(f => f.RowGroups.Select(g => (File: f, Group: g))).Take(SampledGroups).ToList();
            var chunks = groups.SelectMany(g => Table(read).Chunks(g.File, g.Group))
                .ToLookup(c => c.Column, c => c.Chunk, StringComparer.OrdinalIgnoreCase);
            var columns = needed.Columns.ToDictionary(c => c, c => chunks[c].Sum(x => x.CompressedBytes), StringComparer.OrdinalIgnoreCase);
            var size = Table(read).SizeOf([]);
            sizes[read.Table] = new TableSize(tasks.Sum(t => t.Bytes), tasks.Count, columns, groups.Sum(g => size(g.File, g.Group).Rows))
            {
                // Without a dictionary, a column has too many distinct values for one, or its writer makes none.
                Plain = needed.Columns.Where(c => chunks[c].Any(x => !x.HasDictionary)).ToHashSet(StringComparer.OrdinalIgnoreCase),
            };
        }

        return new TableSizes(sizes, FitOneTask: sizes.Values.Sum(s => s.Bytes) <= MostForOneTask) { AlwaysShuffled = _alwaysShuffles };
    }

    /// <summary>The stages, each after those that it reads.</summary>
    /// <param name="split">The steps.</param>
    /// <param name="reads">What the query reads of its tables.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<List<BatchStage>> PlanAsync(SplitQuery split, IReadOnlyList<TableRead> reads, CancellationToken cancellationToken)
    {
        var waiting = split.Blocks.Select(b => (b.Name, Inputs: (IReadOnlyList<string>)[.. b.Inputs, .. b.Shuffled.Select(s => s.Read.Table)])).Concat(split.Derived.Select(d => (d.Name, d.Inputs))).ToList();
        var names = waiting.Select(w => w.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        while (waiting.Count > 0)
        {
            var (name, _) = waiting.First(w => w.Inputs.All(i => !names.Contains(i) || _stages.Exists(s => Same(s.Name, i))));
            waiting.RemoveAll(w => w.Name == name);
            if (split.Blocks.FirstOrDefault(b => b.Name == name) is not { } block)
                _stages.Add(new BatchStage(Title("derive"), null, split.Derived.First(d => d.Name == name), []));
            else if (block.Shuffled.Count > 0)
                await AddShuffledAsync(block, cancellationToken);
            else
                await AddScanAsync(block, reads, cancellationToken);
        }

        if (split.IsSorted)
            AddSort();
        return _stages;
    }

    // One task sorts faster than several, as long as it has the memory.
    private void AddSort()
    {
        var bytes = _stages.Sum(s => s.Tasks.Sum(t => t.Bytes));
        if (bytes <= MostForOneTask)
            return;
        var ranges = TaskPacking.Partitions(bytes, options);
        _stages[^1] = _stages[^1] with { Pieces = Math.Min(PiecesOfRange * ranges, MostPieces) };
        _stages.Add(new BatchStage(Title("sort"), null, null, []) { Partitions = ranges, Sorts = true });
    }

    private async Task AddScanAsync(ScanBlock block, IReadOnlyList<TableRead> reads, CancellationToken cancellationToken)
    {
        // Each task reads the other tables besides, so that its share should be worth that.
        var whole = 0L;
        foreach (var other in reads.Where(r => block.Inputs.Contains(r.Table, StringComparer.OrdinalIgnoreCase)))
            whole += (await Table(other).PruneAsync(other, cancellationToken)).Sum(f => f.Bytes);
        var (read, tasks) = await PackAsync(block.Large, Math.Max(TaskPacking.SmallestShare, 2 * whole), cancellationToken);
        _bytesOfBlocks[block.Name] = tasks.Sum(t => t.Bytes);
        var merged = options.ShufflePartitions is { } merges ? Math.Clamp((tasks.Count + merges - 1) / merges, 2, BatchShapeStage.UsualFanIn) : BatchShapeStage.UsualFanIn;
        _stages.Add(new BatchStage(Title("scan"), block with { Large = read }, null, tasks) { FanIn = merged });
    }

    private async Task AddShuffledAsync(ScanBlock block, CancellationToken cancellationToken)
    {
        var dealt = new List<(ShuffledTable Table, IReadOnlyList<BatchTask> Tasks)>();
        var bytes = 0L;
        foreach (var table in block.Shuffled)
        {
            if (_stages.Exists(s => s.Name == table.Read.Table))
            {
                bytes += _bytesOfBlocks[table.Read.Table];
                continue;
            }

            var (read, tasks) = await PackAsync(table.Read, TaskPacking.SmallestDealt, cancellationToken);
            dealt.Add((table with { Read = read }, tasks));
        }

        // Joined rows are not there yet; they take about as much as what they are made of.
        bytes += dealt.Sum(d => d.Tasks.Sum(t => t.Bytes));
        _bytesOfBlocks[block.Name] = bytes;
        var partitions = TaskPacking.Partitions(bytes, options);
        foreach (var joined in block.Shuffled.Where(t => _bytesOfBlocks.ContainsKey(t.Read.Table)))
        {
            var at = _stages.FindIndex(s => s.Name == joined.Read.Table);
            _stages[at] = _stages[at] with { Shuffle = new TableShuffle(joined, partitions) };
        }

        // The last one need not be dealt out if the others turn out small.
        var last = block.Shuffled.Count < 2 || _alwaysShuffles ? -1 : dealt.Index().Where(d => d.Item.Table is { Names: [var name], Sliceable: var parts } && parts.Contains(name))
            .OrderByDescending(d => d.Item.Tasks.Sum(t => t.Bytes) / (d.Item.Table.IsFiltered ? LeftByFilter : 1)).Select(d => d.Index).DefaultIfEmpty(-1).First();
        if (last >= 0)
            dealt = [.. dealt.Where((_, i) => i != last), dealt[last]];
        foreach (var (table, tasks) in dealt)
            _stages.Add(new BatchStage(Title("shuffle"), null, null, tasks) { Shuffle = new TableShuffle(table, partitions), MayStay = last >= 0 && table == dealt[^1].Table });
        _stages.Add(new BatchStage(Title("reduce"), block with { Shuffled = [.. block.Shuffled.Where(t => _bytesOfBlocks.ContainsKey(t.Read.Table)), .. dealt.Select(d => d.Table)] }, null, []) { Partitions = partitions });
    }

    private async Task<(TableRead Read, IReadOnlyList<BatchTask> Tasks)> PackAsync(TableRead read, long smallest, CancellationToken cancellationToken)
    {
        var table = Table(read);
        read = read with { Columns = await table.NeverNoneAsync(read.Columns, cancellationToken) };
        var files = await table.PruneAsync(read, cancellationToken);
        return (read, TaskPacking.Pack(files, table.SizeOf(read.Columns), options.TaskSize, options.ParallelTasks, smallest));
    }

    private string Title(string kind) => $"{kind} {_stages.Count + 1}";

    private OpenTable Table(TableRead read) => tables.First(t => Same(t.Schema.Name, read.Table));

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
