using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Pipeline.Gateway;

/// <summary>Buffers messages for a client.</summary>
internal sealed class MessageWriter
{
    private const int InitialBytes = 8 << 10;
    private const int MaxIdleBytes = 1 << 20;

    private byte[] _buffer = new byte[InitialBytes];
    private int _message = -1;

    /// <summary>The number of buffered bytes.</summary>
    public int Length { get; private set; }

    /// <summary>The encoding of names and messages.</summary>
    public ClientEncoding ClientEncoding { get; set; } = ClientEncoding.Utf8;

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public MessageWriter Begin(char type)
    {
        // An error may have interrupted the last one.
        if (_message >= 0) Length = _message;
        _message = Length;
        return Byte(type).Int32(0);
    }

    public MessageWriter End()
    {
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(_message + 1), Length - _message - 1);
        _message = -1;
        return this;
    }

    /// <summary>Leaves room for a value's length, and returns its place for <see cref="EndValue"/>.</summary>
    public int BeginValue() => Int32(0).Length;

    public void EndValue(int start) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(start - 4), Length - start);

    public MessageWriter Byte(char value)
    {
        Take(1)[0] = (byte)value;
        return this;
    }

    public MessageWriter Int16(int value)
    {
        BinaryPrimitives.WriteInt16BigEndian(Take(2), (short)value);
        return this;
    }

    public MessageWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(Take(4), value);
        return this;
    }

    public MessageWriter Int64(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(Take(8), value);
        return this;
    }

    public MessageWriter Bytes(ReadOnlySpan<byte> value)
    {
        value.CopyTo(Take(value.Length));
        return this;
    }

    public MessageWriter Text(string value)
    {
        Encoding.UTF8.GetBytes(value, Take(Encoding.UTF8.GetByteCount(value)));
        return this;
    }

    /// <summary>A string that ends with NUL.</summary>
    public MessageWriter String(string value) => Bytes(ClientEncoding.EncodeLossy(value.Replace('\0', ' '))).Byte('\0');

    /// <summary>Converts the UTF-8 that was written from a position on.</summary>
    public void Transcode(int start, ClientEncoding encoding)
    {
        if (encoding == ClientEncoding.Utf8 || Ascii.IsValid(Written[start..])) return;
        var converted = encoding.Encode(Encoding.UTF8.GetString(Written[start..]));
        Length = start;
        Bytes(converted);
    }

    /// <summary>A number as text.</summary>
    public MessageWriter Format<T>(T value, string? format = null)
        where T : IUtf8SpanFormattable
    {
        const int MaxLength = 64;
        value.TryFormat(Take(MaxLength), out var written, format, CultureInfo.InvariantCulture);
        Length -= MaxLength - written;
        return this;
    }

    public MessageWriter Error(PgException error, string severity = "ERROR", string? detail = null)
    {
        Begin('E').Byte('S').String(severity).Byte('V').String(severity).Byte('C').String(error.State).Byte('M').String(error.Message);
        if (detail is not null) Byte('D').String(detail);
        return Byte('\0').End();
    }

    public MessageWriter Warning(string message) =>
        Begin('N').Byte('S').String("WARNING").Byte('V').String("WARNING").Byte('C').String("01000").Byte('M').String(message)
            .Byte('\0').End();

    /// <summary>Appends bytes for the caller to fill.</summary>
    public Span<byte> Take(int count)
    {
        if (_buffer.Length - Length < count)
            Array.Resize(ref _buffer, (int)Math.Min(Array.MaxLength, Math.Max(2L * _buffer.Length, (long)Length + count)));
        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }

    public void Clear()
    {
        Length = 0;
        if (_buffer.Length > MaxIdleBytes) _buffer = new byte[InitialBytes];
    }

    public async Task FlushAsync(Stream stream, CancellationToken ct)
    {
        await stream.WriteAsync(_buffer.AsMemory(0, Length), ct);
        Clear();
    }
}
