using Pipeline.NetCdf;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stored NetCDF files, of which each query takes the table of its own variables.</summary>
internal sealed class NetCdfDataset(string name, IReadOnlyList<ObjectInfo> files, NetCdfCollection collection)
{
    // Version 1.5 would ignore a layout and read other cells. It fails on this variable instead.
    private const string NeedsLayout = "(a table of version 1.6)";

    public NetCdfCollection Collection => collection;

    /// <summary>The columns of <c>SELECT *</c>, without rows.</summary>
    public DatasetSnapshot WithoutRows() =>
        new(name, null,
            [.. collection.DefaultColumns.Select(column => new DatasetColumn(column.Name, column.Cell.Kind.ToSql(), true))], [], [])
        {
            NetCdf = this,
        };

    /// <summary>The table of a request. Each of its files stands for the tiles that start with that file.</summary>
    /// <param name="request">What the query wants.</param>
    /// <param name="sums">The query's sums.</param>
    /// <exception cref="StorageException">The files do not align, or a sum would count values several times.</exception>
    public DatasetSnapshot Select(CellRequest request, IReadOnlyList<ArraySum> sums)
    {
        var (partitionColumns, partitions) = PartitionColumns.Read(name, files);
        var cells = NetCdfFiles.Guard(name, () =>
        {
            var selected = collection.Select(request);
            foreach (var sum in sums) selected.CheckSum(sum.Columns, sum.Filters, sum.Keys);
            return selected;
        });
        var omissions = !collection.StartsFromMain(request) ? [] : NetCdfTable.DescribeOmissions(
            collection, [.. collection.LeftOut.Except(request.Columns)], _ => "A query that names one reads it.");
        List<string> warnings = [.. omissions, .. cells.Warnings];
        // Partition folders tell members apart, too.
        if (cells.MemberWarning is { } members && partitionColumns.Count == 0) warnings.Insert(0, members);
        var shown = (files is [var only] ? ReadWarnings.ForFile(Path.GetFileName(only.Path), warnings)
            : ReadWarnings.Join(null, warnings)) ?? [];
        var tiles = cells.Tiles.ToLookup(tile => tile.Sources[0].File.Path);
        var planned = files.Zip(partitions).Where(file => tiles.Contains(file.First.Path)).Select(file =>
            Describe(file.First, file.Second, new CellLayout(cells.Dimensions, cells.Columns, [.. tiles[file.First.Path]], shown), cells));
        return DatasetSnapshot.OfFiles(name, [.. planned], partitionColumns) with { NetCdf = this };
    }

    private static DatasetFile Describe(ObjectInfo file, IReadOnlyList<string?> partition, CellLayout layout, CellSelection cells)
    {
        var footer = NetCdfTable.Describe(layout, cells);
        var version = new RowFileVersion(file.ETag, file.Length, [], [], null, null) { Variable = NeedsLayout, Cells = layout };
        // Tasks are sized by what they unpack, which may be far more than a compressed file has.
        var bytes = footer.RowGroups.Sum(group => group.Chunks.Sum(chunk => chunk.CompressedBytes));
        return new DatasetFile(file with { ETag = version.ToJson(), Length = bytes }, partition, footer);
    }
}

/// <summary>NetCDF files are not one table. A query that names its variables may still read them.</summary>
internal sealed class UnalignedFilesException(StorageException cause, NetCdfDataset dataset) : StorageException(cause.Message, cause)
{
    public NetCdfDataset Dataset => dataset;
}
