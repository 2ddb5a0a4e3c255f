using System.Text;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using CsCheck;
using Pipeline.Embedded.EventHubs.Amqp;
using Pipeline.Embedded.EventHubs.Kafka;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Log;
using Snappier;
using ErrorCode = Pipeline.Embedded.EventHubs.Kafka.Protocol.ErrorCode;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>Records become events and events records, as Event Hubs has it, and nothing else gets through.</summary>
public class RecordTests
{
    [Fact]
    public void Encode_Record_IsAnEventAsAmqpClientsKnowIt()
    {
        using var records = new MessageWriter();
        Write(records, "key"u8.ToArray(), "value"u8.ToArray(), [("a", "1"u8.ToArray()), ("b", null), ("a", "2"u8.ToArray())]);
        using var encoded = new MessageWriter();

        var added = Assert.Single(EventEncoder.Encode(RecordBatch.Read(TestBatch.Of(records.Written.Span, 1)), encoded));

        var bytes = new byte[1000];
        var stored = new StoredEvent(0, 0, 0, added.PartitionKey, added.Annotations, added.AnnotationCount, added.Sections);
        var length = DeliveryEncoder.Encode(stored, bytes);
        var message = Message.Decode(new ByteBuffer(bytes, 0, length, length));
        Assert.Equal("value"u8.ToArray(), message.Body);
        Assert.Equal("key"u8.ToArray(), message.MessageAnnotations[new Symbol("x-opt-kafka-key")]);
        Assert.Null(message.MessageAnnotations[new Symbol("x-opt-partition-key")]);
        Assert.Equal(2, message.ApplicationProperties.Map.Count);
        Assert.Equal("1"u8.ToArray(), message.ApplicationProperties["a"]);
        Assert.Null(message.ApplicationProperties["b"]);
    }

    [Fact]
    public void Decode_EventOfAnAmqpSender_HasItsPropertiesAsHeadersWithTheirTypes()
    {
        var message = new Message
        {
            Properties = new Properties { MessageId = "m1", ContentType = "text/plain", Subject = "not among them" },
            ApplicationProperties = new ApplicationProperties { ["text"] = "hello", ["number"] = 7, ["bytes"] = new byte[] { 1, 2 }, ["null"] = null },
            BodySection = new Data { Binary = "body"u8.ToArray() },
        };

        var (record, headers) = Decode(message, partitionKey: "device");

        Assert.Null(record.Key);
        Assert.Equal("body", Encoding.UTF8.GetString(record.Value!.Value.Span));
        Assert.Equal(["x-opt-partition-key", "message-id", "content-type", "text", "number", "bytes", "null"], headers.Select(header => header.Name));
        Assert.Equal([0xa1, 6, .. "device"u8], headers[0].Value);
        Assert.Equal("m1"u8.ToArray(), headers[1].Value);
        Assert.Equal([0xa1, 5, .. "hello"u8], headers[3].Value);
        Assert.Equal([0x54, 7], headers[4].Value);
        Assert.Equal([1, 2], headers[5].Value);
        Assert.Null(headers[6].Value);
    }

    [Fact]
    public void Decode_EventWithWhatIsNoProperties_StillHasItsBody()
    {
        byte[] sections = [0x00, 0x53, 0x74, 0xc1, 0x03, 0x02, 0xa1, 0x09, 0x00, 0x53, 0x75, 0xa0, 0x01, 0x2a];
        using var headers = new MessageWriter();

        var record = RecordDecoder.Decode(new StoredEvent(0, 0, 0, default, default, 0, sections), headers);

        Assert.Equal([0x2a], record.Value!.Value.ToArray());
        Assert.Equal((0, 0), (record.HeaderCount, headers.Length));
    }

    [Fact]
    public void WriteAndRead_AnyRecords_AreThemselves()
    {
        var bytes = Gen.Byte.Array[0, 300].Null();
        var header = Gen.Select(Gen.String[Gen.Char.AlphaNumeric, 1, 5], bytes);
        var record = Gen.Select(bytes, bytes, header.Array[0, 4]);
        record.Array[1, 20].Sample(records =>
        {
            using var sent = new MessageWriter();
            foreach (var (key, value, headers) in records) Write(sent, key, value, headers);
            using var encoded = new MessageWriter();
            var added = EventEncoder.Encode(RecordBatch.Read(TestBatch.Of(sent.Written.Span, records.Length)), encoded);
            var stored = added.Select((one, i) => new StoredEvent(7 + i, 0, 1000, one.PartitionKey, one.Annotations, one.AnnotationCount, one.Sections)).ToList();

            using var received = new MessageWriter();
            using var writer = new RecordBatchWriter();
            Assert.Equal(records.Length, writer.Write(stored, 0, int.MaxValue, received));
            var batch = RecordBatch.Read(received.Written);

            Assert.Equal(records.Length, batch.Count);
            using var expected = new MessageWriter();
            for (var i = 0; i < records.Length; i++)
            {
                var (key, value, headers) = records[i];
                Write(expected, key, value, [.. headers.DistinctBy(one => one.Item1)], i);
            }

            Assert.Equal(expected.Written.ToArray(), batch.Records.ToArray());
        }, iter: 500);
    }

    [Fact]
    public void Write_EventsOfTwoCommitsOrOfTooManyBytes_EndsTheBatch()
    {
        var data = new Message { BodySection = new Data { Binary = new byte[100] } }.Encode();
        var sections = data.Buffer.AsMemory(data.Offset, data.Length);
        StoredEvent[] events = [.. Enumerable.Range(0, 10).Select(i => new StoredEvent(i, 0, i < 4 ? 1 : 2, default, default, 0, sections))];
        using var writer = new RecordBatchWriter();
        using var to = new MessageWriter();

        Assert.Equal(4, writer.Write(events, 0, int.MaxValue, to));
        Assert.Equal(10, writer.Write(events, 4, int.MaxValue, to));
        Assert.Equal(5, writer.Write(events, 4, 0, to));
        Assert.Equal(7, writer.Write(events, 4, 300, to));
    }

