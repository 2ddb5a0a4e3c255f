using System.Text.Json.Serialization;

namespace Pipeline.NetCdf;

/// <summary>Where the values of a column come from. The names are stored in plans.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ColumnOrigin>))]
internal enum ColumnOrigin
{
    Variable,

    /// <summary>The coordinates of a dimension, or its indices if it has none.</summary>
    Dimension,
    Year,
    Month,
    Day,
    File,
}

/// <summary>A column of a table of cells.</summary>
/// <param name="Name">Its name in SQL.</param>
/// <param name="Origin">Where its values come from.</param>
/// <param name="Source">The variable or the dimension, as the files name it.</param>
/// <param name="Kind">Its type.</param>
internal sealed record LayoutColumn(string Name, ColumnOrigin Origin, string Source, ValueKind Kind);

/// <summary>A file that has values for a tile.</summary>
/// <param name="File">The file.</param>
/// <param name="Offsets">The file's index of the tile's first cell along each dimension; null for one that it is not read along.</param>
internal sealed record TileSource(FileLocation File, IReadOnlyList<long?> Offsets);

/// <summary>A box of cells that all its files have. A column is read from the first file that has it.</summary>
/// <param name="Shape">Its length along each dimension.</param>
/// <param name="SlabShape">The shape of the slabs in which it is read.</param>
/// <param name="Sources">Its files.</param>
internal sealed record Tile(IReadOnlyList<long> Shape, IReadOnlyList<long> SlabShape, IReadOnlyList<TileSource> Sources)
{
    private const long SlabCells = 1 << 19;
    private const long MaxSlabCells = 1 << 22;

    /// <summary>A shape of slabs that consists of whole chunks where it can, so that none is decompressed twice.</summary>
    public static long[] SlabShapeFor(IReadOnlyList<long> lengths, IReadOnlyList<long> chunk)
    {
        if (lengths.Contains(0)) return [.. lengths];
        var shape = lengths.Select((length, axis) => Math.Clamp(chunk[axis], 1, length)).ToArray();
        for (var axis = 0; Cells() > MaxSlabCells; axis++) shape[axis] = Math.Max(1, shape[axis] * MaxSlabCells / Cells());
        for (var axis = shape.Length - 1; axis >= 0; axis--)
            shape[axis] = Math.Min(lengths[axis], shape[axis] * Math.Max(1, SlabCells / Cells()));
        return shape;

        long Cells() => shape.Aggregate(1L, (cells, length) => cells * length);
    }

    /// <summary>Its slabs, in row-major order. An empty tile has one.</summary>
    public IEnumerable<Slab> CutSlabs()
    {
        if (Shape.Contains(0)) return [new Slab([.. Shape.Select(_ => (0L, 0))])];
        IEnumerable<Slab> slabs = [new Slab([])];
        foreach (var (length, step) in Shape.Zip(SlabShape))
        {
            var ranges = Enumerable.Sequence(0, length - 1, step).Select(start => (start, (int)Math.Min(step, length - start)));
            slabs = slabs.SelectMany(_ => ranges, (slab, range) => new Slab([.. slab.Ranges, range]));
        }

        return slabs;
    }
}

/// <summary>Tells a task how to read some cells of a collection. Its slabs are what row groups are to a Parquet file.</summary>
/// <param name="Dimensions">The dimensions that the cells span.</param>
/// <param name="Columns">The columns.</param>
/// <param name="Tiles">The tiles, whose first file is the same.</param>
/// <param name="Warnings">What the reader of these cells should know.</param>
internal sealed record CellLayout(
    IReadOnlyList<string> Dimensions, IReadOnlyList<LayoutColumn> Columns, IReadOnlyList<Tile> Tiles, IReadOnlyList<string> Warnings)
{
    public List<(Tile Tile, Slab Slab)> CutSlabs() => [.. Tiles.SelectMany(tile => tile.CutSlabs(), (tile, slab) => (tile, slab))];
}
