using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Puts an answer together, in a buffer that is lent.</summary>
/// <param name="capacity">For how many bytes to begin with; it grows.</param>
internal sealed class MessageWriter(int capacity = 256) : IDisposable
{
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(capacity);

    /// <summary>The bytes written so far.</summary>
    public int Length { get; private set; }

    /// <summary>What has been written; it may be changed.</summary>
    public Memory<byte> Written => _buffer.AsMemory(0, Length);

    /// <summary>The next bytes, to be written by the caller.</summary>
    public Span<byte> Take(int length)
    {
        if (_buffer.Length - Length < length) Grow(length);
        Length += length;
        return _buffer.AsSpan(Length - length, length);
    }

    public void Int8(sbyte value) => Take(1)[0] = (byte)value;

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(Take(2), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(4), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(8), value);

    /// <summary>Writes a number over an earlier one, such as a length that is known only now.</summary>
    public void Int32At(int position, int value) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(position), value);

    public void Error(ErrorCode error) => Int16((short)error);

    public void Boolean(bool value) => Take(1)[0] = value ? (byte)1 : (byte)0;

    public void String(string? value)
    {
        if (value is null)
        {
            Int16(-1);
            return;
        }

        var length = Encoding.UTF8.GetByteCount(value);
        Int16(checked((short)length));
        Encoding.UTF8.GetBytes(value, Take(length));
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Int32(value.Length);
        Raw(value);
    }

    public void Raw(ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    public void Array<T>(IReadOnlyCollection<T> items, Action<MessageWriter, T> item)
    {
        Int32(items.Count);
        foreach (var one in items) item(this, one);
    }

    /// <summary>What is said of some partitions, by topic.</summary>
    public void Topics<T>(IReadOnlyCollection<TopicPartitions<T>> topics, Action<MessageWriter, T> partition) => Array(topics, (to, topic) =>
    {
        to.String(topic.Topic);
        to.Array(topic.Partitions, partition);
    });

    /// <summary>Forgets what was written.</summary>
    public void Clear() => Length = 0;

    /// <summary>Gives the buffer back; nothing may be written or read afterwards.</summary>
    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private void Grow(int length)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(Length + length, 2 * _buffer.Length));
        Written.CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
    }
}
