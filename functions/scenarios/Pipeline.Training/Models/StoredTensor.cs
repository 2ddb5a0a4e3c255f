using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>A tensor in an open file.</summary>
/// <param name="Shape">Its shape.</param>
/// <param name="Read">Reads its values in row-major order, as 32-bit floats.</param>
internal sealed record StoredTensor(long[] Shape, Func<float[]> Read)
{
    /// <summary>The bytes of an element, by the name that safetensors has for its type; null if that is not supported.</summary>
    public static int? SizeOf(string? type) => type switch
    {
        "F16" or "BF16" => 2,
        "F32" => 4,
        "F64" or "I64" => 8,
        _ => null,
    };

    public static byte[] ReadBytes(Stream file, long position, long length)
    {
        var bytes = new byte[length];
        file.Position = position;
        file.ReadExactly(bytes);
        return bytes;
    }

    public static float[] ToFloats(ReadOnlySpan<byte> data, string type) => type switch
    {
        "F16" => Array.ConvertAll(MemoryMarshal.Cast<byte, Half>(data).ToArray(), value => (float)value),
        "BF16" => Array.ConvertAll(MemoryMarshal.Cast<byte, ushort>(data).ToArray(), bits => BitConverter.Int32BitsToSingle(bits << 16)),
        "F64" => Array.ConvertAll(MemoryMarshal.Cast<byte, double>(data).ToArray(), value => (float)value),
        "I64" => Array.ConvertAll(MemoryMarshal.Cast<byte, long>(data).ToArray(), value => (float)value),
        _ => MemoryMarshal.Cast<byte, float>(data).ToArray(),
    };
}
