using Parquet;
using Parquet.Schema;
using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>Shows the cells of NetCDF files as Parquet. Their slabs are its row groups.</summary>
internal static class NetCdfTable
{
    /// <summary>Opens a file, which takes over the stream.</summary>
    /// <exception cref="FormatException">It is corrupt, or no NetCDF file.</exception>
    public static NetCdfFile Open(Stream content)
    {
        try
        {
            var file = NetCdfFile.TryOpen(content, error => error is StorageException)
                ?? throw new FormatException("It is not a NetCDF file. Save it with xarray's to_netcdf.");
            file.Owned = content;
            return file;
        }
        catch
        {
            content.Dispose();
            throw;
        }
    }

    /// <summary>The cells of one file's largest variable, or of the one that is named.</summary>
    /// <exception cref="FormatException">The file is corrupt, or has no such variable.</exception>
    public static (CellSelection Cells, CellLayout Layout) SelectAll(
        FileLocation file, string? variable, Func<FileLocation, NetCdfFile> open)
    {
        using var opened = open(file);
        var collection = new NetCdfCollection([new FileHeader(file, opened)], variable, open);
        var cells = collection.Select(CellRequest.All);
        var warnings = DescribeOmissions(collection, collection.LeftOut, other => $"To read one, use --variable {other}");
        return (cells, new CellLayout(cells.Dimensions, cells.Columns, cells.Tiles, [.. warnings, .. cells.Warnings]));
    }

    /// <summary>Warnings of the variables that a table lacks.</summary>
    /// <param name="collection">The files.</param>
    /// <param name="leftOut">The variables that could be read.</param>
    /// <param name="advise">Says how to read one of those.</param>
    public static IEnumerable<string> DescribeOmissions(
        NetCdfCollection collection, IReadOnlyList<string> leftOut, Func<string, string> advise)
    {
        if (collection.Files.SelectMany(file => file.Unsupported).Distinct().ToList() is { Count: > 0 } unsupported)
            yield return $"Left out {NetCdfException.Quote(unsupported)}, whose type is not supported.";
        if (leftOut.Count > 0)
            yield return $"Left out {NetCdfException.Quote(leftOut)}, with other dimensions or in groups. {advise(leftOut[0])}";
    }

    /// <summary>Converts a whole local file.</summary>
    public static async Task<string> ConvertAsync(string file, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var (_, layout) = SelectAll(new FileLocation(file, "", 0, Path.GetFileName(file)), context.Options.Variable, OpenLocal);
        foreach (var warning in layout.Warnings) context.Report.Add(warning);
        var target = folder.File("table.parquet");
        await WriteAsync(layout, layout.CutSlabs(), OpenLocal, target, ct);
        return target;
    }

    /// <summary>Opens a file of this machine.</summary>
    /// <inheritdoc cref="Open" path="/exception"/>
    public static NetCdfFile OpenLocal(FileLocation file) => Open(PortableFile.OpenRead(file.Path));

    /// <summary>The columns and slabs of a layout.</summary>
    /// <param name="layout">The layout.</param>
    /// <param name="cells">Gives the bounds of coordinates, by which a query skips slabs; null leaves them unknown.</param>
    public static ParquetFooter Describe(CellLayout layout, CellSelection? cells)
    {
        var groups = new List<ParquetRowGroup>();
        foreach (var (tile, slab) in layout.CutSlabs())
        {
            var chunks = layout.Columns.Select(column => new ParquetChunk(slab.Cells * sizeof(float), [],
                cells?.BoundsOf(column, tile, slab) is var (min, max) ? new ChunkStatistics(min, max, 0) : ChunkStatistics.Unknown));
            groups.Add(new ParquetRowGroup(groups is [.., var last] ? last.FirstRow + last.Rows : 0, slab.Cells, [.. chunks]));
        }

        var columns = layout.Columns.Select(column => new DatasetColumn(column.Name, column.Kind.ToSql(), Nullable: true));
        return new ParquetFooter([.. columns], groups.Sum(group => group.Rows), groups, 0);
    }

    /// <summary>Writes some slabs of a layout's columns.</summary>
    /// <exception cref="NetCdfException">A file is corrupt.</exception>
    public static async Task WriteAsync(
        CellLayout layout, IEnumerable<(Tile Tile, Slab Slab)> slabs, Func<FileLocation, NetCdfFile> open,
            string target, CancellationToken ct)
    {
        var fields = layout.Columns.Select(FieldOf).ToList();
        using (var reader = new CellReader(layout.Dimensions, open))
        {
            await using var content = File.Create(target);
            await using var writer = await ParquetWriter.CreateAsync(
                new global::Parquet.Schema.ParquetSchema(fields), content,
                new ParquetOptions { CompressionMethod = CompressionMethod.Snappy }, cancellationToken: ct);
            foreach (var (tile, slab) in slabs)
            {
                ct.ThrowIfCancellationRequested();
                using var group = writer.CreateRowGroup();
                foreach (var (column, field) in layout.Columns.Zip(fields))
                    await WriteAsync(group, field, reader.Read(column, tile, slab), ct);
                group.CompleteValidate();
            }
        }

        await ParquetNetStatistics.HideAsync(target, ct);
    }

    private static DataField FieldOf(LayoutColumn column) => column.Kind switch
    {
        ValueKind.Integer => new DataField<long?>(column.Name),
        ValueKind.Unsigned => new DataField<ulong?>(column.Name),
        ValueKind.Single => new DataField<float?>(column.Name),
        ValueKind.Double => new DataField<double?>(column.Name),
        ValueKind.Timestamp =>
            new DateTimeDataField(column.Name, DateTimeFormat.Timestamp, isAdjustedToUTC: false, DateTimeTimeUnit.Micros, isNullable: true),
        _ => new DataField<string>(column.Name),
    };

    private static Task WriteAsync(ParquetRowGroupWriter group, DataField field, Array values, CancellationToken ct) => values switch
    {
        long?[] integers => group.WriteAsync<long>(field, integers.AsMemory(), cancellationToken: ct),
        ulong?[] unsigned => group.WriteAsync<ulong>(field, unsigned.AsMemory(), cancellationToken: ct),
        float?[] singles => group.WriteAsync<float>(field, singles.AsMemory(), cancellationToken: ct),
        double?[] doubles => group.WriteAsync<double>(field, doubles.AsMemory(), cancellationToken: ct),
        DateTime?[] times => group.WriteAsync<DateTime>(field, times.AsMemory(), cancellationToken: ct),
        _ => group.WriteAsync(field, (string[])values),
    };
}
