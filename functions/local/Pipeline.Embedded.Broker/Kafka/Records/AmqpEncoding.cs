using System.Buffers.Binary;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>The few AMQP values that an event from Kafka consists of.</summary>
internal static class AmqpEncoding
{
    /// <summary>The annotation that Event Hubs keeps a record's key in. Its partition key is another thing: that chooses the partition.</summary>
    public static ReadOnlySpan<byte> KafkaKey => "x-opt-kafka-key"u8;

    /// <summary>The annotation with the producer's timestamp, which Event Hubs on Azure does not keep.</summary>
    public static ReadOnlySpan<byte> KafkaTimestamp => "x-opt-kafka-timestamp"u8;

    public const byte ApplicationPropertiesSection = 0x74;
    public const byte DataSection = 0x75;
    public const byte Null = 0x40;

    public const byte Binary8 = 0xa0;
    public const byte Binary32 = 0xb0;

    private const byte String8 = 0xa1;
    private const byte Symbol8 = 0xa3;
    private const byte Map32 = 0xd1;
    private const byte Long64 = 0x81;
    private const byte Milliseconds64 = 0x83;
    // A type whose length takes four bytes instead of one.
    private const byte Wide = 0x10;

    public static void Section(MessageWriter to, byte code) => to.Raw([0x00, 0x53, code]);

    public static void Binary(MessageWriter to, ReadOnlySpan<byte> value) => Variable(to, Binary8, value);

    public static void String(MessageWriter to, ReadOnlySpan<byte> value) => Variable(to, String8, value);

    public static void Symbol(MessageWriter to, ReadOnlySpan<byte> value) => Variable(to, Symbol8, value);

    public static void Long(MessageWriter to, long value)
    {
        to.Raw([Long64]);
        to.Int64(value);
    }

    public static void Timestamp(MessageWriter to, long milliseconds)
    {
        to.Raw([Milliseconds64]);
        to.Int64(milliseconds);
    }

    /// <summary>The bytes that a binary, string or symbol of some bytes takes.</summary>
    public static int Size(int length) => length + (length <= byte.MaxValue ? 2 : 5);

    /// <summary>Begins a map and returns where it stands.</summary>
    public static int BeginMap(MessageWriter to)
    {
        to.Raw([Map32, 0, 0, 0, 0, 0, 0, 0, 0]);
        return to.Length;
    }

    /// <summary>Writes the size of a map that has ended, which counts what follows it, and the number of its values.</summary>
    public static void EndMap(MessageWriter to, int start, int pairs)
    {
        to.Int32At(start - 8, to.Length - start + 4);
        to.Int32At(start - 4, 2 * pairs);
    }

    private static void Variable(MessageWriter to, byte type, ReadOnlySpan<byte> value)
    {
        if (value.Length <= byte.MaxValue)
        {
            to.Raw([type, (byte)value.Length]);
        }
        else
        {
            var head = to.Take(1 + sizeof(int));
            head[0] = (byte)(type | Wide);
            BinaryPrimitives.WriteInt32BigEndian(head[1..], value.Length);
        }

        to.Raw(value);
    }
}
