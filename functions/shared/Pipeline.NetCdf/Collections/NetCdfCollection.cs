namespace Pipeline.NetCdf;

/// <summary>What one reference in a query wants of a collection.</summary>
/// <param name="Columns">The columns that it names.</param>
/// <param name="HasStar">Whether it wants the columns and the rows of <c>SELECT *</c>.</param>
/// <param name="CountsRows">Whether it has <c>count(*)</c>, which counts those rows unless a variable is named.</param>
internal sealed record CellRequest(IReadOnlyList<string> Columns, bool HasStar = false, bool CountsRows = false)
{
    public static CellRequest All { get; } = new([], HasStar: true);
}

/// <summary>NetCDF files that are read together, as xarray's <c>open_mfdataset</c> reads them.</summary>
/// <remarks>
/// A collection has no rows until a query says which variables it wants. <see cref="Select"/> then takes these steps:
/// <list type="number">
/// <item>The rows are the cells of the dimensions that those variables have.</item>
/// <item><see cref="PartChooser"/> finds the files that have the variables.</item>
/// <item><see cref="Members"/> separates the files that have the same cells of one variable, such as the runs of an ensemble.</item>
/// <item><see cref="Aligner"/> cuts the files of each member into tiles, in which the variables of several files meet.</item>
/// </list>
/// </remarks>
internal sealed class NetCdfCollection
{
    private readonly Func<FileLocation, NetCdfFile> _open;
    private readonly Dictionary<string, CollectionColumn> _byName;
    private readonly CollectionColumn _main;
    private readonly bool _isPinned;

    /// <param name="files">The files, of which there is at least one.</param>
    /// <param name="variable">The variable whose dimensions every query sees; null for none.</param>
    /// <param name="open">Opens a file again.</param>
    /// <exception cref="NetCdfException">There is no such variable.</exception>
    public NetCdfCollection(IReadOnlyList<FileHeader> files, string? variable, Func<FileLocation, NetCdfFile> open)
    {
        (Files, _open, _isPinned) = (files, open, variable is not null);
        Columns = CollectionColumns.Of(files);
        _byName = Columns.ToDictionary(column => column.Name);
        var variables = Columns.Where(column => column is { IsStored: true, Variable: not null }).ToList();
        var main = variable ?? files.MaxBy(file => file.Main.Dimensions.Count)!.Main.Name;
        _main = variables.FindLast(column => column.Spelling == main) ?? throw new NetCdfException(
            $"It has no variable '{main}', but {NetCdfException.Quote(variables.Select(column => column.Spelling))}.");
        DefaultColumns = [.. DimensionColumns(_main.Dimensions), .. Columns.Where(IsInDefaultTable)];
    }

    public IReadOnlyList<FileHeader> Files { get; }

    /// <summary>All columns that a query may name.</summary>
    public IReadOnlyList<CollectionColumn> Columns { get; }

    /// <summary>The columns of <c>SELECT *</c>: the dimensions of the largest variable, and the variables that have no others.</summary>
    public IReadOnlyList<CollectionColumn> DefaultColumns { get; }

    /// <summary>The variables that <c>SELECT *</c> lacks, unless a variable was chosen. Coordinates and bounds do not count.</summary>
    public IReadOnlyList<string> LeftOut => _isPinned ? []
        : [.. Columns.Except(DefaultColumns).Where(column => !column.IsLabel && column.Variable!.Role == VariableRole.Data)
            .Select(c => c.Spelling)];

    /// <summary>Whether any file has a column as <see cref="ValueKind.CalendarText"/>.</summary>
    public bool HasCalendarText(CollectionColumn column) => column.IsStored
        && Files.Any(file => file.Variables.GetValueOrDefault(column.Cell.Source)?.Kind == ValueKind.CalendarText);

    /// <summary>Whether a dimension has dates that SQL's DATE cannot hold.</summary>
    public bool HasOtherDates(CollectionColumn column) =>
        Files.Any(file => file.Axes.GetValueOrDefault(column.Cell.Source)?.Times().Any(time => !time.IsGregorian) == true);

    /// <summary>Whether a request's rows are those of <c>SELECT *</c>, or of the chosen variable, as far as it adds no dimension.</summary>
    public bool StartsFromMain(CellRequest request)
    {
        var named = request.Columns.Select(name => _byName[name]).Where(column => column.Cell.Origin != ColumnOrigin.File).ToList();
        return request.HasStar || _isPinned || named.Count == 0 || (request.CountsRows && named.TrueForAll(column => column.IsLabel));
    }

    /// <summary>Lays out the cells that a query wants.</summary>
    /// <exception cref="NetCdfException">The files do not align.</exception>
    public CellSelection Select(CellRequest request)
    {
        var named = request.Columns.Select(name => _byName[name]).ToList();
        var startsFromMain = StartsFromMain(request);
        List<CollectionColumn> wanted = [.. named.OrderBy(column => column.IsLabel).ThenByDescending(column => column.Dimensions.Count)];
        if (startsFromMain) wanted = [.. wanted.Prepend(_main).Distinct()];
        List<string> dimensions = [.. wanted.SelectMany(column => column.Dimensions).Distinct()];
        var takesAllFiles = startsFromMain && !_isPinned;
        if (takesAllFiles) wanted = [.. wanted.Union(DefaultColumns.Where(column => column.Variable?.Role == VariableRole.Data))];

        var namesFile = named.Exists(column => column.Cell.Origin == ColumnOrigin.File);
        var chooser = new PartChooser(Files, dimensions, _open) { KeepsCopies = namesFile };
        var parts = chooser.Choose(wanted);
        if (takesAllFiles) EnsureNoFileIsLeftOut(parts);
        var members = new Members(parts, dimensions) { AllowsOverlaps = namesFile, FileColumn = Columns[^1].Name };
        var tiles = members.Split().SelectMany(member => new Aligner(member, parts, dimensions).Cut()).ToList();
        var others = startsFromMain ? DefaultColumns.Where(column => !_isPinned || parts.Exists(part => Has(part.File, column))) : [];
        var columns = DimensionColumns(dimensions).Union(others).Union(named).ToList();
        var cells = new CellSelection(dimensions, columns, request.HasStar ? columns : named, tiles) { MemberWarning = members.Warning };
        cells.Warnings.AddRange(chooser.Warnings);
        return cells;

        static bool Has(FileHeader file, CollectionColumn column) => file.Variables.ContainsKey(column.Cell.Source);
    }

    private IEnumerable<CollectionColumn> DimensionColumns(IEnumerable<string> dimensions) =>
        dimensions.Select(name => Columns.First(column => column.Cell.Origin == ColumnOrigin.Dimension && column.Cell.Source == name));

    private bool IsInDefaultTable(CollectionColumn column) => column.Cell.Origin == ColumnOrigin.Variable
        && column.Dimensions.All(_main.Dimensions.Contains)
        && _main.Variable!.Group.StartsWith(column.Variable!.Group, StringComparison.Ordinal);

    private void EnsureNoFileIsLeftOut(List<Part> parts)
    {
        var columns = DefaultColumns.Select(column => column.Cell.Source).ToHashSet();
        if (Files.Except(parts.Select(part => part.File)).FirstOrDefault(file => !columns.Contains(file.Main.Name)) is not { } other)
            return;
        throw new NetCdfException(
            $"'{other.Main.Name}' in '{other.Name}' spans ({string.Join(", ", other.Main.Dimensions)}), but '{_main.Spelling}' "
            + $"spans ({string.Join(", ", _main.Dimensions)}), so the files are not one table. Name the variables that you want.");
    }
}
