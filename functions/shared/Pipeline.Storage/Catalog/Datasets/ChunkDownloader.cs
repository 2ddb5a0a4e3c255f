using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Storage;

/// <summary>Makes the sparse local file of a slice, from the store and the <see cref="ChunkCache"/>.</summary>
internal sealed class ChunkDownloader(IObjectStore store, ChunkCache cache, ObjectInfo file, ParquetFooter footer)
{
    private const int ParallelRequests = 8;

    // To read less takes about as long as to check that a cached file still exists.
    private const long MinBytesWorthACheck = 1 << 20;

    /// <returns>How many bytes came from the store, and how many from the cache.</returns>
    /// <exception cref="ConditionFailedException">The file was replaced or deleted.</exception>
    public async Task<(long Fetched, long Cached)> DownloadAsync(
        ParquetSlice slice, List<int> rowGroups, string local, CancellationToken ct)
    {
        var columns = ColumnsOf(slice);
        List<ByteRange> chunks =
        [
            .. rowGroups.SelectMany(group => footer.RowGroups[group].Chunks.Where((_, column) => columns.Contains(column)))
                .SelectMany(chunk => chunk.Ranges).Where(range => range.Length > 0),
        ];
        var needed = RangePlanner.Join(chunks, maxGap: 0);

        // On Windows, DuckDB cannot open a file that another task is writing.
        var readsCopy = rowGroups.Count == footer.RowGroups.Count && !OperatingSystem.IsWindows();
        var link = readsCopy ? local : local + ".cached";
        if (await FindCacheKeyAsync(slice, BytesOf(needed), ct) is not { } key || cache.TryLink(key, footer, link) is not { } copy)
        {
            // The gaps that a request includes stay holes: they can be many times as large as what the task was sized by.
            using var own = SparseParquet.Create(local, file, footer, rowGroups);
            return (await FetchAsync(RangePlanner.Plan(needed), needed, own, ct), 0);
        }

        var missing = RangePlanner.Join(chunks.Where(range => !copy.Contains(range)), maxGap: 0);
        var requests = RangePlanner.Plan(missing);
        var written = cache.Admits(BytesOf(requests)) ? requests : missing;
        using (var shared = PortableFile.OpenWriteHandle(link)) await FetchAsync(requests, written, shared, ct);
        cache.Add(copy, written);
        if (!readsCopy)
        {
            using (var own = SparseParquet.Create(local, file, footer, rowGroups)) SparseParquet.Copy(link, own, needed);
            PortableFile.Delete(link);
        }

        return (BytesOf(requests), BytesOf(needed) - BytesOf(missing));
    }

    private static long BytesOf(IEnumerable<ByteRange> ranges) => ranges.Sum(range => range.Length);

    private HashSet<int> ColumnsOf(ParquetSlice slice) =>
    [
        .. footer.Columns.Index().IntersectBy(slice.Columns, c => c.Item.Name, StringComparer.OrdinalIgnoreCase).Select(c => c.Index),
    ];

    // Null if this read does not use the cache.
    private async Task<ObjectInfo?> FindCacheKeyAsync(ParquetSlice slice, long bytes, CancellationToken ct)
    {
        var mayUse = slice.Cacheable is not null || (slice.UsesCacheIfPresent && bytes >= MinBytesWorthACheck);
        if (!mayUse || !cache.Admits(bytes)) return null;

        // The store checks grants and policies when a file is read, and this may read none.
        if (IGuardedStore.Of(store) is { } guard) await guard.EnsureReadableAsync(file.Container, file.Path, ct);
        if (slice.Cacheable is not null) return file;
        return await store.FindAsync(file.Container, file.Path, ct) is { } current && current.Is(slice.ETag)
            ? current
            : throw ConditionFailedException.ChangedDuringJob(file.Container, file.Path);
    }

    private async Task<long> FetchAsync(
        IReadOnlyList<ByteRange> requests, IReadOnlyList<ByteRange> written, SafeFileHandle to, CancellationToken ct)
    {
        await Parallel.ForEachAsync(
            requests, new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = ct },
            async (request, token) => await CopyAsync(request, written, to, token));
        return BytesOf(requests);
    }

    private async Task CopyAsync(ByteRange request, IReadOnlyList<ByteRange> written, SafeFileHandle to, CancellationToken ct)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)request.Length);
        try
        {
            var bytes = buffer.AsMemory(0, (int)request.Length);
            var read = await store.ReadRangeAsync(file.Container, file.Path, request.Offset, bytes, FileVersion.ETagOf(file.ETag), ct);
            if (read < bytes.Length) throw ConditionFailedException.ChangedDuringJob(file.Container, file.Path);
            foreach (var part in written.Where(part => part.Offset < request.End && part.End > request.Offset))
            {
                var (first, end) = (Math.Max(part.Offset, request.Offset), Math.Min(part.End, request.End));
                RandomAccess.Write(to, bytes.Span.Slice((int)(first - request.Offset), (int)(end - first)), first);
            }
        }
        catch (Exception e) when (e is ObjectNotFoundException or ConditionFailedException)
        {
            throw ConditionFailedException.ChangedDuringJob(file.Container, file.Path, e);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
