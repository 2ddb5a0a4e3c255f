namespace Pipeline.Grid.Browsers;

/// <summary>Reads the values of WebAssembly's binary format. It throws <see cref="InvalidDataException"/> at their end.</summary>
internal sealed class WasmReader(ReadOnlyMemory<byte> bytes)
{
    private const int MaxIntegerBits = 70;

    private ReadOnlyMemory<byte> _rest = bytes;

    public bool IsAtEnd => _rest.IsEmpty;

    /// <summary>The bytes that are not read yet.</summary>
    public ReadOnlyMemory<byte> Rest => _rest;

    public byte Byte() => Bytes(1).Span[0];

    public ReadOnlyMemory<byte> Bytes(ulong count)
    {
        if (count > (ulong)_rest.Length)
            throw new InvalidDataException("The module is truncated.");
        var taken = _rest[..(int)count];
        _rest = _rest[(int)count..];
        return taken;
    }

    /// <summary>An unsigned LEB128 integer. It also skips a signed one.</summary>
    public ulong Integer()
    {
        var value = 0UL;
        for (var shift = 0; shift < MaxIntegerBits; shift += 7)
        {
            var next = Byte();
            value |= (next & 0x7FUL) << shift;
            if (next < 0x80)
                return value;
        }
        throw new InvalidDataException("The module has an integer of more than 64 bits.");
    }

    public void SkipIntegers(ulong count)
    {
        for (; count > 0; count--)
            Integer();
    }

    /// <summary>Bytes that follow their length: a section, a function's body or a name.</summary>
    public ReadOnlyMemory<byte> Sized() => Bytes(Integer());

    /// <summary>Reads a vector: its length, and then each element.</summary>
    public void Each(Action<WasmReader> read)
    {
        for (var count = Integer(); count > 0; count--)
            read(this);
    }
}
