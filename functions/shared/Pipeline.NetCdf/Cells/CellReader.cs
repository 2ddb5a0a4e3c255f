namespace Pipeline.NetCdf;

/// <summary>Reads the columns of a layout, a slab at a time. A variable's values repeat along the dimensions that it lacks.</summary>
/// <param name="dimensions">The layout's dimensions.</param>
/// <param name="open">Opens a file.</param>
internal sealed class CellReader(IReadOnlyList<string> dimensions, Func<FileLocation, NetCdfFile> open) : IDisposable
{
    private readonly Dictionary<FileLocation, (NetCdfFile File, CfDataset Dataset)> _open = [];

    /// <summary>The values in row-major order: strings, or the nullable type of the column's kind.</summary>
    /// <exception cref="NetCdfException">A file is corrupt, or has a time that cannot be decoded.</exception>
    public Array Read(LayoutColumn column, Tile tile, Slab slab)
    {
        Close(_open.Keys.Except(tile.Sources.Select(source => source.File)));
        if (column.Origin == ColumnOrigin.File) return Enumerable.Repeat(tile.Sources[0].File.Name, slab.Cells).ToArray();
        foreach (var source in tile.Sources)
        {
            if (NetCdfException.Of(source.File, () => TryRead(column, source, slab)) is { } values) return values;
        }

        return column.Origin == ColumnOrigin.Dimension ? ReadIndices(column, tile, slab) : Nulls(column.Kind, slab.Cells);
    }

    public void Dispose() => Close(_open.Keys);

    private static Array Nulls(ValueKind kind, int count) => kind switch
    {
        ValueKind.Integer => new long?[count],
        ValueKind.Unsigned => new ulong?[count],
        ValueKind.Single => new float?[count],
        ValueKind.Double => new double?[count],
        ValueKind.Timestamp => new DateTime?[count],
        _ => new string?[count],
    };

    private static T[] Broadcast<T>(T[] own, int[] axes, Slab slab)
    {
        if (axes.SequenceEqual(Enumerable.Range(0, slab.Ranges.Count))) return own;
        var strides = new int[slab.Ranges.Count];
        for (int i = axes.Length - 1, stride = 1; i >= 0; stride *= slab.Ranges[axes[i--]].Count) strides[axes[i]] = stride;
        var all = new T[slab.Cells];
        Fill(all, 0, 0);
        return all;

        void Fill(Span<T> into, int axis, int from)
        {
            Nesting.EnsureStack();
            var count = slab.Ranges[axis].Count;
            for (int i = 0, length = into.Length / Math.Max(1, count); i < count && length > 0; i++, from += strides[axis])
            {
                if (length == 1) into[i] = own[from];
                else Fill(into.Slice(i * length, length), axis + 1, from);
            }
        }
    }

    private static Array Decode(LayoutColumn column, NetCdfVariable variable, CfDataset dataset, Slab own, int[] axes, Slab slab)
    {
        if (variable is TextVariable text) return Broadcast(text.Read(own), axes, slab);
        var values = new CfValues((NumericVariable)variable);
        return (column.Origin, column.Kind) switch
        {
            (ColumnOrigin.Year, _) => Times((time, value) => (long?)time.Decode(value).Year),
            (ColumnOrigin.Month, _) => Times((time, value) => (long?)time.Decode(value).Month),
            (ColumnOrigin.Day, _) => Times((time, value) => (long?)time.Decode(value).Day),
            (_, ValueKind.Timestamp) => Times((time, value) => (DateTime?)time.ToTimestamp(value)),
            (_, ValueKind.CalendarText) => Times((time, value) => time.Decode(value).ToString()),
            (_, ValueKind.Integer) => Broadcast(values.ReadIntegers<long>(own, n => (long)n), axes, slab),
            (_, ValueKind.Unsigned) => Broadcast(values.ReadIntegers<ulong>(own, n => (ulong)n), axes, slab),
            (_, ValueKind.Single) => Broadcast(values.ReadFloats(own, n => (float)n), axes, slab),
            _ => Broadcast(values.ReadFloats(own, n => n), axes, slab),
        };

        T?[] Times<T>(Func<CfTime, decimal, T> convert)
        {
            try
            {
                var time = dataset.TimeOf(variable) ?? throw new FormatException("Its units are not those of times.");
                return Broadcast(Array.ConvertAll(values.ReadTimes(own), n => n is null ? default : convert(time, n.Value)), axes, slab);
            }
            catch (FormatException e)
            {
                throw new FormatException($"Cannot decode '{variable.Name}'. {e.Message} A query without that column works.", e);
            }
        }
    }

    private Array? TryRead(LayoutColumn column, TileSource source, Slab slab)
    {
        if (!_open.TryGetValue(source.File, out var opened))
        {
            var file = open(source.File);
            opened = _open[source.File] = (file, new CfDataset(file));
        }

        if (!opened.Dataset.Variables.TryGetValue(column.Source, out var variable)) return null;
        if (column.Origin == ColumnOrigin.Dimension && !variable.IsCoordinate) return null;
        int[] axes = [.. variable.Dimensions.Select(dimension => AxisOf(dimension.Name))];
        if (Array.Exists(axes, axis => axis < 0 || source.Offsets[axis] is null)) return null;
        var own = new Slab([.. axes.Select(axis => (source.Offsets[axis]!.Value + slab.Ranges[axis].Start, slab.Ranges[axis].Count))]);
        return Decode(column, variable, opened.Dataset, own, axes, slab);
    }

    // Where other files have coordinates, indices would pass for them.
    private Array ReadIndices(LayoutColumn column, Tile tile, Slab slab)
    {
        if (column.Kind != ValueKind.Integer) return Nulls(column.Kind, slab.Cells);
        var axis = AxisOf(column.Source);
        var first = slab.Ranges[axis].Start + tile.Sources.Select(source => source.Offsets[axis]).First(offset => offset is not null);
        return Broadcast([.. Enumerable.Range(0, slab.Ranges[axis].Count).Select(i => first + i)], [axis], slab);
    }

    private int AxisOf(string dimension) => dimensions.ToList().IndexOf(dimension);

    private void Close(IEnumerable<FileLocation> files)
    {
        foreach (var file in files.ToList())
        {
            _open[file].File.Dispose();
            _open.Remove(file);
        }
    }
}
