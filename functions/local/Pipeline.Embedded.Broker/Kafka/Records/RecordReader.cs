using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>Reads the values of records: numbers of variable length, seven bits a byte, and bytes behind such a length.</summary>
/// <param name="records">What is left to read.</param>
internal ref struct RecordReader(ReadOnlySpan<byte> records)
{
    private ReadOnlySpan<byte> _rest = records;

    /// <summary>Whether all has been read.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>A signed number: the lowest bit is its sign.</summary>
    public long Number()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(1)[0];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80) return (long)(value >> 1) ^ -(long)(value & 1);
        }

        throw Fault("A varint is too long.");
    }

    /// <summary>The next bytes.</summary>
    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > _rest.Length) throw Fault("A record ends in the middle of a value.");
        var taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }

    /// <summary>Bytes behind their length; false for null.</summary>
    public bool TryBytes(out ReadOnlySpan<byte> value)
    {
        var length = Number();
        value = length < 0 ? default : Take(length);
        return length >= 0;
    }

    private static RefusedException Fault(string message) => new(ErrorCode.InvalidRecord, message);
}
