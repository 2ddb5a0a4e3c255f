using Pipeline.Storage.NetCdf;

namespace Pipeline.Storage;

/// <summary>Reads NetCDF files behind a connection in place. A task fetches only the slabs and the variables that it needs.</summary>
internal static class NetCdfFiles
{
    private const int HeaderRequestBytes = 64 << 10;
    private const int DataRequestBytes = 1 << 20;

    /// <summary>Describes files as a table, from their headers and coordinates.</summary>
    public static async Task<DatasetSnapshot> DescribeAsync(
        IObjectStore store, string name, IReadOnlyList<ObjectInfo> files, TextOptions options, CancellationToken ct)
    {
        if (options.Types.Count > 0) throw new StorageException($"'{name}' has NetCDF files, which take no types. Use CAST.");
        var (partitionColumns, partitions) = PartitionColumns.Read(name, files);
        var planned = await Concurrent.SelectAsync([.. files.Zip(partitions)], file => DescribeAsync(file.First, file.Second), ct);
        return DatasetSnapshot.OfFiles(name, planned, partitionColumns);

        async Task<DatasetFile> DescribeAsync(ObjectInfo file, IReadOnlyList<string?> partition)
        {
            var footer = await ReadAsync(store, file, options.Variable, HeaderRequestBytes, table => Task.FromResult(table.Describe()));
            var version = new RowFileVersion(file.ETag, file.Length, [], [], null, null) { Variable = options.Variable };
            return new DatasetFile(file with { ETag = version.ToJson() }, partition, footer);
        }
    }

    /// <summary>Converts a slice to a local Parquet file.</summary>
    public static Task<LocalSlice> FetchAsync(IObjectStore store, ParquetSlice slice, TaskFolder folder, CancellationToken ct)
    {
        var version = RowFileVersion.Parse(slice.ETag);
        var file = new ObjectInfo(slice.Container, slice.Path, version.Length, version.ETag, default);
        return ReadAsync(store, file, version.Variable, DataRequestBytes, async table =>
        {
            var target = folder.File($"{Guid.NewGuid():N}{DatasetFolders.Extension}");
            await table.WriteAsync(
                target, name => slice.Columns.Contains(name, StringComparer.OrdinalIgnoreCase), slice.RowGroups.Order(), ct);
            var footer = await FooterReader.ReadAsync(target, slice.Path, ct);
            var (start, end) = (footer.Rows * slice.Part.Number / slice.Part.Of, footer.Rows * (slice.Part.Number + 1) / slice.Part.Of);
            RowRange[]? rows = slice.Part.Of == 1 ? null : [new RowRange(start, end - start)];
            return new LocalSlice(target, rows, IsInPlace: false, new FileInfo(target).Length)
            {
                Columns = footer.Columns,
                RowGroups = table.Describe().RowGroups,
                RowsFetched = end - start,
            };
        });
    }

    private static async Task<T> ReadAsync<T>(
        IObjectStore store, ObjectInfo file, string? variable, int requestBytes, Func<NetCdfTable, Task<T>> read)
    {
        try
        {
            if (Packed.Is(file.Path, out _)) throw new FormatException("It cannot be read in place while it is in gzip. Decompress it.");
            var report = new ReadReport();
            await using var content = new ObjectStream(store, file, requestBytes) { AllowsBlocking = true };
            using var table = new NetCdfTable(content, variable, report);
            ReadWarnings.Add(ReadWarnings.ForFile(Path.GetFileName(file.Path), report.Warnings.Select(RowFileOptions.Respell)));
            return await read(table);
        }
        catch (FormatException e)
        {
            throw RowFiles.Unreadable(file.Path, e);
        }
    }
}
