using System.Text;

namespace Pipeline.NetCdf;

/// <summary>A hyperslab: a range of indices along each dimension of an array.</summary>
internal sealed record Slab(IReadOnlyList<(long Start, int Count)> Ranges)
{
    public static Slab AllOf(NetCdfVariable variable) => new([.. variable.Dimensions.Select(one => (0L, checked((int)one.Length)))]);

    public int Cells => Ranges.Aggregate(1, (cells, range) => checked(cells * range.Count));
}

/// <summary>A variable of a NetCDF file. One of this type itself has values that cannot be read, such as compound ones.</summary>
/// <param name="Name">Its name, after those of its groups: <c>forecast.tas</c>.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
internal record NetCdfVariable(string Name, IReadOnlyList<(string Name, long Length)> Dimensions)
{
    /// <summary>The shape of the chunks in which it is compressed; empty if it has none.</summary>
    public IReadOnlyList<long> Chunk { get; init; } = [];

    /// <summary>The start of its name that names its groups, with a dot at the end; empty in the root group.</summary>
    public string Group { get; init; } = "";

    /// <summary>Gets an attribute as a string or a <see cref="NumberArray"/>; null if there is none.</summary>
    public Func<string, object?> Attribute { get; init; } = _ => null;

    public bool IsCoordinate => Dimensions is [var only] && only.Name == Name;

    public double Cells => Dimensions.Aggregate(1.0, (cells, dimension) => cells * dimension.Length);

    /// <summary>The full name of a variable that one of its attributes names.</summary>
    public string Sibling(string name) => Group + name;
}

/// <summary>A variable of single characters, as a file has it. <see cref="NetCdfFile"/> makes strings of them.</summary>
internal sealed record CharVariable(string Name, IReadOnlyList<(string Name, long Length)> Dimensions, Func<Slab, byte[]> Read)
    : NetCdfVariable(Name, Dimensions)
{
    /// <summary>One string for each character, or for each run of them along the last dimension.</summary>
    public NetCdfVariable ToText(bool joinsLast)
    {
        var width = joinsLast ? Dimensions[^1].Length : 1;
        if (width is 0 or > ushort.MaxValue) return new NetCdfVariable(Name, Dimensions);
        return new TextVariable(Name, joinsLast ? [.. Dimensions.SkipLast(1)] : Dimensions, ReadText)
        {
            Group = Group,
            Attribute = Attribute,
        };

        string[] ReadText(Slab slab) =>
            [.. Read(joinsLast ? new Slab([.. slab.Ranges, (0, (int)width)]) : slab).Chunk((int)width).Select(Decode)];
    }

    public static string Decode(byte[] bytes) => Encoding.UTF8.GetString(bytes).TrimEnd('\0');
}

/// <summary>A variable of strings, which are read in row-major order.</summary>
internal sealed record TextVariable(string Name, IReadOnlyList<(string Name, long Length)> Dimensions, Func<Slab, string[]> Read)
    : NetCdfVariable(Name, Dimensions);

/// <summary>A variable of numbers.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dimensions">The names and lengths of its dimensions.</param>
/// <param name="Type">The type of its stored values.</param>
/// <param name="Read">Reads stored values in row-major order.</param>
internal sealed record NumericVariable(
    string Name, IReadOnlyList<(string Name, long Length)> Dimensions, NumberType Type, Func<Slab, NumberArray> Read)
    : NetCdfVariable(Name, Dimensions)
{
    /// <summary>False if the variable was written in no-fill mode, which only NetCDF-4 records.</summary>
    public bool IsPrefilled { get; init; } = true;

    public bool IsUnsigned => Type.Kind == 'i' && Attribute("_Unsigned") is "true" or "True";

    /// <summary>The numbers of an attribute; empty if it has none.</summary>
    public double[] Numbers(string attribute) => (Attribute(attribute) as NumberArray)?.ToDoubles() ?? [];
}
