using System.Buffers.Binary;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>Puts stored events together as consumers get them: batches of records whose time is that of their writing.</summary>
internal sealed class RecordBatchWriter : IDisposable
{
    private const short AppendTimeBit = 0x08;

    private readonly MessageWriter _headers = new();

    /// <summary>Writes a batch of events that were written at the same time.</summary>
    /// <param name="events">The events, one behind the other in their partition.</param>
    /// <param name="first">The first to write.</param>
    /// <param name="mostBytes">After how many bytes to end; the first event comes whatever its size.</param>
    /// <param name="to">Where to.</param>
    /// <returns>The first event that was not written.</returns>
    public int Write(IReadOnlyList<StoredEvent> events, int first, int mostBytes, MessageWriter to)
    {
        var start = to.Length;
        var (baseOffset, time) = (events[first].SequenceNumber, events[first].EnqueuedTime);
        to.Take(RecordBatch.HeaderSize);
        var next = first;
        do
        {
            WriteRecord(events[next], events[next].SequenceNumber - baseOffset, to);
            next++;
        }
        while (next < events.Count && events[next].EnqueuedTime == time && to.Length - start < mostBytes);
        WriteHeader(to.Written.Span[start..], baseOffset, time, next - first);
        return next;
    }

    /// <inheritdoc/>
    public void Dispose() => _headers.Dispose();

    private void WriteRecord(in StoredEvent stored, long offset, MessageWriter to)
    {
        var record = RecordDecoder.Decode(stored, _headers);
        RecordWriter.Number(to, 2 + RecordWriter.NumberSize(offset) + RecordWriter.BytesSize(record.Key) + RecordWriter.BytesSize(record.Value)
            + RecordWriter.NumberSize(record.HeaderCount) + _headers.Length);
        to.Int8(0); // No attributes,
        RecordWriter.Number(to, 0); // and no time but the batch's.
        RecordWriter.Number(to, offset);
        RecordWriter.Bytes(to, record.Key);
        RecordWriter.Bytes(to, record.Value);
        RecordWriter.Number(to, record.HeaderCount);
        to.Raw(_headers.Written.Span);
    }

    private static void WriteHeader(Span<byte> batch, long baseOffset, long time, int count)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatch.LengthAt..], batch.Length - RecordBatch.LengthAt - sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(batch[12..], -1); // The leader's epoch.
        batch[RecordBatch.MagicAt] = (byte)RecordBatch.Magic;
        BinaryPrimitives.WriteInt16BigEndian(batch[21..], AppendTimeBit);
        BinaryPrimitives.WriteInt32BigEndian(batch[23..], count - 1); // The last record's offset from the first.
        BinaryPrimitives.WriteInt64BigEndian(batch[27..], time);
        BinaryPrimitives.WriteInt64BigEndian(batch[35..], time);
        BinaryPrimitives.WriteInt64BigEndian(batch[43..], -1); // The producer's id,
        BinaryPrimitives.WriteInt16BigEndian(batch[51..], -1); // its epoch
        BinaryPrimitives.WriteInt32BigEndian(batch[53..], -1); // and its count.
        BinaryPrimitives.WriteInt32BigEndian(batch[57..], count);
        BinaryPrimitives.WriteUInt32BigEndian(batch[RecordBatch.ChecksumAt..], Checksum.Of(batch[(RecordBatch.ChecksumAt + sizeof(uint))..]));
    }
}
