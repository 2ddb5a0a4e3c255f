namespace Pipeline.Storage;

/// <summary>Reads what Avro and Protobuf are made of. A length is checked against the bytes that are there before it is used.</summary>
internal ref struct WireReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>How many bytes have been read.</summary>
    public int Position { get; private set; }

    /// <summary>The bytes that have not been read.</summary>
    public readonly ReadOnlySpan<byte> Rest => _bytes[Position..];

    /// <summary>A signed number from its zigzag encoding.</summary>
    public static long Unzigzag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <summary>An unsigned number of variable length.</summary>
    public ulong Varint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(1)[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }

        throw new FormatException("a number has more than 10 bytes");
    }

    /// <summary>A signed number of variable length.</summary>
    public long Zigzag() => Unzigzag(Varint());

    /// <summary>The next bytes.</summary>
    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > _bytes.Length - Position)
            throw new FormatException("it ends in the middle of a value");
        Position += (int)length;
        return _bytes.Slice(Position - (int)length, (int)length);
    }
}
