using System.Globalization;
using System.Text;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>For values that DuckDB stores as a sequence of bytes.</summary>
internal abstract unsafe class BytesCodec<T>(string type) : VectorCodec<T>(type)
{
    // So many bytes lie in the vector itself, after their length.
    private const int MaxInlined = 12;

    protected ReadOnlySpan<byte> ReadBytes(int row)
    {
        var value = (DuckDBString*)Data + row;
        return new ReadOnlySpan<byte>(value->Data, value->Length);
    }

    protected void WriteBytes(int row, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxInlined)
        {
            fixed (byte* start = bytes)
                NativeMethods.Vectors.DuckDBUnsafeVectorAssignStringElementLength(Vector, (ulong)row, start, bytes.Length);
            return;
        }

        var value = (DuckDBString*)Data + row;
        *value = default;
        *(int*)value = bytes.Length;
        bytes.CopyTo(new Span<byte>((int*)value + 1, MaxInlined));
    }
}

internal sealed class BlobCodec(ByteCounter counter) : BytesCodec<byte[]>("BLOB")
{
    public override byte[] ReadValue(int row)
    {
        var value = ReadBytes(row).ToArray();
        counter.Bytes += ByteCounter.ObjectOverhead + value.Length;
        return value;
    }

    public override void WriteValue(int row, byte[] value)
    {
        counter.Bytes += value.Length;
        WriteBytes(row, value);
    }
}

internal sealed class StringCodec(ByteCounter counter) : BytesCodec<string>("VARCHAR")
{
    private static readonly UTF8Encoding s_strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private byte[] _buffer = [];
    private string _previous = "";

    public override string ReadValue(int row)
    {
        // All rows of a group can share the string of their key.
        var bytes = ReadBytes(row);
        if (Ascii.Equals(bytes, _previous)) return _previous;
        counter.Bytes += ByteCounter.ObjectOverhead + ((long)sizeof(char) * bytes.Length);
        return _previous = Encoding.UTF8.GetString(bytes);
    }

    public override void WriteValue(int row, string value)
    {
        var maxBytes = s_strict.GetMaxByteCount(value.Length);
        if (_buffer.Length < maxBytes) _buffer = new byte[maxBytes];
        counter.Bytes += value.Length;
        WriteBytes(row, _buffer.AsSpan(0, s_strict.GetBytes(value, _buffer)));
    }
}

/// <summary>A decimal travels as a string, because no DECIMAL type holds all of its values.</summary>
internal sealed class DecimalCodec : BytesCodec<decimal>
{
    private const int MaxLength = 32;

    public DecimalCodec(string columnType) : base("VARCHAR") => ColumnType = columnType;

    public override bool Accepts(DuckDbType type) => type.IsInteger || type.Name == "DECIMAL";

    public override decimal ReadValue(int row)
    {
        var text = ReadBytes(row);
        var point = text.IndexOf((byte)'.');
        var scale = point < 0 ? 0 : text[(point + 1)..].TrimEnd((byte)'0').Length;
        return decimal.TryParse(text, CultureInfo.InvariantCulture, out var value) && value.Scale >= scale ? value
            : throw new InvalidCastException($"{Encoding.UTF8.GetString(text)} has more digits than a decimal. Round it in the query.");
    }

    public override void WriteValue(int row, decimal value)
    {
        Span<byte> text = stackalloc byte[MaxLength];
        value.TryFormat(text, out var length, provider: CultureInfo.InvariantCulture);
        WriteBytes(row, text[..length]);
    }
}
