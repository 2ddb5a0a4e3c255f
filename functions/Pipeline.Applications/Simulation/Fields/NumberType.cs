using System.Buffers.Binary;

namespace Pipeline.Simulation.Programs;

/// <summary>The binary type of an array's elements, in NumPy's terms.</summary>
/// <param name="Kind">f for floating point, i for signed, u for unsigned and b for Boolean.</param>
/// <param name="Size">Bytes per element.</param>
/// <param name="IsBigEndian">Whether the most significant byte comes first.</param>
internal readonly record struct NumberType(char Kind, int Size, bool IsBigEndian)
{
    public bool IsSupported => (Kind, Size) is ('f', 2 or 4 or 8) or ('i' or 'u', 1 or 2 or 4 or 8) or ('b', 1);

    /// <exception cref="FormatException">The file ends before the last element.</exception>
    public double[] Read(ReadOnlySpan<byte> file, long offset, long count)
    {
        if (offset < 0 || count < 0 || count > (file.Length - offset) / Size)
            throw new FormatException("The file is truncated. Write or copy it again.");
        var values = new double[count];
        Span<byte> element = stackalloc byte[sizeof(long)];
        element.Clear();
        var unused = 64 - 8 * Size;
        for (var i = 0; i < values.Length; i++)
        {
            file.Slice((int)offset + i * Size, Size).CopyTo(element);
            if (IsBigEndian)
                element[..Size].Reverse();
            var bits = BinaryPrimitives.ReadInt64LittleEndian(element);
            values[i] = (Kind, Size) switch
            {
                ('f', 8) => BitConverter.Int64BitsToDouble(bits),
                ('f', 4) => BitConverter.Int32BitsToSingle((int)bits),
                ('f', _) => (double)BitConverter.Int16BitsToHalf((short)bits),
                ('i', _) => bits << unused >> unused,
                _ => (ulong)bits,
            };
        }
        return values;
    }
}
