using System.Buffers.Binary;
using System.Text.Unicode;

namespace Pipeline.Streams;

/// <summary>Recognises payloads of formats that a stream does not read, so that their dead letters say what to do.</summary>
internal static class ForeignFormats
{
    private const string SendRecords = "Send each record as an event: as JSON, or through a schema registry's serializer";

    /// <summary>The reason for an unreadable event, if its format explains it; otherwise null.</summary>
    public static string? Explain(in StreamEvent refused) => (refused.Carrier as UndecodedEvent)?.Reason ?? refused.Body.Span switch
    {
        // Schema ids are small numbers, which tells the framing from big-endian UTF-16.
        [0, 0, _, _, _, .. var payload] body when body[2..5].ContainsAnyExcept((byte)0) =>
            $"the event is {Framed(payload)} in the wire format of Confluent Schema Registry "
            + $"(schema id {BinaryPrimitives.ReadInt32BigEndian(body[1..])}). Set 'registry' in the spec, and rewind the stream",
        [(byte)'O', (byte)'b', (byte)'j', 1, ..] => $"the event is an Avro container file. {SendRecords}",
        [0xC3, 0x01, ..] => $"the event is in Avro's single-object encoding. {SendRecords}",
        [(byte)'P', (byte)'A', (byte)'R', (byte)'1', .., (byte)'P', (byte)'A', (byte)'R', (byte)'1'] =>
            "the event is a Parquet file. Send its rows with 'pipeline send', or upload it to a dataset",
        var body when EventBodies.IsGzip(body) && EventBodies.Unpack(refused.Body) is null =>
            "the event is compressed with gzip, but is truncated, corrupt, empty or too large",
        [0x28, 0xB5, 0x2F, 0xFD, ..] => "the event is compressed with Zstandard. Use gzip, or let the Kafka producer compress its batches",
        [0x03, 0x00 or 0x05, ..] and { Length: > 18 } body when !Utf8.IsValid(body) =>
            $"the event appears to be in the wire format of AWS Glue Schema Registry. {SendRecords}",
        _ => null,
    };

    private static string Framed(ReadOnlySpan<byte> payload) =>
        payload is [(byte)'{', ..] && Utf8.IsValid(payload) ? "JSON" : "Avro or Protobuf";
}
