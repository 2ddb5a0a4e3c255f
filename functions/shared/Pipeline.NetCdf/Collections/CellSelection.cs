namespace Pipeline.NetCdf;

/// <summary>The cells of a collection that one reference in a query reads.</summary>
internal sealed class CellSelection
{
    private const double MaxCells = 1e11;

    private readonly List<CollectionColumn> _all;
    private readonly Dictionary<FileLocation, FileHeader> _files;

    /// <param name="dimensions">The dimensions that the cells span.</param>
    /// <param name="columns">The columns, which start with the dimensions.</param>
    /// <param name="read">The columns that the query reads.</param>
    /// <param name="tiles">The cells.</param>
    /// <exception cref="NetCdfException">The files have a column in types or units that differ, or a file is too large.</exception>
    public CellSelection(List<string> dimensions, List<CollectionColumn> columns, List<CollectionColumn> read, List<AlignedTile> tiles)
    {
        (Dimensions, _all) = (dimensions, columns);
        _files = tiles.SelectMany(tile => tile.Parts).Select(source => source.Part.File).Distinct().ToDictionary(file => file.Location);
        Columns = columns.ConvertAll(column => column.Cell with { Kind = KindOf(column) });
        Tiles = tiles.ConvertAll(TileOf);
        if (!read.Exists(column => column.Cell.Origin == ColumnOrigin.File)) read.ForEach(EnsureOneUnit);
        Warnings = [.. read.SelectMany(WarningsOf).OfType<string>().Distinct()];
    }

    public IReadOnlyList<string> Dimensions { get; }

    public IReadOnlyList<LayoutColumn> Columns { get; }

    public IReadOnlyList<Tile> Tiles { get; }

    public List<string> Warnings { get; }

    /// <inheritdoc cref="Members.Warning"/>
    public string? MemberWarning { get; init; }

