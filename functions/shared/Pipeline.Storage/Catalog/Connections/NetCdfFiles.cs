using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>Reads stored NetCDF files in place. A task fetches only the slabs and the variables that it needs.</summary>
internal static class NetCdfFiles
{
    private const int HeaderRequestBytes = 64 << 10;
    private const int DataRequestBytes = 1 << 20;

    /// <summary>Describes files as the table of <c>SELECT *</c>, from their headers and coordinates.</summary>
    /// <exception cref="UnalignedFilesException">The files are no such table, though a query may read some of their variables.</exception>
    public static async Task<DatasetSnapshot> DescribeAsync(
        IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, CancellationToken ct)
    {
        RejectTypes(name, options);
        var open = Opener(store, HeaderRequestBytes);
        var headers = await Concurrent.SelectAsync(files, file => Task.FromResult(Guard(name, LocationOf(file), location =>
        {
            using var opened = open(location);
            return new FileHeader(location, opened);
        })), ct);
        var dataset = new NetCdfDataset(name, files, Guard(name, () => new NetCdfCollection(headers, options.Variable, open)));
        try
        {
            return dataset.Select(CellRequest.All, []);
        }
        catch (StorageException e) when (e.InnerException is NetCdfException { File: null })
        {
            throw new UnalignedFilesException(e, dataset);
        }
    }

    /// <summary>Describes each file by itself, as a table loads them one by one.</summary>
    public static async Task<DatasetSnapshot> DescribeEachAsync(
        IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, CancellationToken ct)
    {
        RejectTypes(name, options);
        var (partitionColumns, partitions) = PartitionColumns.Read(name, files);
        var planned = await Concurrent.SelectAsync(
            [.. files.Zip(partitions)], file => Task.FromResult(Describe(file.First, file.Second)), ct);
        return DatasetSnapshot.OfFiles(name, planned, partitionColumns);

        DatasetFile Describe(ObjectInfo file, IReadOnlyList<string?> partition)
        {
            var (cells, layout) = SelectAll(store, LocationOf(file), options.Variable);
            var version = new RowFileVersion(file.ETag, file.Length, [], [], null, null) { Variable = options.Variable };
            return new DatasetFile(file with { ETag = version.ToJson() }, partition, NetCdfTable.Describe(layout, cells));
        }
    }

    /// <summary>Converts a slice to a local Parquet file.</summary>
    public static async Task<LocalSlice> FetchAsync(IObjectStore store, ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var version = RowFileVersion.Parse(slice.ETag);
        var file = LocationOf(new ObjectInfo(slice.Container, slice.Path, version.Length, version.ETag, default));
        var layout = version.Cells ?? SelectAll(store, file, version.Variable).Layout;
        ReadWarnings.Add(version.Cells?.Warnings);
        var target = folder.File($"{Guid.NewGuid():N}{DatasetFolders.Extension}");
        // A file needs at least one column.
        var columns = layout.Columns.IntersectBy(slice.Columns, column => column.Name, StringComparer.OrdinalIgnoreCase)
            .DefaultIfEmpty(layout.Columns[0]);
        var slabs = layout.CutSlabs();
        try
        {
            await NetCdfTable.WriteAsync(
                layout with { Columns = [.. columns] }, slice.RowGroups.Order().Select(slab => slabs[slab]),
                    Opener(store, DataRequestBytes), target, ct);
        }
        catch (NetCdfException e)
        {
            throw ToStorageError(slice.Path, e);
        }

        var footer = await FooterReader.ReadAsync(target, slice.Path, ct);
        var (start, end) = (footer.Rows * slice.Part.Number / slice.Part.Of, footer.Rows * (slice.Part.Number + 1) / slice.Part.Of);
        RowRange[]? rows = slice.Part.Of == 1 ? null : [new RowRange(start, end - start)];
        return new LocalSlice(target, rows, IsInPlace: false, new FileInfo(target).Length)
        {
            Columns = footer.Columns,
            RowGroups = NetCdfTable.Describe(layout, cells: null).RowGroups,
            RowsFetched = end - start,
        };
    }

    /// <summary>Runs a step on the files of a table, and reports its errors as those of storage.</summary>
    public static T Guard<T>(string table, Func<T> run)
    {
        try
        {
            return run();
        }
        catch (NetCdfException e)
        {
            throw ToStorageError(table, e);
        }
    }

    private static T Guard<T>(string table, FileLocation file, Func<FileLocation, T> read) =>
        Guard(table, () => NetCdfException.Of(file, () => read(file)));

    private static StorageException ToStorageError(string table, NetCdfException error) => error.File switch
    {
        null => new StorageException($"Cannot read '{table}': {error.Message}", error),
        var file when ConnectedName.Is(file.Path) => RowFiles.Unreadable(file.Path, error),
        var file => new DamagedFileException(file.Name, error.Message, error),
    };

    private static (CellSelection Cells, CellLayout Layout) SelectAll(IObjectStore store, FileLocation file, string? variable)
    {
        try
        {
            var all = NetCdfTable.SelectAll(file, variable, Opener(store, HeaderRequestBytes));
            ReadWarnings.Add(ReadWarnings.ForFile(Path.GetFileName(file.Path), all.Layout.Warnings.Select(RowFileOptions.Respell)));
            return all;
        }
        catch (FormatException e)
        {
            throw RowFiles.Unreadable(file.Path, e);
        }
    }

    private static void RejectTypes(string name, TextOptions options)
    {
        if (options.Types.Count > 0) throw new StorageException($"'{name}' has NetCDF files, which take no types. Use CAST.");
    }

    private static FileLocation LocationOf(ObjectInfo file) => new(file.Path, file.ETag, file.Length, file.Path.Split('/', 2)[1]);

    private static Func<FileLocation, NetCdfFile> Opener(IObjectStore store, int requestBytes) => file =>
    {
        if (Packed.Is(file.Path, out _)) throw new FormatException("It cannot be read in place while it is in gzip. Decompress it.");
        var stored = new ObjectInfo(DatasetFolders.Container, file.Path, file.Length, file.ETag, default);
        return NetCdfTable.Open(new ObjectStream(store, stored, requestBytes) { AllowsBlocking = true });
    };
}