    [Fact]
    public void Read_BatchChangedOnItsWay_IsRefused()
    {
        var batch = TestBatch.Of(-1, 0, "value");

        Assert.Equal(ErrorCode.CorruptMessage, Refused(Changed(batch, ^1)));
        Assert.Equal(ErrorCode.InvalidRecord, Refused(batch[..^1]));
        Assert.Equal(ErrorCode.InvalidRecord, Refused([.. batch, .. batch]));
        Assert.Equal(ErrorCode.UnsupportedForMessageFormat, Refused(Changed(batch, 16)));
        Assert.Equal(ErrorCode.InvalidRecord, Refused([]));
    }

    [Fact]
    public void Read_TransactionalCompressedOrMiscountedBatch_IsRefusedAsSuch()
    {
        ReadOnlySpan<byte> record = [12, 0, 0, 0, 1, 1, 0];

        Assert.Equal(ErrorCode.None, Refused(TestBatch.Of(record, 1)));
        Assert.Equal(ErrorCode.TransactionalIdAuthorizationFailed, Refused(TestBatch.Of(record, 1, attributes: 0x10)));
        Assert.Equal(ErrorCode.UnsupportedCompressionType, Refused(TestBatch.Of(record, 1, attributes: 5)));
        Assert.Equal(ErrorCode.InvalidRecord, Refused(TestBatch.Of(record, 0)));
        Assert.Equal(ErrorCode.InvalidRecord, Refused(TestBatch.Of(record, 2)));
        Assert.Equal(ErrorCode.InvalidRecord, Refused(TestBatch.Of([.. record, .. record], 1)));
    }

    [Fact]
    public void Encode_AnyRecords_AreEventsOrRefused() =>
        Gen.Select(Gen.Byte.Array[0, 100], Gen.Int[1, 5], Gen.Short[0, 7]).Sample(
            (records, count, compression) => Refused(TestBatch.Of(records, count, attributes: compression)), iter: 20_000);

    [Fact]
    public void Encode_SnappyInTheChunksOfTheJavaClient_IsUnpacked()
    {
        ReadOnlySpan<byte> record = [12, 0, 0, 0, 1, 1, 0];
        using var packed = new MessageWriter();
        packed.Raw([0x82, .. "SNAPPY"u8, 0, 0, 0, 0, 1, 0, 0, 0, 1]);
        for (var i = 0; i < 2; i++) packed.Bytes(Snappy.CompressToArray(record));

        Assert.Equal(ErrorCode.None, Refused(TestBatch.Of(packed.Written.Span, 2, attributes: 2)));
        Assert.Equal(ErrorCode.CorruptMessage, Refused(TestBatch.Of(packed.Written.Span[..^1], 2, attributes: 2)));
    }

    [Fact]
    public void Encode_PackedRecordsBeyondAllMeasure_AreRefused()
    {
        using var packed = new MemoryStream();
        using (var gzip = new System.IO.Compression.GZipStream(packed, System.IO.Compression.CompressionLevel.Fastest, leaveOpen: true))
        {
            for (var i = 0; i < 20; i++) gzip.Write(new byte[1 << 20]);
        }

        Assert.Equal(ErrorCode.MessageTooLarge, Refused(TestBatch.Of(packed.ToArray(), 1, attributes: 1)));
    }

    private static ErrorCode Refused(byte[] batch)
    {
        using var encoded = new MessageWriter();
        try
        {
            EventEncoder.Encode(RecordBatch.Read(batch), encoded);
            return ErrorCode.None;
        }
        catch (RefusedException e)
        {
            return e.Error;
        }
    }

    private static byte[] Changed(byte[] batch, Index at)
    {
        var changed = (byte[])batch.Clone();
        changed[at]++;
        return changed;
    }

    private static void Write(MessageWriter to, byte[]? key, byte[]? value, (string Name, byte[]? Value)[] headers, int offset = 0)
    {
        using var record = new MessageWriter();
        record.Raw([0, 0]);
        RecordWriter.Number(record, offset);
        Bytes(key);
        Bytes(value);
        RecordWriter.Number(record, headers.Length);
        foreach (var header in headers)
        {
            Bytes(Encoding.UTF8.GetBytes(header.Name));
            Bytes(header.Value);
        }

        RecordWriter.Bytes(to, record.Written.Span);

        void Bytes(byte[]? bytes)
        {
            if (bytes is null) RecordWriter.Null(record);
            else RecordWriter.Bytes(record, bytes);
        }
    }

    private static (KafkaRecord Record, List<(string Name, byte[]? Value)> Headers) Decode(Message message, string partitionKey)
    {
        var sections = message.Encode();
        var stored = new StoredEvent(0, 0, 0, Encoding.UTF8.GetBytes(partitionKey), default, 0, sections.Buffer.AsMemory(sections.Offset, sections.Length));
        using var encoded = new MessageWriter();
        var record = RecordDecoder.Decode(stored, encoded);
        var headers = new List<(string, byte[]?)>();
        var from = new RecordReader(encoded.Written.Span);
        while (!from.IsAtEnd)
        {
            from.TryBytes(out var name);
            headers.Add((Encoding.UTF8.GetString(name), from.TryBytes(out var value) ? value.ToArray() : null));
        }

        Assert.Equal(record.HeaderCount, headers.Count);
        return (record, headers);
    }
}
