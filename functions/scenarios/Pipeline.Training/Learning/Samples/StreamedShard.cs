namespace Pipeline.Training;

/// <summary>
/// A shard that stays in storage. Each epoch shuffles its blocks, and then the samples within a window of blocks. One window is in memory
/// while the next is prefetched.
/// </summary>
internal sealed class StreamedShard : IShardReader
{
    // Of all shards together. The order of the samples depends on it, so it must not follow an instance's memory.
    private const int WindowBytes = 32 << 20;

    private readonly SampleStore _store;
    private readonly TrainingJob _job;
    private readonly int _shard;
    private readonly int _blocksPerWindow;
    private readonly int _blockLength;
    private readonly Samples _samples;
    private readonly byte[] _buffer;
    private List<Window> _windows = [];
    private (Window Window, int[] Order)? _current;
    private (Window Window, Task<List<int>> Corrupt)? _next;

    public StreamedShard(SampleStore store, TrainingJob job, int shard)
    {
        (_store, _job, _shard) = (store, job, shard);
        _samples = SampleReader.Empty(job.Spec.Data);
        _blockLength = SampleBlocks.LengthOf(SampleBlocks.SizeFor(_samples.Stride), _samples.Stride);
        // A federated batch has one shard's samples alone, so that shard needs the whole mixture.
        var shardsPerBatch = job.Spec.Strategy.Type == StrategySpec.Federated ? 1 : job.SliceCount;
        var blocks = job.Index.Shards[shard].Pieces.Sum(piece => SampleBlocks.Of(piece).Count());
        _blocksPerWindow = Math.Clamp(WindowBytes / shardsPerBatch / Math.Max(_blockLength, SampleBlocks.MaxBytes), 1, blocks);
        _buffer = new byte[_blocksPerWindow * _blockLength];
    }

    public long Bytes => 2L * _buffer.Length;

    public void Read(int epoch, int first, Span<float> inputs, Span<float> targets, CancellationToken ct)
    {
        var width = _job.Batches.InputWidth;
        for (var done = 0; done < targets.Length;)
        {
            // The computation is synchronous, and has nothing else to do if the prefetch is late.
            if (_current?.Window.Contains(epoch, first + done) != true) MoveToAsync(epoch, first + done, ct).GetAwaiter().GetResult();
            var (window, order) = _current!.Value;
            var start = first + done - window.First;
            var count = Math.Min(targets.Length - done, order.Length - start);
            _job.Batches.Make(
                _samples, order.AsSpan(start, count), KeyOf(window), epoch, inputs.Slice(done * width, count * width), targets[done..]);
            done += count;
        }
    }

    // Distinct from that of every shard and of every other window.
    private int KeyOf(Window window) => _shard + ((window.Number + 1) * _job.SliceCount);

    private async Task MoveToAsync(int epoch, int position, CancellationToken ct)
    {
        var corrupt = _next is { } pending ? await pending.Corrupt.WaitAsync(ct).ConfigureAwait(false) : [];
        var window = _next?.Window;
        if (window?.Contains(epoch, position) != true)
        {
            window = WindowsOf(epoch).First(one => one.Contains(epoch, position));
            corrupt = await FetchAsync(window).WaitAsync(ct).ConfigureAwait(false);
        }

        foreach (var index in corrupt) await RepairAsync(window, index, ct).ConfigureAwait(false);
        LargeArrays.Collect();
        _samples.Reset(window.Count);
        for (var i = 0; i < window.Blocks.Length; i++) SampleBlocks.Decode(BufferOf(window, i).Span, _samples);
        InferredLabels.Renumber(_samples, _job.Spec.Data.Label);
        _current = (window, _job.Shuffle(window.Count, epoch, KeyOf(window)));
        _next = _windows.ElementAtOrDefault(window.Number + 1) is { } following ? (following, FetchAsync(following)) : null;
    }

    private List<Window> WindowsOf(int epoch)
    {
        if (_windows is [var known, ..] && known.Epoch == epoch) return _windows;
        var blocks = _job.Index.Shards[_shard].Pieces.SelectMany(SampleBlocks.Of).ToList();
        _windows = [];
        foreach (var some in _job.Shuffle(blocks.Count, epoch, _shard).Select(index => blocks[index]).Chunk(_blocksPerWindow))
            _windows.Add(new Window(epoch, _windows.Count, _windows is [.., var last] ? last.First + last.Count : 0, some));
        return _windows;
    }

    // Returns the blocks that are corrupt. It may outlive its task, so it has no token and writes nothing.
    private Task<List<int>> FetchAsync(Window window) => Task.Run(async () =>
    {
        var indexes = Enumerable.Range(0, window.Blocks.Length).ToList();
        var isIntact = await Concurrent.SelectAsync(
            indexes, i => _store.TryReadAsync(_job.Run, window.Blocks[i], _samples.Stride, BufferOf(window, i), default), default);
        return indexes.FindAll(i => !isIntact[i]);
    });

    private Task RepairAsync(Window window, int index, CancellationToken ct) => Task.Run(async () =>
    {
        var (block, buffer) = (window.Blocks[index], BufferOf(window, index));
        var piece = await _store.ReadOrRebuildAsync(_job.Plan, _job.Run, block.Piece, ct);
        piece.AsMemory((int)SampleBlocks.OffsetOf(block, _samples.Stride), buffer.Length).CopyTo(buffer);
    }, ct);

    private Memory<byte> BufferOf(Window window, int index) =>
        _buffer.AsMemory(index * _blockLength, SampleBlocks.LengthOf(window.Blocks[index].Count, _samples.Stride));

    private sealed record Window(int Epoch, int Number, int First, SampleBlock[] Blocks)
    {
        public int Count { get; } = Blocks.Sum(block => block.Count);

        public bool Contains(int epoch, int position) => epoch == Epoch && position >= First && position < First + Count;
    }
}
