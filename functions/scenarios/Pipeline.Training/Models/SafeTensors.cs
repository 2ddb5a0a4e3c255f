using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Training;

/// <summary>The safetensors format: the length of a header, the header (JSON: type, shape and range of each tensor), the bytes.</summary>
internal static class SafeTensors
{
    private const long LongestHeader = 100_000_000;

    /// <summary>Writes named tensors of 32-bit floats.</summary>
    public static byte[] Write(IReadOnlyList<(string Name, IReadOnlyList<long> Shape, ReadOnlyMemory<float> Values)> tensors, IReadOnlyDictionary<string, string> metadata)
    {
        var header = new JsonObject { ["__metadata__"] = new JsonObject(metadata.Select(m => KeyValuePair.Create(m.Key, (JsonNode?)m.Value))) };
        long offset = 0;
        foreach (var (name, shape, values) in tensors)
        {
            var end = offset + (values.Length * sizeof(float));
            header[name] = new JsonObject { ["dtype"] = "F32", ["shape"] = new JsonArray([.. shape.Select(s => (JsonNode)s)]), ["data_offsets"] = new JsonArray(offset, end) };
            offset = end;
        }
        var json = JsonSerializer.SerializeToUtf8Bytes(header);
        // Readers map the file into memory, so that numbers should begin at a multiple of their size.
        var padded = (json.Length + 7) / 8 * 8;
        var bytes = new byte[8 + padded + offset];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, padded);
        bytes.AsSpan(8, padded).Fill((byte)' ');
        json.CopyTo(bytes, 8);
        var at = 8 + padded;
        foreach (var (_, _, values) in tensors)
        {
            var raw = MemoryMarshal.AsBytes(values.Span);
            raw.CopyTo(bytes.AsSpan(at));
            at += raw.Length;
        }
        return bytes;
    }

    /// <summary>Reads the tensors, converted to 32-bit floats.</summary>
    /// <exception cref="InvalidDataException">It is no such file, or a damaged one.</exception>
    public static IReadOnlyDictionary<string, (long[] Shape, float[] Values)> Read(byte[] bytes) =>
        Open(new MemoryStream(bytes)).ToDictionary(tensor => tensor.Key, tensor => (tensor.Value.Shape, tensor.Value.Read()));

    /// <summary>Reads the header. The tensors read their values from the stream.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static Dictionary<string, StoredTensor> Open(Stream file)
    {
        var length = file.Length < 8 ? 0 : BinaryPrimitives.ReadInt64LittleEndian(StoredTensor.ReadBytes(file, 0, 8));
        if (length < 2 || length > LongestHeader || length > file.Length - 8)
            throw new InvalidDataException("Not a safetensors file: the header does not fit in the file.");
        var data = 8 + length;
        var tensors = new Dictionary<string, StoredTensor>(StringComparer.Ordinal);
        try
        {
            using var header = JsonDocument.Parse(StoredTensor.ReadBytes(file, 8, length));
            foreach (var entry in header.RootElement.EnumerateObject().Where(e => e.Name != "__metadata__"))
            {
                var shape = entry.Value.GetProperty("shape").EnumerateArray().Select(s => s.GetInt64()).ToArray();
                var (start, end) = (entry.Value.GetProperty("data_offsets")[0].GetInt64(), entry.Value.GetProperty("data_offsets")[1].GetInt64());
                var type = entry.Value.GetProperty("dtype").GetString();
                long size = StoredTensor.SizeOf(type)
                    ?? throw new InvalidDataException($"Tensor '{entry.Name}' is not float32, float16, bfloat16 or float64.");
                if (start < 0 || end < start || end > file.Length - data || shape.Aggregate(size, (a, b) => checked(a * b)) != end - start)
                    throw new InvalidDataException($"Tensor '{entry.Name}' does not match its shape or the file size.");
                tensors[entry.Name] =
                    new(shape, () => StoredTensor.ToFloats(StoredTensor.ReadBytes(file, data + start, end - start), type!));
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or IndexOutOfRangeException or FormatException or OverflowException)
        {
            throw new InvalidDataException($"Not a safetensors file: {e.Message}", e);
        }
        return tensors;
    }
}
