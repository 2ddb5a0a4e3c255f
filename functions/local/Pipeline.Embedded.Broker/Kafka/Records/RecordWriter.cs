using System.Numerics;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>Writes the values of records, as <see cref="RecordReader"/> reads them.</summary>
internal static class RecordWriter
{
    /// <summary>A signed number.</summary>
    public static void Number(MessageWriter to, long value)
    {
        var rest = Folded(value);
        var bytes = to.Take(NumberSize(value));
        for (var i = 0; i < bytes.Length - 1; i++, rest >>= 7) bytes[i] = (byte)(rest | 0x80);
        bytes[^1] = (byte)rest;
    }

    /// <summary>Bytes behind their length.</summary>
    public static void Bytes(MessageWriter to, ReadOnlySpan<byte> value)
    {
        Number(to, value.Length);
        to.Raw(value);
    }

    /// <summary>Bytes behind their length, or null.</summary>
    public static void Bytes(MessageWriter to, ReadOnlyMemory<byte>? value)
    {
        if (value is { } bytes) Bytes(to, bytes.Span);
        else Null(to);
    }

    /// <summary>No bytes, which is another thing than none of them.</summary>
    public static void Null(MessageWriter to) => Number(to, -1);

    /// <summary>The bytes that a number takes.</summary>
    public static int NumberSize(long value) => 1 + (BitOperations.Log2(Folded(value) | 1) / 7);

    /// <summary>The bytes that bytes take with their length.</summary>
    public static int BytesSize(ReadOnlyMemory<byte>? value) => value is { Length: var length } ? NumberSize(length) + length : 1;

    // Small numbers of either sign become small ones without.
    private static ulong Folded(long value) => (ulong)((value << 1) ^ (value >> 63));
}