    /// <summary>
    /// Checks that a sum counts each value as often as xarray's does: once, unless a filter on a variable repeats it, as
    /// <c>area.where(pr > 0)</c> does. A filter on a coordinate repeats nothing there.
    /// </summary>
    /// <param name="names">The columns in the sum.</param>
    /// <param name="filters">The columns by which its rows are chosen.</param>
    /// <param name="keys">The columns that have one value in all rows of one sum.</param>
    /// <exception cref="NetCdfException">It would count values more often.</exception>
    public void CheckSum(IReadOnlyList<string> names, IReadOnlyList<string> filters, IReadOnlyList<string> keys)
    {
        var summed = Named(names);
        var spanned = summed.Concat(Named(filters).Where(column => !column.IsLabel))
            .Concat(Named(keys).Where(column => column.Cell.Origin == ColumnOrigin.Dimension)).SelectMany(column => column.Dimensions);
        var lacked = Dimensions.Where((_, axis) => Varies(axis)).Except(spanned).ToList();
        if (lacked.Count == 0 || summed.Find(column => !column.IsLabel) is not { } repeated) return;
        throw new NetCdfException(
            $"The values of '{repeated.Spelling}' repeat along {NetCdfException.Quote(lacked)}, which other columns of the query have. "
            + "To count each value once, aggregate that variable in a subquery of its own, or group by those dimensions.");

        List<CollectionColumn> Named(IReadOnlyList<string> some) =>
            _all.FindAll(column => some.Contains(column.Name, StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Bounds of a column's values in a slab, as SQL writes them; null if they are unknown, or some values are missing.</summary>
    public (string Min, string Max)? BoundsOf(LayoutColumn column, Tile tile, Slab slab)
    {
        if (column.Origin == ColumnOrigin.File) return (tile.Sources[0].File.Name, tile.Sources[0].File.Name);
        var axis = Dimensions.ToList().IndexOf(column.Source);
        if (axis < 0 || column.Origin is not (ColumnOrigin.Dimension or ColumnOrigin.Year)) return null;
        var source = tile.Sources.Where(one => one.Offsets[axis] is not null).MaxBy(one => AxisOf(one).HasCoordinates)!;
        if (!AxisOf(source).HasCoordinates && column is not { Kind: ValueKind.Integer, Origin: ColumnOrigin.Dimension }) return null;
        var bounds = AxisOf(source).BoundsOf(source.Offsets[axis]!.Value + slab.Ranges[axis].Start, slab.Ranges[axis].Count);
        if (column.Origin == ColumnOrigin.Dimension) return bounds;
        return bounds is var (min, max) && AxisOf(source).IsTime ? (min[..4], max[..4]) : null;

        Axis AxisOf(TileSource one) => _files[one.File].Axes[column.Source];
    }

    private bool Varies(int axis) => Tiles.Any(tile => tile.Shape[axis] > 1)
        || _files.Values.Select(file => file.Axes.GetValueOrDefault(Dimensions[axis])?.Identity).OfType<string>().Distinct().Count() > 1;

    private List<(FileHeader File, VariableHeader Variable)> HoldersOf(CollectionColumn column) =>
    [
        .. from file in _files.Values
           let variable = file.Variables.GetValueOrDefault(column.Cell.Source)
           where column.IsStored && variable?.Dimensions.All(Dimensions.Contains) == true
               && (column.Cell.Origin == ColumnOrigin.Variable || variable.Role == VariableRole.Coordinate)
           select (file, variable),
    ];

    private ValueKind KindOf(CollectionColumn column)
    {
        if (HoldersOf(column) is not [var first, .. var others])
            return column.Cell.Origin == ColumnOrigin.Dimension ? ValueKind.Integer : column.Cell.Kind;
        return others.Aggregate(first.Variable.Kind, (kind, other) => ValueKinds.Common(kind, other.Variable.Kind)
            ?? throw new NetCdfException(
            $"'{column.Spelling}' is {first.Variable.Kind.ToSql()} in '{first.File.Name}', but {other.Variable.Kind.ToSql()} in "
            + $"'{other.File.Name}'. Choose the files of one kind with a glob."));
    }

    private IEnumerable<string?> WarningsOf(CollectionColumn column)
    {
        var holders = HoldersOf(column);
        foreach (var (_, variable) in holders) yield return variable.Warning;
        var paths = holders.Where(one => one.Variable.Role == VariableRole.Data).Select(one => one.File.Location).ToHashSet();
        if (holders.Exists(one => one.Variable.Dimensions.Any(name => one.File.Axes[name].IsTime))
            && Tiles.Any(tile => tile.Sources.Count(source => paths.Contains(source.File)) > 1))
            yield return $"Several of the joined files have '{column.Spelling}'. It is read from the first, and not compared.";
        if (KindOf(column) == ValueKind.CalendarText)
            yield return $"Read '{column.Spelling}' as strings: its calendar has dates that timestamps lack.";
    }

    // Values are not converted, so only a query that tells the files apart can use them.
    private void EnsureOneUnit(CollectionColumn column)
    {
        var holders = HoldersOf(column).Where(one => one.Variable is { Units: not null, Role: VariableRole.Data });
        if (KindOf(column).IsTime() || holders.DistinctBy(one => one.Variable.Units).ToList() is not [var a, var b, ..]) return;
        throw new NetCdfException($"'{column.Spelling}' has the units '{a.Variable.Units}' in '{a.File.Name}', but '{b.Variable.Units}' in "
            + $"'{b.File.Name}'. Choose the files of one unit with a glob, or tell them apart by the column 'file'.");
    }

    private Tile TileOf(AlignedTile tile)
    {
        var (part, _) = tile.Parts[0];
        if (tile.Shape.Aggregate(1.0, (cells, length) => cells * length) > MaxCells)
        {
            throw new NetCdfException($"The dimensions {NetCdfException.Quote(Dimensions)} span more than {MaxCells:N0} cells of "
                + $"'{part.File.Name}'. Query variables with different dimensions separately, or split the file.");
        }

        var lead = part.Variables.Count > 0 ? part.File.Variables[part.Variables[0]]
            : part.File.Variables.GetValueOrDefault(part.Dimensions[0]);
        var chunk = lead?.Dimensions.Zip(lead.Chunk).ToDictionary() ?? [];
        var slabShape = Tile.SlabShapeFor(tile.Shape, [.. Dimensions.Select(name => chunk.GetValueOrDefault(name))]);
        return new Tile(tile.Shape, slabShape, [.. tile.Parts.Select(source => new TileSource(source.Part.File.Location, source.Offsets))]);
    }
}
