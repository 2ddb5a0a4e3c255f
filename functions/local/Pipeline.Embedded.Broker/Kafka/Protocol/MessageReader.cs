using System.Buffers.Binary;
using System.Text;

namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Reads the values of a request, one behind the other. What it hands out as bytes points into the request.</summary>
/// <param name="message">The request.</param>
internal sealed class MessageReader(ReadOnlyMemory<byte> message)
{
    private ReadOnlyMemory<byte> _rest = message;

    public sbyte Int8() => (sbyte)Take(1).Span[0];

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(2).Span);

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(4).Span);

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(8).Span);

    public string? NullableString() => Int16() is >= 0 and var length ? Encoding.UTF8.GetString(Take(length).Span) : null;

    public string String() => NullableString() ?? throw new FormatException("The request is missing a string.");

    /// <summary>Bytes behind their length; none for null.</summary>
    public ReadOnlyMemory<byte> Bytes() => Int32() is > 0 and var length ? Take(length) : default;

    /// <summary>Values behind their number; null for null.</summary>
    public List<T>? NullableArray<T>(Func<MessageReader, T> item)
    {
        var count = Int32();
        if (count < 0) return null;
        // It grows with what is there, whatever number is stated.
        var items = new List<T>();
        for (; count > 0; count--) items.Add(item(this));
        return items;
    }

    public List<T> Array<T>(Func<MessageReader, T> item) => NullableArray(item) ?? [];

    /// <summary>What is asked of some partitions, by topic.</summary>
    public List<TopicPartitions<T>> Topics<T>(Func<MessageReader, T> partition) =>
        Array(from => new TopicPartitions<T>(from.String(), from.Array(partition)));

    private ReadOnlyMemory<byte> Take(int length)
    {
        if (length > _rest.Length) throw new FormatException("The request ends in the middle of a value.");
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
