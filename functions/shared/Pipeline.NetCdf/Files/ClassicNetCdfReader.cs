using System.Text;

namespace Pipeline.NetCdf;

/// <summary>Reads the variables of NetCDF's classic, 64-bit offset and 64-bit data formats.</summary>
internal sealed class ClassicNetCdfReader(Stream file, int version)
{
    private const int MaxDimensions = 32;
    private const int MaxHeaderBytes = 64 << 20;
    private const double MaxCells = 1e15;

    // By nc_type, from 1; the second is text.
    private static readonly (char Kind, int Size)[] s_types =
        [('i', 1), ('c', 1), ('i', 2), ('i', 4), ('f', 4), ('f', 8), ('u', 1), ('u', 2), ('u', 4), ('i', 8), ('u', 8)];

    private readonly int _countSize = version == 5 ? 8 : 4;

    public static bool Matches(ReadOnlySpan<byte> file) => file is [(byte)'C', (byte)'D', (byte)'F', 1 or 2 or 5, ..];

    /// <exception cref="FormatException">The file is corrupt.</exception>
    public List<NetCdfVariable> Read()
    {
        file.Position = 4;
        var records = Number(_countSize);
        var dimensions = List(() => (Name: Name(), Length: Number(_countSize)));
        Attributes();
        var variables = List(() => ReadVariable(dimensions));
        // The slices of record variables are interleaved, and padded to four bytes unless there is only one such variable.
        var sizes = variables.Where(v => v.IsRecord).Select(v => v.SliceCount * v.Type.Size).ToList();
        var recordSize = sizes is [var only] ? only : sizes.Sum(size => (size + 3) & ~3L);
        return [.. variables.Select(v => Open(v, records, recordSize))];
    }

    private NetCdfVariable Open(Variable variable, long records, long recordSize)
    {
        var (name, declared, attributes, type, begin) = variable;
        var dimensions = declared.ConvertAll(d => d.Length == 0 ? (d.Name, Length: records) : d);
        var array = new StridedArray(file, begin, type, dimensions.ConvertAll(d => d.Length), variable.IsRecord ? recordSize : null);
        NetCdfVariable opened = type.IsSupported ? new NumericVariable(name, dimensions, type, array.Read)
            : new CharVariable(name, dimensions, slab => array.Read(slab).Bytes);
        return opened with { Attribute = attributes.GetValueOrDefault };
    }

    private Variable ReadVariable(List<(string Name, long Length)> all)
    {
        var (name, rank) = (Name(), Count());
        if (rank > MaxDimensions)
            throw Corrupt();
        var dimensions = Enumerable.Range(0, rank).Select(_ => Count() is var id && id < all.Count ? all[id] : throw Corrupt()).ToList();
        if (dimensions.Skip(1).Any(d => d.Length == 0) || dimensions.Aggregate(1.0, (n, d) => n * Math.Max(1, d.Length)) > MaxCells)
            throw Corrupt();
        var (attributes, type) = (Attributes(), Type());
        Number(_countSize);
        return new Variable(name, dimensions, attributes, type, Number(version == 1 ? 4 : 8));
    }

    private Dictionary<string, object> Attributes() => List(() =>
    {
        var (name, type, count) = (Name(), Type(), Count());
        var bytes = Padded((long)count * type.Size);
        return (name, value: type.IsSupported ? new NumberArray(type, bytes) : (object)CharVariable.Decode(bytes));
    }).DistinctBy(a => a.name).ToDictionary();

    private List<T> List<T>(Func<T> read)
    {
        Number(4);
        var items = new List<T>();
        for (var left = Count(); left > 0; left--)
            items.Add(read());
        return items;
    }

    private NumberType Type() => Number(4) - 1 is >= 0 and var index && index < s_types.Length
        ? new NumberType(s_types[index].Kind, s_types[index].Size, IsBigEndian: true)
        : throw Corrupt();

    private string Name() => Encoding.UTF8.GetString(Padded(Count()));

    private int Count() => Number(_countSize) is var count && count <= Math.Min(file.Length, MaxHeaderBytes) ? (int)count : throw Corrupt();

    private long Number(int size)
    {
        var value = 0L;
        foreach (var part in Padded(size))
            value = value << 8 | part;
        return value >= 0 ? value : throw Corrupt();
    }

    private byte[] Padded(long length)
    {
        if (length > Math.Min(file.Length, MaxHeaderBytes) - file.Position)
            throw Corrupt();
        var bytes = new byte[length];
        file.ReadExactly(bytes);
        file.Position += -length & 3;
        return bytes;
    }

    private static FormatException Corrupt() => new("The NetCDF file is corrupt or truncated. Write or copy it again.");

    private sealed record Variable(
        string Name, List<(string Name, long Length)> Dimensions, Dictionary<string, object> Attributes, NumberType Type, long Begin)
    {
        public bool IsRecord => Dimensions is [(_, 0), ..];

        public long SliceCount => Dimensions.Skip(1).Aggregate(1L, (count, d) => count * d.Length);
    }
}
