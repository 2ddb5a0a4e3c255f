using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Pipeline.Streams;

/// <summary>How a property is read. The numbers are those of Kafka's serializers.</summary>
internal enum PropertyType
{
    Varchar,
    SmallInt,
    Integer,
    BigInt,
    Float,
    Double,
    Timestamp,
}

/// <summary>Converts the values of properties: bytes from Kafka clients, typed values from AMQP clients.</summary>
internal static class PropertyValues
{
    /// <summary>The types, as a spec writes them.</summary>
    public const string TypeNames = "VARCHAR, SMALLINT, INTEGER, BIGINT, FLOAT, DOUBLE, TIMESTAMP";

    private const long MaxMilliseconds = 253_402_300_799_999;
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss.FFFFFF";

    /// <summary>The column that holds a property.</summary>
    public static EventColumnSchema SchemaOf(string name, PropertyType type) => new(name, type switch
    {
        PropertyType.Varchar => EventColumnType.Varchar,
        PropertyType.Float or PropertyType.Double => EventColumnType.Double,
        PropertyType.Timestamp => EventColumnType.Timestamp,
        _ => EventColumnType.BigInt,
    });

    /// <summary>Appends a value, unless it does not have the type.</summary>
    public static bool TryAppend(object value, PropertyType type, EventColumn column) => value switch
    {
        byte[] bytes => TryAppendBytes(bytes, type, column),
        ArraySegment<byte> bytes => TryAppendBytes(bytes, type, column),
        ReadOnlyMemory<byte> bytes => TryAppendBytes(bytes.Span, type, column),
        DateTime time when type == PropertyType.Timestamp => Append(column, Micros.Of(new DateTimeOffset(time.ToUniversalTime()))),
        DateTimeOffset time when type == PropertyType.Timestamp => Append(column, Micros.Of(time)),
        _ => TryAppendText(Encoding.UTF8.GetBytes(Text(value)), type, column),
    };

    private static bool TryAppendBytes(ReadOnlySpan<byte> bytes, PropertyType type, EventColumn column) => (type, bytes.Length) switch
    {
        (PropertyType.Varchar, _) => TryAppendText(Utf8.IsValid(bytes) && !IsEscaped(bytes) ? bytes : Escape(bytes), type, column),
        (PropertyType.SmallInt, 2) => Append(column, BinaryPrimitives.ReadInt16BigEndian(bytes)),
        (PropertyType.Integer, 4) => Append(column, BinaryPrimitives.ReadInt32BigEndian(bytes)),
        (PropertyType.BigInt, 8) => Append(column, BinaryPrimitives.ReadInt64BigEndian(bytes)),
        (PropertyType.Float, 4) => AppendFinite(column, BinaryPrimitives.ReadSingleBigEndian(bytes)),
        (PropertyType.Double, 8) => AppendFinite(column, BinaryPrimitives.ReadDoubleBigEndian(bytes)),
        (PropertyType.Timestamp, 8) when BinaryPrimitives.ReadInt64BigEndian(bytes) is >= 0 and <= MaxMilliseconds and var milliseconds =>
            Append(column, milliseconds * 1_000),
        (PropertyType.Timestamp, _) => TryAppendText(bytes, type, column),
        _ => false,
    };

    private static bool TryAppendText(ReadOnlySpan<byte> text, PropertyType type, EventColumn column)
    {
        switch (type)
        {
            case PropertyType.Varchar:
                column.Append(text);
                return true;
            case PropertyType.Float or PropertyType.Double:
                return double.TryParse(text, CultureInfo.InvariantCulture, out var number) && AppendFinite(column, number);
            case PropertyType.Timestamp:
                return (EventValues.TryTimestamp(text, out var time) || EpochTime.TryReadText(text, out time, out _))
                    && Append(column, time);
            default:
                return EventValues.TryWhole(text, out var whole) && Append(column, whole);
        }
    }

    private static bool Append(EventColumn column, long value)
    {
        column.Append(value);
        return true;
    }

    private static bool AppendFinite(EventColumn column, double value)
    {
        if (double.IsFinite(value))
            column.Append(value);
        return double.IsFinite(value);
    }

    // As DuckDB writes a BLOB, so that a cast gives the bytes back.
    private static byte[] Escape(ReadOnlySpan<byte> bytes)
    {
        var digits = "0123456789ABCDEF"u8;
        var text = new byte[4 * bytes.Length];
        for (var i = 0; i < bytes.Length; i++)
        {
            "\\x"u8.CopyTo(text.AsSpan(4 * i));
            (text[(4 * i) + 2], text[(4 * i) + 3]) = (digits[bytes[i] >> 4], digits[bytes[i] & 15]);
        }

        return text;
    }

    // Text that looks like the output of Escape is escaped too: otherwise two values could be the same string.
    private static bool IsEscaped(ReadOnlySpan<byte> text)
    {
        var rest = text;
        while (rest is [(byte)'\\', (byte)'x', var high, var low, ..] && char.IsAsciiHexDigitUpper((char)high)
            && char.IsAsciiHexDigitUpper((char)low))
            rest = rest[4..];
        return rest.IsEmpty && !text.IsEmpty;
    }

    private static string Text(object value) => value switch
    {
        string text => text,
        bool truth => truth ? "true" : "false",
        DateTime time => time.ToUniversalTime().ToString(TimeFormat, CultureInfo.InvariantCulture),
        DateTimeOffset time => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };
}
