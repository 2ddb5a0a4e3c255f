using Microsoft.Extensions.Caching.Memory;

namespace Pipeline.Storage;

/// <summary>Reads the footers of Parquet files in a store by ranged reads, and remembers them by the file's version.</summary>
public sealed class FooterReader : IDisposable
{
    // Most footers are smaller than this, so that one read gets all of it.
    private const int FirstRead = 64 << 10;

    // What is remembered, measured in footers' bytes; in memory they take a few times that.
    private const long CacheBytes = 64 << 20;

    private readonly IObjectStore _store;
    private readonly MemoryCache _cache;

    // This bounds how long an instance has values that were deleted or erased, as for the results of queries.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromHours(1);

    private readonly ITimer? _expiry;

    /// <summary>Creates a reader over a store.</summary>
    public FooterReader(IObjectStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        (_store, _cache) = (store, new MemoryCache(new MemoryCacheOptions { SizeLimit = CacheBytes }));
        Chunks = new ChunkCache(ChunkCache.DefaultBytes);
    }

    private FooterReader(IObjectStore store, FooterReader shared) => (_store, _cache, Chunks) = (store, shared._cache, shared.Chunks);

    /// <summary>Creates the reader of an instance, which empties its caches regularly.</summary>
    internal FooterReader(IObjectStore store, TimeProvider time)
        : this(store) => _expiry = time.CreateTimer(_ => Expire(), null, s_lifetime, s_lifetime);

    /// <summary>The column chunks of the same files.</summary>
    internal ChunkCache Chunks { get; init; }

    /// <summary>A reader with this one's caches, over another view of the store. It must not be disposed.</summary>
    internal FooterReader Over(IObjectStore store) => store == _store ? this : new(store, this);

    /// <summary>Reads a file's footer.</summary>
    /// <exception cref="CorruptParquetException">The file is no whole Parquet file, or uses what cannot be read.</exception>
    /// <exception cref="ConditionFailedException">The file is no longer the version given.</exception>
    /// <exception cref="ObjectNotFoundException">There is no such file.</exception>
    public async Task<ParquetFooter> ReadAsync(ObjectInfo file, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(file);
        if (_cache.TryGetValue(file, out ParquetFooter? known)) return known!;
        var footer = await ReadFromStoreAsync(file, ct);
        Add(file, footer);
        return footer;
    }

    /// <summary>Caches the footer of a file.</summary>
    internal void Add(ObjectInfo file, ParquetFooter footer) =>
        _cache.Set(file, footer, new MemoryCacheEntryOptions { Size = footer.Length });

    /// <summary>Evicts the footers and column chunks of the files whose paths start with a prefix.</summary>
    internal void EvictBelow(string prefix)
    {
        foreach (var file in _cache.Keys.Cast<ObjectInfo>().Where(file => file.Path.StartsWith(prefix, StringComparison.Ordinal)))
            _cache.Remove(file);
        Chunks.Evict(prefix);
    }

    /// <summary>Reads the footer of a local file.</summary>
    /// <param name="localFile">The file.</param>
    /// <param name="name">What errors call it.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="CorruptParquetException">The file is no whole Parquet file, or uses what cannot be read.</exception>
    internal static async Task<ParquetFooter> ReadAsync(string localFile, string name, CancellationToken ct)
    {
        using var handle = PortableFile.OpenReadHandle(localFile, FileOptions.Asynchronous);
        return await ReadAsync(name, RandomAccess.GetLength(handle), async (offset, buffer) =>
        {
            for (var done = 0; done < buffer.Length;)
            {
                var read = await RandomAccess.ReadAsync(handle, buffer[done..], offset + done, ct);
                if (read == 0) throw new EndOfStreamException($"'{localFile}' shrank while it was being read.");
                done += read;
            }
        }, ct);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _expiry?.Dispose();
        _cache.Dispose();
        Chunks.Dispose();
    }

    private void Expire()
    {
        try
        {
            EvictBelow("");
        }
        catch (ObjectDisposedException)
        {
            // The app is stopping.
        }
    }

    private Task<ParquetFooter> ReadFromStoreAsync(ObjectInfo file, CancellationToken ct) =>
        ReadAsync(file.Path, file.Length, async (offset, buffer) =>
        {
            var read = await _store.ReadRangeAsync(file.Container, file.Path, offset, buffer, FileVersion.ETagOf(file.ETag), ct);
            if (read < buffer.Length) throw ConditionFailedException.Changed(file.Container, file.Path);
        }, ct);

    private static async Task<ParquetFooter> ReadAsync(string name, long length, Func<long, Memory<byte>, Task> readAt, CancellationToken ct)
    {
        try
        {
            if (length < FooterParser.ShortestFile)
                throw new InvalidDataException(length == 0 ? "it is empty" : $"it has {length} bytes, too few for a Parquet file");
            var tail = new byte[Math.Min(length, FirstRead)];
            await readAt(length - tail.Length, tail);
            var footerLength = FooterParser.LengthOf(tail.AsSpan(^FooterParser.TrailerLength..), length);
            if (tail.Length == length && !tail.AsSpan(0, 4).SequenceEqual("PAR1"u8))
                throw new InvalidDataException("it does not start with the Parquet magic bytes");
            if (footerLength <= tail.Length) return await FooterParser.ParseAsync(tail.AsSpan(^footerLength..).ToArray(), length, ct);

            var footer = new byte[footerLength];
            tail.CopyTo(footer, footerLength - tail.Length);
            await readAt(length - footerLength, footer.AsMemory(0, footerLength - tail.Length));
            return await FooterParser.ParseAsync(footer, length, ct);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException)
        {
            throw new CorruptParquetException(name, e.Message, e);
        }
    }
}
