using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.NetCdf;

namespace Pipeline.Simulation.Programs;

/// <summary>Reads a field from NumPy's <c>.npy</c> format. Object arrays are refused, so nothing is unpickled.</summary>
internal static partial class NpyReader
{
    private const int MaxHeaderBytes = 1 << 16;

    /// <summary>Null for a file of another format.</summary>
    /// <exception cref="FormatException">It holds no two-dimensional array of numbers.</exception>
    public static FieldData? TryRead(Stream content)
    {
        Span<byte> file = new byte[Math.Min(content.Length, MaxHeaderBytes)];
        content.ReadExactly(file);
        if (file.Length <= 12 || file[0] != 0x93 || !file[1..].StartsWith("NUMPY"u8))
            return null;
        var (start, length) = file[6] == 1
            ? (10, BinaryPrimitives.ReadUInt16LittleEndian(file[8..]))
            : (12, BinaryPrimitives.ReadInt32LittleEndian(file[8..]));
        if (length is < 0 or > MaxHeaderBytes || length > file.Length - start)
            throw new FormatException("The header of the .npy file is corrupt. Save the array again.");
        var header = Encoding.Latin1.GetString(file.Slice(start, length));
        var type = Type().Match(header).Groups[1].Value is [var order, var kind, var size]
            ? new NumberType(kind, size - '0', order == '>')
            : default;
        if (!type.IsSupported)
            throw new FormatException("The array does not hold real numbers. Save it with numpy.save(path, array.astype('float64')).");
        var shape = Shape().Match(header).Groups[1].Captures.Select(c => long.Parse(c.Value, CultureInfo.InvariantCulture)).ToList();
        if (shape.Count < 2 || shape.SkipLast(2).Any(extent => extent != 1))
            throw new FormatException($"The array has the shape ({string.Join(", ", shape)}); a field has two dimensions.");
        FieldData.CheckShape(shape[^2], shape[^1]);
        var (y, x) = (new InputAxis("row", (int)shape[^2]), new InputAxis("column", (int)shape[^1]));
        if (FortranOrder().IsMatch(header))
            (y, x) = (x, y);
        var array = new StridedArray(content, start + length, type, [y.Length, x.Length]);
        return new FieldData(y, x, FieldData.InSlabs(slab => array.Read(slab).ToDoubles()));
    }

    [GeneratedRegex(@"'descr': *'([^']*)'")]
    private static partial Regex Type();

    [GeneratedRegex(@"'shape': *\((?:([0-9]{1,18})L?(?:, *|(?=\))))*\)")]
    private static partial Regex Shape();

    [GeneratedRegex("'fortran_order': *True")]
    private static partial Regex FortranOrder();
}
