using Parquet;

namespace Pipeline.Storage.NetCdf;

/// <summary>
/// A NetCDF file as a table, with a row for each cell of one variable. The columns are that variable's dimensions, and all variables that
/// have no other dimension. It is read in slabs, which are its row groups.
/// </summary>
internal sealed class NetCdfTable : IDisposable
{
    private const long SlabCells = 1 << 19;
    private const long MaxSlabCells = 1 << 22;
    private const double MaxCells = 1e11;

    private readonly NetCdfFile _file;
    private readonly NetCdfVariable _main;
    private readonly List<NetCdfColumn> _columns;
    private readonly List<Slab> _slabs;

    /// <param name="content">The file, which must be seekable.</param>
    /// <param name="variable">The variable whose cells are the rows; null for the largest.</param>
    /// <param name="report">Takes what is left out or changed.</param>
    /// <exception cref="FormatException">It is corrupt, or has no such variable.</exception>
    public NetCdfTable(Stream content, string? variable, ReadReport report)
    {
        _file = NetCdfFile.TryOpen(content) ?? throw new FormatException("It is not a NetCDF file. Save it with xarray's to_netcdf.");
        _main = ChooseVariable(variable);
        if (_main.Cells > MaxCells) throw new FormatException($"'{_main.Name}' has more than {MaxCells:N0} cells. Split the file.");
        _columns = ChooseColumns(report);
        _slabs = [.. CutSlabs()];
        var others = _file.DataVariables().Where(other => !Fits(other)).Select(other => other.Name).ToList();
        if (variable is null && others.Count > 0)
            report.Add($"Left out {ReadReport.Names(others)}, with other dimensions. To read one, use --variable {others[0]}");
        if (_file.Groups.Count > 0) report.Add($"Left out the groups {ReadReport.Names(_file.Groups)}. Save each as a file of its own.");
    }

