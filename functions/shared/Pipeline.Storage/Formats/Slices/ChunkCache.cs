namespace Pipeline.Storage;

/// <summary>The column chunks of tables' files that this instance has fetched or written most recently, on its disk.</summary>
/// <remarks>
/// Each file has a sparse copy with its footer. A reader gets a hard link to that, so an eviction never disturbs it. A file that a log
/// names never changes, so no entry becomes wrong. But it may outlive a file that an erasure has deleted, so a reader must have just
/// resolved its version of the table, or must check that the file exists.
/// </remarks>
/// <param name="maxBytes">The max disk space that the copies take; 0 turns the cache off.</param>
internal sealed class ChunkCache(long maxBytes) : IDisposable
{
    public const long DefaultBytes = 64 << 20;

    // A larger read would evict most of what others can use.
    private const int MinReadsThatFit = 4;
    private const int BytesPerCopy = 8 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<ObjectInfo, LinkedListNode<CachedFile>> _copies = [];
    private readonly LinkedList<CachedFile> _byLastUse = [];
    private TaskFolder? _folder;
    private long _bytes;

    /// <summary>The disk space that it uses.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Whether a read of so many bytes of a file should use the cache.</summary>
    public bool Admits(long bytes) => maxBytes > 0 && bytes <= maxBytes / MinReadsThatFit;

    /// <summary>Makes a path a link to the copy of a file, which is created without chunks if there is none.</summary>
    /// <returns>Null if the disk has no room or no hard links.</returns>
    public CachedFile? TryLink(ObjectInfo file, ParquetFooter footer, string path)
    {
        lock (_gate)
        {
            try
            {
                var node = _copies.GetValueOrDefault(file) ?? Create(file, footer);
                _byLastUse.Remove(node);
                _byLastUse.AddLast(node);
                File.CreateHardLink(path, node.Value.Path);
                return node.Value;
            }
            catch (Exception e) when (IsDiskError(e))
            {
                Dispose();
                return null;
            }
        }
    }

    /// <summary>Records that ranges have been written to a copy, and evicts the copies that were used least recently.</summary>
    public void Add(CachedFile copy, IEnumerable<ByteRange> written)
    {
        lock (_gate)
        {
            var before = copy.Bytes;
            copy.Add(written);
            if (_copies.GetValueOrDefault(copy.File)?.Value == copy) _bytes += copy.Bytes - before;
            while (_bytes > maxBytes) Remove(_byLastUse.First!.Value);
        }
    }

    /// <summary>Stores a whole file, unless the disk has no room.</summary>
    public void Add(ObjectInfo file, ParquetFooter footer, ReadOnlySpan<byte> content)
    {
        if (!Admits(content.Length)) return;
        var chunks = new ByteRange(0, file.Length - footer.Length);
        lock (_gate)
        {
            try
            {
                var copy = (_copies.GetValueOrDefault(file) ?? Create(file, footer)).Value;
                using (var handle = PortableFile.OpenWriteHandle(copy.Path)) RandomAccess.Write(handle, content[..(int)chunks.Length], 0);
                Add(copy, [chunks]);
            }
            catch (Exception e) when (IsDiskError(e))
            {
                Dispose();
            }
        }
    }

    /// <summary>Evicts the files whose paths start with a prefix.</summary>
    public void Evict(string prefix)
    {
        lock (_gate)
        {
            foreach (var copy in _byLastUse.Where(one => one.File.Path.StartsWith(prefix, StringComparison.Ordinal)).ToList())
                Remove(copy);
        }
    }

    /// <summary>Deletes all copies. A later use starts with an empty cache.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _copies.Clear();
            _byLastUse.Clear();
            _folder?.Dispose();
            (_folder, _bytes) = (null, 0);
        }
    }

    // Some systems also clean their temporary folder by themselves.
    private static bool IsDiskError(Exception e) => e is IOException or UnauthorizedAccessException or StorageFullException;

    private LinkedListNode<CachedFile> Create(ObjectInfo file, ParquetFooter footer)
    {
        _folder ??= TaskFolder.Create();
        var copy = new CachedFile(file, _folder.File(Guid.NewGuid().ToString("N")), BytesPerCopy + footer.Length);
        SparseParquet.Create(copy.Path, file, footer, [.. Enumerable.Range(0, footer.RowGroups.Count)]).Dispose();
        _bytes += copy.Bytes;
        return _copies[file] = _byLastUse.AddLast(copy);
    }

    private void Remove(CachedFile copy)
    {
        _copies.Remove(copy.File, out var node);
        _byLastUse.Remove(node!);
        _bytes -= copy.Bytes;
        try
        {
            PortableFile.Delete(copy.Path);
        }
        catch (Exception e) when (IsDiskError(e))
        {
            // Its folder is gone, or another program has it open (Windows). Then it goes with the folder.
        }
    }
}
