using System.Buffers.Binary;

namespace Pipeline.Storage;

/// <summary>Adds to the key-value metadata of a local Parquet file, without rewriting its rows.</summary>
internal static class FooterMetadata
{
    // Its number in parquet.thrift.
    private const int KeyValues = 5;

    public static async Task AddAsync(string file, IReadOnlyList<(string Key, string Value)> entries, CancellationToken ct)
    {
        if (entries.Count == 0) return;
        var footer = await FooterReader.ReadAsync(file, Path.GetFileName(file), ct);
        await using var content = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.None);
        content.SetLength(content.Seek(-footer.Length, SeekOrigin.End));
        await content.WriteAsync(Extend(footer.Bytes.Span, entries), ct);
    }

    private static byte[] Extend(ReadOnlySpan<byte> footer, IReadOnlyList<(string Key, string Value)> entries)
    {
        var fields = new SortedList<int, (ThriftType Type, byte[] Value)>();
        var reader = new ThriftCompactReader(footer);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            var start = reader.Position;
            reader.Skip(type);
            fields[id] = (type, footer[start..reader.Position].ToArray());
        }

        fields[KeyValues] = (ThriftType.List, Append(fields.GetValueOrDefault(KeyValues).Value, entries));
        using var output = new MemoryStream();
        foreach (var (previous, (id, field)) in fields.Keys.Prepend(0).Zip(fields))
        {
            output.WriteFieldHead(previous, id, field.Type);
            output.Write(field.Value);
        }

        output.WriteByte(0);
        var trailer = footer[^FooterParser.TrailerLength..].ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(trailer, (int)output.Length);
        output.Write(trailer);
        return output.ToArray();
    }

    private static byte[] Append(ReadOnlySpan<byte> list, IReadOnlyList<(string Key, string Value)> entries)
    {
        var reader = new ThriftCompactReader(list);
        using var output = new MemoryStream();
        output.WriteListHead((list.IsEmpty ? 0 : reader.ReadListOf(ThriftType.Struct)) + entries.Count);
        output.Write(list[reader.Position..]);
        foreach (var (key, value) in entries)
        {
            output.WriteFieldHead(0, 1, ThriftType.Binary);
            output.WriteString(key);
            output.WriteFieldHead(1, 2, ThriftType.Binary);
            output.WriteString(value);
            output.WriteByte(0);
        }

        return output.ToArray();
    }
}
