using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Storage;

/// <summary>
/// Brings what a task reads of a Parquet file to the local disk. A directory store's files are read in place; of a blob only the
/// chunks of the needed columns and row groups are fetched, into a sparse file whose footer names no other row groups.
/// </summary>
public sealed class ParquetFetcher(IObjectStore store, FooterReader footers)
{
    private const int ParallelRequests = 8;

    /// <summary>The databases; null without a connector.</summary>
    internal IDatabases? Databases { get; init; }

    /// <summary>Makes a slice readable.</summary>
    /// <param name="slice">What is read.</param>
    /// <param name="folder">Where a local file goes.</param>
    /// <param name="ct">Stops the fetching.</param>
    /// <exception cref="ConditionFailedException">The file was replaced or deleted since the task was planned.</exception>
    /// <exception cref="CorruptParquetException">The file is no whole Parquet file.</exception>
    /// <exception cref="StorageFullException">The local disk is full.</exception>
    public async Task<LocalSlice> FetchAsync(ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(slice);
        ArgumentNullException.ThrowIfNull(folder);
        if (RowFileVersion.Is(slice.ETag)) return await RowFiles.FetchAsync(store, slice, folder, ct);
        if (Databases is not null && IDatabases.IsRange(slice.ETag)) return await Databases.FetchAsync(slice, folder, ct);
        var local = await FetchParquetAsync(slice, folder, ct);
        await VariantGuard.CheckAsync(slice, local, ct);
        return local;
    }

    /// <summary>The footer of a slice's file, which must be Parquet.</summary>
    /// <exception cref="ConditionFailedException">The file was replaced or deleted since the task was planned.</exception>
    internal async Task<ParquetFooter> ReadFooterAsync(ParquetSlice slice, CancellationToken ct) => (await OpenAsync(slice, ct)).Footer;

    private async Task<LocalSlice> FetchParquetAsync(ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var (file, footer) = await OpenAsync(slice, ct);
        var rowGroups = slice.RowGroups.Distinct().Order().ToList();
        if (rowGroups.Exists(g => g < 0 || g >= footer.RowGroups.Count))
            throw new ArgumentException(
                $"'{slice.Path}' has {footer.RowGroups.Count} row groups; there is no row group {rowGroups[^1]}.", nameof(slice));
        WarnOfNanoseconds(slice, footer);
        var deleted = slice.Deletes is { } deletes ? await deletes.ReadAsync(store, slice.Path[..slice.Path.IndexOf('/', StringComparison.Ordinal)], ct) : null;
        // A column of that name would hide the numbers by which DuckDB picks the rows of a file in place.
        var canPickRows = !footer.Columns.Any(c => c.Name.Equals("file_row_number", StringComparison.OrdinalIgnoreCase));
        // In a pattern, DuckDB takes a backslash for a slash.
        if (!slice.Path.Contains('\\', StringComparison.Ordinal) && store.LocalPath(slice.Container, slice.Path) is { } inPlace
            && !footer.IsPatched && (canPickRows || rowGroups.Count == footer.RowGroups.Count))
        {
            return new LocalSlice(inPlace, Rows(footer, rowGroups), IsInPlace: true, BytesFetched: 0)
            {
                Columns = footer.Columns,
                RowGroups = footer.RowGroups,
                Deleted = deleted,
            };
        }

        // DuckDB reads the files of many partitions at once where it finds their values in folders.
        var partitions = slice.Path.Split('/')[1..^1].Where(name => HivePartition.IsPartition(name) && ObjectName.IsSegment(name));
        var partition = Directory.CreateDirectory(Path.Combine([folder.Path, .. partitions]));
        var local = Path.Combine(partition.FullName, $"{Guid.NewGuid():N}{DatasetFolders.Extension}");
        try
        {
            var fetched = await DownloadAsync(file, footer, slice, rowGroups, local, ct);
            return new LocalSlice(local, Rows: null, IsInPlace: false, fetched)
            {
                Columns = footer.Columns,
                RowGroups = footer.RowGroups,
                Deleted = Renumber(deleted, footer, rowGroups),
            };
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            throw new StorageFullException($"A task's part of '{slice.Path}'", $"the disk of '{folder.Path}'", e);
        }
    }

    /// <summary>
    /// Makes sure, after a slice was read, that it was the planned version all the time: a file that is read in place can be replaced
    /// meanwhile. Copies cannot, and cost nothing here.
    /// </summary>
    /// <exception cref="ConditionFailedException">The file was replaced or deleted.</exception>
    public async Task EnsureUnchangedAsync(ParquetSlice slice, LocalSlice local, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(slice);
        ArgumentNullException.ThrowIfNull(local);
        if (local.IsInPlace) await CurrentAsync(slice, ct);
    }

    // An upload rejects a file whose nanoseconds would be lost. Of one that is read in place, only the footer is known.
    private static void WarnOfNanoseconds(ParquetSlice slice, ParquetFooter footer)
    {
        var readsZonedTimes = footer.Columns.Any(column => column.Type.Contains("TIMESTAMP WITH TIME ZONE", StringComparison.Ordinal)
            && slice.Columns.Contains(column.Name, StringComparer.OrdinalIgnoreCase));
        if (!readsZonedTimes || ParquetAnnotations.WithLocalNanoseconds(footer) is null) return;
        ReadWarnings.Add(ReadWarnings.ForFile(Path.GetFileName(slice.Path),
            ["Timestamps with a time zone are read as microseconds, but the file has nanoseconds. Further digits are dropped."]));
    }

