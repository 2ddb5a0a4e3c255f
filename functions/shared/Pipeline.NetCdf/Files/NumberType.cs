using System.Buffers.Binary;

namespace Pipeline.NetCdf;

/// <summary>The binary type of an array's elements, in NumPy's terms.</summary>
/// <param name="Kind">f for floating point, i for signed, u for unsigned and b for Boolean.</param>
/// <param name="Size">Bytes per element.</param>
/// <param name="IsBigEndian">Whether the most significant byte comes first.</param>
internal readonly record struct NumberType(char Kind, int Size, bool IsBigEndian)
{
    public bool IsSupported => (Kind, Size) is ('f', 2 or 4 or 8) or ('i' or 'u', 1 or 2 or 4 or 8) or ('b', 1);
}

/// <summary>Numbers as a file has them.</summary>
internal sealed record NumberArray(NumberType Type, byte[] Bytes)
{
    public int Length => Bytes.Length / Type.Size;

    /// <summary>An element of an integer type, exactly.</summary>
    public Int128 IntegerAt(int index) => Type.Kind == 'i' ? SignedAt(index) : BitsAt(index);

    public double DoubleAt(int index) => (Type.Kind, Type.Size) switch
    {
        ('f', 8) => BitConverter.UInt64BitsToDouble(BitsAt(index)),
        ('f', 4) => BitConverter.UInt32BitsToSingle((uint)BitsAt(index)),
        ('f', _) => (double)BitConverter.UInt16BitsToHalf((ushort)BitsAt(index)),
        ('i', _) => SignedAt(index),
        _ => BitsAt(index),
    };

    public double[] ToDoubles()
    {
        var values = new double[Length];
        for (var i = 0; i < values.Length; i++) values[i] = DoubleAt(i);
        return values;
    }

    private int UnusedBits => 64 - (8 * Type.Size);

    private long SignedAt(int index) => (long)BitsAt(index) << UnusedBits >> UnusedBits;

    private ulong BitsAt(int index)
    {
        var bytes = Bytes.AsSpan(index * Type.Size);
        var bits = Type.Size switch
        {
            8 => BinaryPrimitives.ReadUInt64LittleEndian(bytes),
            4 => BinaryPrimitives.ReadUInt32LittleEndian(bytes),
            2 => BinaryPrimitives.ReadUInt16LittleEndian(bytes),
            _ => bytes[0],
        };
        return Type.IsBigEndian ? BinaryPrimitives.ReverseEndianness(bits) >> UnusedBits : bits;
    }
}
