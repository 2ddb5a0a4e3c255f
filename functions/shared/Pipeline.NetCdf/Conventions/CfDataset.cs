using System.Globalization;

namespace Pipeline.NetCdf;

/// <summary>The readable variables of an open file. Each dimension has one length, and a variable has it once.</summary>
internal sealed class CfDataset
{
    private static readonly string[] s_boundsAttributes = ["bounds", "climatology"];

    private readonly Dictionary<string, NumericVariable> _ownersOfBounds = [];

    public CfDataset(NetCdfFile file)
    {
        var readable = file.Variables.Where(variable => variable is NumericVariable or TextVariable).ToList();
        var lengths = readable.OrderByDescending(variable => variable.Cells).SelectMany(variable => variable.Dimensions)
            .DistinctBy(dimension => dimension.Name).ToDictionary();
        foreach (var variable in readable) Variables.TryAdd(variable.Name, WithOwnDimensions(variable, lengths));
        Unsupported = [.. file.Variables.Where(variable => !Variables.ContainsKey(variable.Name)).Select(variable => variable.Name)];
        foreach (var owner in readable.OfType<NumericVariable>())
        {
            foreach (var bounds in s_boundsAttributes.Select(owner.Attribute).OfType<string>())
                _ownersOfBounds.TryAdd(owner.Sibling(bounds), owner);
        }
    }

    public OrderedDictionary<string, NetCdfVariable> Variables { get; } = [];

    /// <summary>The variables whose types cannot be read, such as compound ones.</summary>
    public IReadOnlyList<string> Unsupported { get; }

    public bool IsBounds(string variable) => _ownersOfBounds.ContainsKey(variable);

    /// <summary>An attribute of a variable. Bounds that lack it have that of their coordinate.</summary>
    public string? Inherited(NetCdfVariable variable, string attribute) =>
        (variable.Attribute(attribute) ?? _ownersOfBounds.GetValueOrDefault(variable.Name)?.Attribute(attribute)) as string;

    /// <summary>The decoder of a variable's times; null if its units are not those of times.</summary>
    /// <exception cref="FormatException">The units are of times that cannot be decoded.</exception>
    public CfTime? TimeOf(NetCdfVariable variable) => CfTime.Parse(Inherited(variable, "units"), Inherited(variable, "calendar"));

    // A matrix may have one dimension twice, and plain HDF5 does not name its dimensions.
    private static NetCdfVariable WithOwnDimensions(NetCdfVariable variable, Dictionary<string, long> lengths)
    {
        var dimensions = new List<(string Name, long Length)>();
        foreach (var (name, length) in variable.Dimensions)
        {
            var own = lengths[name] == length ? name : string.Create(CultureInfo.InvariantCulture, $"{name}_{length}");
            while (dimensions.Exists(earlier => earlier.Name == own)) own += "_2";
            dimensions.Add((own, length));
        }

        return variable with { Dimensions = dimensions };
    }
}