    // A file that was named for its table's log is never written again, so it takes no request to know its version.
    private async Task<(ObjectInfo File, ParquetFooter Footer)> OpenAsync(ParquetSlice slice, CancellationToken ct)
    {
        var file = FileVersion.LengthOf(slice.ETag) is { } length && DatasetFolders.IsTableFile(slice.Path)
            && store.LocalPath(slice.Container, slice.Path) is null
            ? slice.Cacheable ?? new ObjectInfo(slice.Container, slice.Path, length, slice.ETag, default)
            : await CurrentAsync(slice, ct);
        try
        {
            return (file, await footers.ReadAsync(file, ct));
        }
        catch (ObjectNotFoundException e)
        {
            throw ConditionFailedException.ChangedDuringJob(slice.Container, slice.Path, e);
        }
    }

    private async Task<ObjectInfo> CurrentAsync(ParquetSlice slice, CancellationToken ct) =>
        await store.FindAsync(slice.Container, slice.Path, ct) is { } file && file.Is(slice.ETag)
            ? file
            : throw ConditionFailedException.ChangedDuringJob(slice.Container, slice.Path);

    private async Task<long> DownloadAsync(
        ObjectInfo file, ParquetFooter footer, ParquetSlice slice, List<int> rowGroups, string local, CancellationToken ct)
    {
        var columns = Columns(slice, footer);
        var cache = slice.Cacheable is null ? null : footers.Chunks;
        var needed = rowGroups.SelectMany(g => footer.RowGroups[g].Chunks.Where((_, column) => columns.Contains(column))).SelectMany(c => c.Ranges);
        using var handle = PortableFile.CreateSparse(local);
        var missing = RangePlanner.Join(cache is null ? needed : await CopyCachedAsync(cache, file, needed, handle, ct), maxGap: 0);
        var ranges = RangePlanner.Plan(missing);
        var footerAt = file.Length - footer.Length;
        var newFooter = FooterSlicer.Slice(footer.Bytes.Span, rowGroups, rowGroups.Sum(g => footer.RowGroups[g].Rows));
        await RandomAccess.WriteAsync(handle, "PAR1"u8.ToArray(), 0, ct);
        await RandomAccess.WriteAsync(handle, newFooter, footerAt, ct);
        await Parallel.ForEachAsync(ranges, new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = ct },
            async (range, token) => await CopyAsync(file, range, missing, handle, cache, token));
        return ranges.Sum(r => r.Length);
    }

    // Returns the ranges that are not cached.
    private async Task<List<ByteRange>> CopyCachedAsync(
        ChunkCache cache, ObjectInfo file, IEnumerable<ByteRange> needed, SafeFileHandle to, CancellationToken ct)
    {
        // The store checks grants and policies when a file is read, and this may read none.
        if (IGuardedStore.Of(store) is { } guard) await guard.EnsureReadableAsync(file.Container, file.Path, ct);
        var missing = new List<ByteRange>();
        foreach (var range in needed.Where(range => range.Length > 0))
        {
            if (cache.Find(file, range) is { } parts) RandomAccess.Write(to, parts, range.Offset);
            else missing.Add(range);
        }

        return missing;
    }

    // The gaps that a request includes stay holes on the disk: they can be many times as large as what the task was sized by.
    private async Task CopyAsync(
        ObjectInfo file, ByteRange range, List<ByteRange> needed, SafeFileHandle to, ChunkCache? cache, CancellationToken ct)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)range.Length);
        try
        {
            var bytes = buffer.AsMemory(0, (int)range.Length);
            var read = await store.ReadRangeAsync(file.Container, file.Path, range.Offset, bytes, FileVersion.ETagOf(file.ETag), ct);
            if (read < bytes.Length) throw ConditionFailedException.ChangedDuringJob(file.Container, file.Path);
            foreach (var part in needed.Where(part => part.Offset < range.End && part.End > range.Offset))
            {
                var (first, end) = (Math.Max(part.Offset, range.Offset), Math.Min(part.End, range.End));
                await RandomAccess.WriteAsync(to, bytes.Slice((int)(first - range.Offset), (int)(end - first)), first, ct);
            }

            cache?.Add(file, range.Offset, bytes.Span);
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

    private static HashSet<int> Columns(ParquetSlice slice, ParquetFooter footer) =>
    [
        .. footer.Columns.Index().IntersectBy(slice.Columns, c => c.Item.Name, StringComparer.OrdinalIgnoreCase).Select(c => c.Index),
    ];

    // A copy has the chosen row groups alone, and counts its rows from the first of them.
    private static List<long>? Renumber(IReadOnlyList<long>? rows, ParquetFooter footer, List<int> rowGroups)
    {
        if (rows is null) return null;
        var (renumbered, before) = (new List<long>(), 0L);
        foreach (var group in rowGroups.Select(g => footer.RowGroups[g]))
        {
            renumbered.AddRange(rows.Where(r => r >= group.FirstRow && r < group.FirstRow + group.Rows).Select(r => r - group.FirstRow + before));
            before += group.Rows;
        }

        return renumbered;
    }

    private static List<RowRange>? Rows(ParquetFooter footer, List<int> rowGroups)
    {
        if (rowGroups.Count == footer.RowGroups.Count) return null;
        var ranges = new List<RowRange>();
        foreach (var group in rowGroups.Select(g => footer.RowGroups[g]))
        {
            if (ranges.Count > 0 && ranges[^1].Last + 1 == group.FirstRow) ranges[^1] = ranges[^1] with { Count = ranges[^1].Count + group.Rows };
            else ranges.Add(new RowRange(group.FirstRow, group.Rows));
        }

        return ranges;
    }
}
