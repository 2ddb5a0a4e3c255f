namespace Pipeline.Storage;

/// <summary>The ranges of tables' files that this instance has fetched or written most recently, in memory.</summary>
/// <remarks>
/// A file that a log names never changes, so no entry becomes wrong. But it may outlive a file that an erasure has deleted, so only a
/// reader whose version of the table has just been resolved may use the cache.
/// </remarks>
internal sealed class ChunkCache(long maxBytes) : IMemoryHolder
{
    public const long DefaultBytes = 64 << 20;

    // Tasks need the memory more than queries need the cache.
    private const int DivisorBesideTasks = 4;
    private const int BytesPerEntry = 300;

    private readonly Lock _gate = new();
    private readonly Dictionary<ObjectInfo, CachedFile> _files = [];
    private readonly LinkedList<CachedFile> _byLastUse = [];
    private long _bytes;
    private int _tasks;

    /// <summary>The memory that it uses.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    private long Limit => _tasks > 0 ? maxBytes / DivisorBesideTasks : maxBytes;

    /// <summary>The bytes of a range, in their order; null unless all of them are cached.</summary>
    public List<ReadOnlyMemory<byte>>? Find(ObjectInfo file, ByteRange range)
    {
        lock (_gate)
        {
            if (!_files.TryGetValue(file, out var cached)) return null;
            var parts = new List<ReadOnlyMemory<byte>>();
            for (var offset = range.Offset; offset < range.End; offset += parts[^1].Length)
            {
                if (cached.From(offset) is not { } rest) return null;
                parts.Add(rest[..(int)Math.Min(rest.Length, range.End - offset)]);
            }

            Touch(cached);
            return parts;
        }
    }

    /// <summary>Stores a copy of a range, and evicts the files that were used least recently.</summary>
    public void Add(ObjectInfo file, long offset, ReadOnlySpan<byte> content)
    {
        var copy = content.ToArray();
        lock (_gate)
        {
            if (!_files.TryGetValue(file, out var cached)) _files[file] = cached = new CachedFile(file);
            // Concurrent queries fetch the same ranges.
            if (cached.From(offset)?.Length >= copy.Length) return;
            cached.Ranges.Add((offset, copy));
            _bytes += copy.Length + BytesPerEntry;
            Touch(cached);
            Trim();
        }
    }

    /// <summary>Evicts the files whose paths start with a prefix.</summary>
    public void Evict(string prefix)
    {
        lock (_gate)
        {
            foreach (var cached in _byLastUse.Where(one => one.File.Path.StartsWith(prefix, StringComparison.Ordinal)).ToList())
                Remove(cached);
        }
    }

    public void Shrink() => Evict("");

    /// <summary>Leaves most of its memory to a task while that runs.</summary>
    public async Task<T> YieldToAsync<T>(Func<Task<T>> task)
    {
        CountTasks(1);
        try
        {
            return await task();
        }
        finally
        {
            CountTasks(-1);
        }
    }

    private void CountTasks(int change)
    {
        lock (_gate)
        {
            _tasks += change;
            Trim();
        }
    }

    private void Touch(CachedFile cached)
    {
        if (cached.Node.List is not null) _byLastUse.Remove(cached.Node);
        _byLastUse.AddLast(cached.Node);
    }

    private void Trim()
    {
        while (_bytes > Limit) Remove(_byLastUse.First!.Value);
    }

    private void Remove(CachedFile cached)
    {
        _byLastUse.Remove(cached.Node);
        _files.Remove(cached.File);
        _bytes -= cached.Ranges.Sum(range => (long)range.Content.Length + BytesPerEntry);
    }

    private sealed class CachedFile(ObjectInfo file)
    {
        public ObjectInfo File => file;

        public LinkedListNode<CachedFile> Node => field ??= new(this);

        public List<(long Offset, byte[] Content)> Ranges { get; } = [];

        // The rest of a range that has the byte at an offset; null if none has it.
        public ReadOnlyMemory<byte>? From(long offset)
        {
            foreach (var (start, content) in Ranges)
            {
                if (start <= offset && offset < start + content.Length) return content.AsMemory((int)(offset - start));
            }

            return null;
        }
    }
}
