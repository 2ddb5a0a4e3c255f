namespace Pipeline.Storage.NetCdf;

/// <summary>A hyperslab: a range of indices along each dimension of an array.</summary>
internal sealed record Slab(IReadOnlyList<(long Start, int Count)> Ranges)
{
    public int Cells => Ranges.Aggregate(1, (cells, range) => checked(cells * range.Count));
}

/// <summary>A variable of a NetCDF file. One of this type itself has values that cannot be read, such as compound ones.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
internal record NetCdfVariable(string Name, IReadOnlyList<(string Name, long Length)> Dimensions)
{
    /// <summary>The shape of the chunks in which it is compressed; empty if it has none.</summary>
    public IReadOnlyList<long> Chunk { get; init; } = [];

    public bool IsCoordinate => Dimensions is [var only] && only.Name == Name;

    public double Cells => Dimensions.Aggregate(1.0, (cells, dimension) => cells * dimension.Length);
}

/// <summary>A variable of strings, which are read in row-major order.</summary>
internal sealed record TextVariable(string Name, IReadOnlyList<(string Name, long Length)> Dimensions, Func<Slab, string[]> Read)
    : NetCdfVariable(Name, Dimensions);

/// <summary>A variable of numbers.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
/// <param name="Type">The type of its stored values.</param>
/// <param name="Attribute">Gets an attribute as a string or a <see cref="NumberArray"/>; null if there is none.</param>
/// <param name="Read">Reads stored values in row-major order.</param>
internal sealed record NumericVariable(
    string Name, IReadOnlyList<(string Name, long Length)> Dimensions, NumberType Type, Func<string, object?> Attribute,
    Func<Slab, NumberArray> Read) : NetCdfVariable(Name, Dimensions)
{
    /// <summary>False if the variable was written in no-fill mode, which only NetCDF-4 records.</summary>
    public bool IsPrefilled { get; init; } = true;

    public bool IsUnsigned => Type.Kind == 'i' && Attribute("_Unsigned") is "true" or "True";

    /// <summary>The numbers of an attribute; empty if it has none.</summary>
    public double[] Numbers(string attribute) => (Attribute(attribute) as NumberArray)?.ToDoubles() ?? [];
}