    /// <summary>Converts a whole local file.</summary>
    public static async Task<string> ConvertAsync(string file, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file);
        using var table = new NetCdfTable(content, context.Options.Variable, context.Report);
        var target = folder.File("table.parquet");
        await table.WriteAsync(target, _ => true, Enumerable.Range(0, table._slabs.Count), ct);
        return target;
    }

    /// <summary>Its columns and slabs. The bounds of their coordinates let a query skip slabs.</summary>
    public ParquetFooter Describe()
    {
        var groups = new List<ParquetRowGroup>();
        var known = new Dictionary<(int Axis, long Start), ChunkStatistics>();
        foreach (var slab in _slabs)
        {
            var chunks = _columns.Select((_, i) => new ParquetChunk(slab.Cells * sizeof(float), [], StatisticsOf(slab, i)));
            groups.Add(new ParquetRowGroup(groups is [.., var last] ? last.FirstRow + last.Rows : 0, slab.Cells, [.. chunks]));
        }

        return new ParquetFooter(_columns.ConvertAll(column => column.Schema), (long)_main.Cells, groups, 0);

        ChunkStatistics StatisticsOf(Slab slab, int column)
        {
            if (column >= slab.Ranges.Count) return ChunkStatistics.Unknown;
            var key = (column, slab.Ranges[column].Start);
            return known.TryGetValue(key, out var found) ? found : known[key] = _columns[column].StatisticsOf(slab.Ranges[column]);
        }
    }

    /// <summary>Writes some slabs of some columns as Parquet. A file needs at least one column.</summary>
    public async Task WriteAsync(string target, Predicate<string> isWanted, IEnumerable<int> slabs, CancellationToken ct)
    {
        var columns = _columns.Where(column => isWanted(column.Field.Name)).DefaultIfEmpty(_columns[0]).ToList();
        await WriteSlabsAsync(target, columns, slabs, ct);
        await ParquetNetStatistics.HideAsync(target, ct);
    }

    public void Dispose() => _file.Dispose();

    private async Task WriteSlabsAsync(string target, List<NetCdfColumn> columns, IEnumerable<int> slabs, CancellationToken ct)
    {
        await using var content = File.Create(target);
        await using var writer = await ParquetWriter.CreateAsync(
            new global::Parquet.Schema.ParquetSchema(columns.Select(column => column.Field)), content,
            new ParquetOptions { CompressionMethod = CompressionMethod.Snappy }, cancellationToken: ct);
        foreach (var slab in slabs)
        {
            ct.ThrowIfCancellationRequested();
            using var group = writer.CreateRowGroup();
            foreach (var column in columns) await column.WriteAsync(group, _slabs[slab], ct);
            group.CompleteValidate();
        }
    }

    private NetCdfVariable ChooseVariable(string? name)
    {
        var readable = _file.Variables.Where(variable => variable is NumericVariable or TextVariable).ToList();
        if (name is not null)
        {
            return readable.Find(variable => variable.Name == name) ?? throw new FormatException(
                $"It has no variable '{name}', but {ReadReport.Names(readable.ConvertAll(variable => variable.Name))}.");
        }

        // The length of time differs between the files of a series, so the number of dimensions decides first.
        return _file.DataVariables().MaxBy(variable => (variable.Dimensions.Count, variable.Cells))
            ?? readable.MaxBy(variable => variable.Cells)
            ?? throw new FormatException("Its root group has no variable of numbers or strings. Save each group as a file of its own.");
    }

    private bool Fits(NetCdfVariable variable) => variable.Dimensions.Intersect(_main.Dimensions).Count() == variable.Dimensions.Count;

    private List<NetCdfColumn> ChooseColumns(ReadReport report)
    {
        var dimensions = _main.Dimensions.ToList();
        var readable = _file.Variables.Where(variable => variable is NumericVariable or TextVariable).ToList();
        if (_file.Variables.Except(readable).Select(variable => variable.Name).ToList() is { Count: > 0 } unreadable)
            report.Add($"Left out {ReadReport.Names(unreadable)}, whose type is not supported.");
        var fitting = readable.FindAll(Fits);
        var coordinates =
            dimensions.Select((dimension, axis) => fitting.Find(one => one.IsCoordinate && one.Name == dimension.Name) is { } own
            ? ColumnOf(own) : NetCdfColumn.OfIndices(dimension.Name, axis));
        List<NetCdfColumn> columns = [.. coordinates, .. fitting.Where(variable => !variable.IsCoordinate).Select(ColumnOf)];
        var repeated =
            columns.CountBy(column => column.Field.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(name => name.Value > 1);
        return repeated.Key is null ? columns
            : throw new FormatException($"Two of its variables or dimensions are named '{repeated.Key}' (ignoring case). Rename one.");

        NetCdfColumn ColumnOf(NetCdfVariable variable) =>
            NetCdfColumn.Of(variable, [.. variable.Dimensions.Select(dimension => dimensions.IndexOf(dimension))], report);
    }

    // A slab consists of whole chunks where it can, so that none is decompressed twice.
    private IEnumerable<Slab> CutSlabs()
    {
        var lengths = _main.Dimensions.Select(dimension => dimension.Length).ToArray();
        if (_main.Cells == 0) return [new Slab(Array.ConvertAll(lengths, _ => (0L, 0)))];
        var shape = lengths.Select((length, axis) => Math.Clamp(_main.Chunk.ElementAtOrDefault(axis), 1, length)).ToArray();
        for (var axis = 0; Cells() > MaxSlabCells; axis++) shape[axis] = Math.Max(1, shape[axis] * MaxSlabCells / Cells());
        for (var axis = shape.Length - 1; axis >= 0; axis--)
            shape[axis] = Math.Min(lengths[axis], shape[axis] * Math.Max(1, SlabCells / Cells()));
        IEnumerable<Slab> slabs = [new Slab([])];
        foreach (var (length, step) in lengths.Zip(shape))
        {
            var ranges = Enumerable.Sequence(0, length - 1, step).Select(start => (start, (int)Math.Min(step, length - start)));
            slabs = slabs.SelectMany(_ => ranges, (slab, range) => new Slab([.. slab.Ranges, range]));
        }

        return slabs;

        long Cells() => shape.Aggregate(1L, (cells, length) => cells * length);
    }
}
