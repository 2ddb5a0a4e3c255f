using System.Buffers.Binary;

namespace Pipeline.Storage;

/// <summary>
/// Checks the schema of an Arrow IPC file or stream before Apache.Arrow reads it. That library follows the fields of the FlatBuffer
/// recursively and without a limit, even where they form a cycle.
/// </summary>
internal ref struct ArrowSchemaGuard(ReadOnlySpan<byte> buffer)
{
    // Fields can share children, so a small buffer can describe an exponential number of them.
    private const int MaxFields = 100_000;
    private const int MaxBytes = 64 << 20;

    // Field numbers in File.fbs, Message.fbs and Schema.fbs.
    private const int FooterSchema = 1;
    private const int MessageHeader = 2;
    private const int SchemaFields = 1;
    private const int FieldChildren = 5;

    // A file ends with the length of its footer and "ARROW1".
    private const int TrailerLength = 10;

    private readonly ReadOnlySpan<byte> _buffer = buffer;
    private int _fields;

    /// <summary>Checks the schema, and rewinds the stream.</summary>
    /// <param name="content">The Arrow data.</param>
    /// <param name="isFile">True for the file format, whose schema is in its footer; false for the streaming format.</param>
    /// <exception cref="FormatException">The schema exceeds a limit.</exception>
    /// <exception cref="InvalidDataException">The schema is corrupt.</exception>
    public static void Check(Stream content, bool isFile)
    {
        var guard = new ArrowSchemaGuard(isFile ? ReadFooter(content) : ReadFirstMessage(content));
        var schema = guard.Child(guard.Follow(0), isFile ? FooterSchema : MessageHeader) ?? throw Corrupt();
        guard.CheckFields(guard.Child(schema, SchemaFields), depth: 0);
        content.Position = 0;
    }

    private static byte[] ReadFooter(Stream content)
    {
        var length = ReadInt32(content, content.Length - TrailerLength);
        return Read(content, content.Length - TrailerLength - length, length);
    }

    // Since Arrow 0.15, a continuation marker precedes the length.
    private static byte[] ReadFirstMessage(Stream content) =>
        ReadInt32(content, 0) is var length and not -1 ? Read(content, 4, length) : Read(content, 8, ReadInt32(content, 4));

    private static int ReadInt32(Stream content, long offset) => BinaryPrimitives.ReadInt32LittleEndian(Read(content, offset, 4));

    private static byte[] Read(Stream content, long offset, int length)
    {
        if (offset < 0 || length is < 0 or > MaxBytes || offset + length > content.Length) throw Corrupt();
        var bytes = new byte[length];
        content.Position = offset;
        content.ReadExactly(bytes);
        return bytes;
    }

    private static InvalidDataException Corrupt() => new("Its schema is corrupt or truncated.");

    private void CheckFields(long? vector, int depth)
    {
        if (vector is not { } start) return;
        var count = Int32(start);
        if (count < 0) throw Corrupt();
        if (count > 0 && depth > Nesting.MaxDepth) throw new FormatException($"Its schema is {Nesting.TooDeep}. Flatten the columns.");
        for (var i = 1; i <= count; i++)
        {
            if (++_fields > MaxFields) throw new FormatException($"Its schema has more than {MaxFields} fields. Save fewer columns.");
            CheckFields(Child(Follow(start + (4L * i)), FieldChildren), depth + 1);
        }
    }

    // The position of the table or vector that a field of a table refers to; null if the field is absent.
    private readonly long? Child(long table, int field)
    {
        var (vtable, slot) = (table - Int32(table), 4 + (2 * field));
        return slot < Int16(vtable) && Int16(vtable + slot) is var offset and not 0 ? Follow(table + offset) : null;
    }

    private readonly long Follow(long position) => position + Int32(position);

    private readonly int Int32(long position) => BinaryPrimitives.ReadInt32LittleEndian(Slice(position, 4));

    private readonly short Int16(long position) => BinaryPrimitives.ReadInt16LittleEndian(Slice(position, 2));

    private readonly ReadOnlySpan<byte> Slice(long position, int length) =>
        position >= 0 && position + length <= _buffer.Length ? _buffer.Slice((int)position, length) : throw Corrupt();
}
