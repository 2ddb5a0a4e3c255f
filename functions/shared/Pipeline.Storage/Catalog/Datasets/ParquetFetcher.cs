namespace Pipeline.Storage;

/// <summary>
/// Brings what a task reads of a Parquet file to the local disk. A directory store's files are read in place; of a blob only the
/// chunks of the needed columns and row groups are fetched, into a sparse file whose footer names no other row groups.
/// </summary>
public sealed class ParquetFetcher(IObjectStore store, FooterReader footers)
{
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
            && !slice.PrefersCopy && !footer.IsPatched && (canPickRows || rowGroups.Count == footer.RowGroups.Count))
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
            var downloader = new ChunkDownloader(store, footers.Chunks, file, footer);
            var (fetched, cached) = await downloader.DownloadAsync(slice, rowGroups, local, ct);
            return new LocalSlice(local, Rows: null, IsInPlace: false, fetched)
            {
                BytesCached = cached,
                Columns = footer.Columns,
                RowGroups = footer.RowGroups,
                Deleted = Renumber(deleted, footer, rowGroups),
            };
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            footers.Chunks.Evict("");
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
