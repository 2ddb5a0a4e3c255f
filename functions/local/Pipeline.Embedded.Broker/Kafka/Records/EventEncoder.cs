using System.Text;
using Pipeline.Embedded.EventHubs.Amqp;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>
/// Makes events of a producer's records, as Event Hubs does: the value is the body, headers are application properties of bytes,
/// and the key and timestamp are annotations. A null value is an event without a body.
/// </summary>
internal static class EventEncoder
{
    // The end of the year 9999: AMQP clients cannot decode an event with a later time.
    private const long MaxTimestamp = 253_402_300_799_999;

    /// <summary>The events of a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="to">Where the events are encoded; they point there, so that it must stay as it is until they are stored.</param>
    /// <exception cref="RefusedException">The records are not what they should be.</exception>
    public static EventToAppend[] Encode(in RecordBatch batch, MessageWriter to)
    {
        var unpacked = Decompressor.Unpack(batch.Compression, batch.Records);
        var records = new RecordReader(unpacked.Span);
        // Grows with what is there, whatever number is stated: a record has at least seven bytes.
        var places = new List<Place>(Math.Min(batch.Count, unpacked.Length / 7));
        for (var i = 0; i < batch.Count; i++)
        {
            var start = to.Length;
            var annotations = 0;
            if (i == batch.Count - 1 && batch.ProducerId >= 0) annotations += EncodeSequence(batch, to);
            places.Add(Encode(records.Take(records.Number()), batch.BaseTimestamp, start, annotations, to));
            if (to.Length - start > ProducerLink.LargestMessage)
                throw new RefusedException(
                    ErrorCode.MessageTooLarge, $"An event has {to.Length - start} bytes; the maximum is {ProducerLink.LargestMessage}.");
        }

        if (!records.IsAtEnd) throw new RefusedException(ErrorCode.InvalidRecord, $"The batch contains more than the {batch.Count} records it declares.");
        var encoded = to.Written;
        return [.. places.Select(place => new EventToAppend(default, encoded[place.Start..place.Sections], place.Annotations, encoded[place.Sections..place.End]))];
    }

    // As AMQP's idempotent producers number their events; here, the last of a batch is enough.
    private static int EncodeSequence(in RecordBatch batch, MessageWriter to)
    {
        AmqpEncoding.Symbol(to, "com.microsoft:producer-id"u8);
        AmqpEncoding.Long(to, batch.ProducerId);
        AmqpEncoding.Symbol(to, "com.microsoft:producer-epoch"u8);
        AmqpEncoding.Long(to, batch.ProducerEpoch);
        AmqpEncoding.Symbol(to, "com.microsoft:producer-sequence-number"u8);
        AmqpEncoding.Long(to, ((long)batch.BaseSequence + batch.Count - 1) & int.MaxValue);
        return 3;
    }

    private static Place Encode(ReadOnlySpan<byte> record, long baseTimestamp, int start, int annotations, MessageWriter to)
    {
        var from = new RecordReader(record);
        from.Take(1); // Attributes, of which there are none.
        var timestamp = baseTimestamp + from.Number();
        _ = from.Number(); // The offset: the log gives its own.
        if (timestamp is >= 0 and <= MaxTimestamp)
        {
            AmqpEncoding.Symbol(to, AmqpEncoding.KafkaTimestamp);
            AmqpEncoding.Timestamp(to, timestamp);
            annotations++;
        }

        if (from.TryBytes(out var key))
        {
            AmqpEncoding.Symbol(to, AmqpEncoding.KafkaKey);
            AmqpEncoding.Binary(to, key);
            annotations++;
        }

        var sections = to.Length;
        var hasValue = from.TryBytes(out var value);
        var headers = from.Number();
        if (headers > 0) EncodeHeaders(ref from, headers, to);
        if (!from.IsAtEnd) throw new RefusedException(ErrorCode.InvalidRecord, "A record is longer than its contents.");
        if (hasValue)
        {
            AmqpEncoding.Section(to, AmqpEncoding.DataSection);
            AmqpEncoding.Binary(to, value);
        }

        return new Place(start, annotations, sections, to.Length);
    }

    private static void EncodeHeaders(ref RecordReader from, long count, MessageWriter to)
    {
        AmqpEncoding.Section(to, AmqpEncoding.ApplicationPropertiesSection);
        var map = AmqpEncoding.BeginMap(to);
        var names = count > 1 ? new HashSet<string>(StringComparer.Ordinal) : null;
        var pairs = 0;
        for (; count > 0; count--)
        {
            from.TryBytes(out var name);
            var hasValue = from.TryBytes(out var value);
            // A map has each name once; of headers with the same name, the first counts.
            if (names?.Add(Encoding.UTF8.GetString(name)) == false) continue;
            AmqpEncoding.String(to, name);
            if (hasValue) AmqpEncoding.Binary(to, value);
            else to.Raw([AmqpEncoding.Null]);
            pairs++;
        }

        AmqpEncoding.EndMap(to, map, pairs);
    }

    /// <summary>Where an event stands among the encoded ones: its annotations and their number, then its sections.</summary>
    private readonly record struct Place(int Start, int Annotations, int Sections, int End);
}
