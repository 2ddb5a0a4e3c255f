using System.Buffers.Binary;
using System.Globalization;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>Writes a section of annotations to the front of some bytes: symbols, each with its value.</summary>
/// <param name="to">The bytes.</param>
internal ref struct AnnotationWriter(Span<byte> to)
{
    private const byte Symbol8 = 0xa3;
    private const byte Long = 0x81;
    private const byte Timestamp = 0x83;
    private const byte String8 = 0xa1;
    private const byte String32 = 0xb1;
    private const byte Map32 = 0xd1;
    private const int Head = 12;

    private readonly Span<byte> _to = to;
    private int _at = Head;
    private int _count;

    /// <summary>Writes a whole number.</summary>
    public void WriteLong(ReadOnlySpan<byte> name, long value) => WriteNumber(name, Long, value);

    /// <summary>Writes a time, given in milliseconds since 1970 UTC.</summary>
    public void WriteTime(ReadOnlySpan<byte> name, long value) => WriteNumber(name, Timestamp, value);

    /// <summary>Writes a whole number as clients take offsets: as text.</summary>
    public void WriteOffset(ReadOnlySpan<byte> name, long value)
    {
        Span<byte> digits = stackalloc byte[20];
        value.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
        WriteText(name, digits[..length]);
    }

    /// <summary>Writes a text in UTF-8.</summary>
    public void WriteText(ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> text)
    {
        WriteName(name);
        if (text.Length <= byte.MaxValue)
        {
            _to[_at] = String8;
            _to[_at + 1] = (byte)text.Length;
            _at += 2;
        }
        else
        {
            _to[_at] = String32;
            BinaryPrimitives.WriteInt32BigEndian(_to[(_at + 1)..], text.Length);
            _at += 5;
        }

        text.CopyTo(_to[_at..]);
        _at += text.Length;
    }

    /// <summary>Adds annotations that are encoded already.</summary>
    public void WriteEncoded(ReadOnlySpan<byte> pairs, int count)
    {
        pairs.CopyTo(_to[_at..]);
        _at += pairs.Length;
        _count += count;
    }

    /// <summary>Writes what stands before the annotations, and returns the length of the section.</summary>
    /// <param name="section">The code of the section.</param>
    public readonly int End(byte section)
    {
        // The section's descriptor, the map's constructor, its size (which counts what follows it) and the number of its values.
        ReadOnlySpan<byte> head = [0x00, 0x53, section, Map32];
        head.CopyTo(_to);
        BinaryPrimitives.WriteInt32BigEndian(_to[4..], _at - 8);
        BinaryPrimitives.WriteInt32BigEndian(_to[8..], 2 * _count);
        return _at;
    }

    private void WriteNumber(ReadOnlySpan<byte> name, byte type, long value)
    {
        WriteName(name);
        _to[_at] = type;
        BinaryPrimitives.WriteInt64BigEndian(_to[(_at + 1)..], value);
        _at += 9;
    }

    private void WriteName(ReadOnlySpan<byte> name)
    {
        _to[_at] = Symbol8;
        _to[_at + 1] = (byte)name.Length;
        name.CopyTo(_to[(_at + 2)..]);
        _at += 2 + name.Length;
        _count++;
    }
}
