using System.Text.RegularExpressions;

namespace Pipeline.NetCdf;

/// <summary>One version of a stored file. Plans store it.</summary>
/// <param name="Path">Where it is stored.</param>
/// <param name="ETag">Its version.</param>
/// <param name="Length">Its bytes.</param>
/// <param name="Name">Its path in its collection.</param>
internal sealed record FileLocation(string Path, string ETag, long Length, string Name);

/// <summary>The variables and the coordinates of a file, which is all that planning a query needs of it.</summary>
internal sealed class FileHeader
{
    // Of a larger variable that is no coordinate, the times are not looked at before a query reads them.
    private const int MaxCheckedTimes = 1 << 20;

    /// <exception cref="FormatException">The file is corrupt, or has no variable that can be read.</exception>
    public FileHeader(FileLocation location, NetCdfFile file)
    {
        var dataset = new CfDataset(file);
        (Location, Unsupported) = (location, dataset.Unsupported);
        var auxiliary = dataset.Variables.Values
            .SelectMany(owner => (owner.Attribute("coordinates") as string ?? "").Split(' ').Select(owner.Sibling)).ToHashSet();
        foreach (var variable in dataset.Variables.Values) Add(variable, dataset, RoleOf(variable));
        foreach (var (name, length) in dataset.Variables.Values.SelectMany(variable => variable.Dimensions))
            Axes.TryAdd(name, new Axis(length));
        Main = ChooseMain(Variables.Values) ?? throw new FormatException("It has no variable of numbers or strings.");
        var named = Variables.Values
            .Where(one => one is { Role: VariableRole.Data, Dimensions.Count: > 0 } && Without(Name, one.Name) != Name);
        Subject = named.ToList() is [var only] ? only.Name : null;

        VariableRole RoleOf(NetCdfVariable variable)
        {
            if (variable.IsCoordinate) return VariableRole.Coordinate;
            if (dataset.IsBounds(variable.Name)) return VariableRole.Bounds;
            return auxiliary.Contains(variable.Name) ? VariableRole.AuxiliaryCoordinate : VariableRole.Data;
        }
    }

    public FileLocation Location { get; }

    public string Name => Location.Name;

    public OrderedDictionary<string, VariableHeader> Variables { get; } = [];

    public OrderedDictionary<string, Axis> Axes { get; } = [];

    /// <inheritdoc cref="CfDataset.Unsupported"/>
    public IReadOnlyList<string> Unsupported { get; }

    /// <summary>The variable whose cells are the rows of <c>SELECT *</c>.</summary>
    public VariableHeader Main { get; }

    /// <summary>The one data variable that its path names, as CMIP's paths do; otherwise null.</summary>
    public string? Subject { get; }

    /// <summary>Its path without a variable's name, where that stands as a word.</summary>
    public static string Without(string path, string variable) =>
        !path.Contains(variable, StringComparison.OrdinalIgnoreCase) ? path
            : Regex.Replace(path, $"(?<![A-Za-z0-9]){Regex.Escape(variable)}(?![A-Za-z0-9])", "", RegexOptions.IgnoreCase);

    // The length of time differs between the files of a series, so the number of dimensions decides first.
    private static VariableHeader? ChooseMain(IEnumerable<VariableHeader> all)
    {
        var candidates = all.Where(IsField).OrderBy(variable => variable.Group.Length > 0)
            .ThenByDescending(variable => (variable.Dimensions.Count, variable.Cells));
        return candidates.FirstOrDefault() ?? all.MaxBy(variable => variable.Cells);

        static bool IsField(VariableHeader variable) =>
            variable is { Role: VariableRole.Data or VariableRole.AuxiliaryCoordinate, Kind: not ValueKind.String };
    }

    private static bool NeedsText(NumericVariable variable, CfTime time, Axis? axis)
    {
        if (!time.HasTimestamps) return true;
        if (axis is not null) return axis.Times().Any(one => !time.IsTimestamp(one));
        if (!time.StartsEarly || variable.Cells > MaxCheckedTimes) return false;
        try
        {
            var values = new CfValues(variable).ReadTimes(Slab.AllOf(variable));
            return Array.Exists(values, value => value is not null && !time.IsTimestamp(time.Decode(value.Value)));
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static (CfTime? Time, string? Warning) TimeOf(NetCdfVariable variable, CfDataset dataset)
    {
        try
        {
            var time = variable is NumericVariable ? dataset.TimeOf(variable) : null;
            return (time, time switch
            {
                { HasNanoseconds: true } => $"Rounded '{variable.Name}' to microseconds.",
                { StartsInYearZero: true } => $"'{variable.Name}' counts from the year 0, which was taken for the leap year before 1.",
                _ => null,
            });
        }
        catch (FormatException e)
        {
            return (null, $"Read '{variable.Name}' as numbers, not as times: {e.Message}.");
        }
    }

    private void Add(NetCdfVariable variable, CfDataset dataset, VariableRole role)
    {
        var (time, warning) = TimeOf(variable, dataset);
        var axis = variable.IsCoordinate ? Axes[variable.Name] = Axis.Read(variable, time) : null;
        var kind = (variable, time) switch
        {
            (NumericVariable numbers, null) => new CfValues(numbers).Kind,
            (NumericVariable numbers, _) => NeedsText(numbers, time, axis) ? ValueKind.CalendarText : ValueKind.Timestamp,
            _ => ValueKind.String,
        };
        var dimensions = variable.Dimensions.Select(dimension => dimension.Name).ToList();
        Variables[variable.Name] = new(variable.Name, dimensions, kind, role, variable.Cells)
        {
            Chunk = variable.Chunk,
            Group = variable.Group,
            Units = dataset.Inherited(variable, "units"),
            LongName = (variable.Attribute("long_name") ?? variable.Attribute("standard_name")) as string,
            Calendar = time is null ? null : dataset.Inherited(variable, "calendar"),
            Warning = warning,
        };
    }
}
