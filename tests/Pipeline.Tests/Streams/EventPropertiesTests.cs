using System.Text;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams;

public class EventPropertiesTests
{
    [Theory]
    [InlineData("6B6579", "key")]
    [InlineData("", "")]
    [InlineData("00000080", @"\x00\x00\x00\x80")]
    [InlineData("00000081", @"\x00\x00\x00\x81")]
    [InlineData("80", @"\x80")]
    [InlineData("5C783830", @"\x5C\x78\x38\x30")] // The text \x80.
    [InlineData("5C78383021", @"\x80!")]
    public void BinaryValue_AsVarchar_IsTextOrEscaped(string hex, string expected) =>
        Assert.Equal(expected, Encoding.UTF8.GetString(Take("VARCHAR", Convert.FromHexString(hex)).Batch.Columns[1].BytesOf(0)));

    [Theory]
    [InlineData("SMALLINT", "FFFE", -2)]
    [InlineData("integer", "000000C8", 200)]
    [InlineData("BIGINT", "0000000100000000", 4_294_967_296)]
    [InlineData("TIMESTAMP", "00000000000003E8", 1_000_000)]
    public void BinaryValue_WithAType_IsBigEndian(string type, string hex, long expected) =>
        Assert.Equal(expected, Take(type, Convert.FromHexString(hex)).Batch.Columns[1].Values<long>()[0]);

    [Fact]
    public void TypedAmqpValue_WithAType_IsConverted()
    {
        Assert.Equal(5, Take("INTEGER", 5L).Batch.Columns[1].Values<long>()[0]);
        Assert.Equal(2.5, Take("DOUBLE", "2.5").Batch.Columns[1].Values<double>()[0]);
    }

    [Fact]
    public void BinaryValue_OfAnotherLength_IsADeadLetter() =>
        Assert.Contains(
            "'x-opt-kafka-key' is not a valid BIGINT: it has 4 bytes", Assert.Single(Take("BIGINT", new byte[4]).Poison).Reason);

    [Theory]
    [InlineData("""{ "k": { "name": "a", "type": "UUID" } }""", "/properties/k/type")]
    [InlineData("""{ "k": { "type": "BIGINT" } }""", "/properties/k/name")]
    [InlineData("""{ "V": "a" }""", "/properties")]
    [InlineData("""{ "k": "a" }, "eventTime": "k" """, "/eventTime")]
    public void Spec_WithAWrongProperty_IsRefused(string properties, string at) => Assert.Equal(at, Assert.Single(Specs.Faults(
        $$"""{ "hub": "trades", "columns": { "v": "BIGINT" }, "query": "select 1", "properties": {{properties}} }""")).Pointer);

    [Theory]
    [InlineData("00000000077B7D", "JSON in the wire format of Confluent Schema Registry (schema id 7). Set 'registry'")]
    [InlineData("0000000008026104", "Avro or Protobuf in the wire format of Confluent Schema Registry (schema id 8)")]
    [InlineData("4F626A0104", "Avro container file")]
    [InlineData("C3010000000000000000", "single-object encoding")]
    [InlineData("504152310050415231", "Parquet")]
    public void Payload_OfAnotherFormat_IsNamedInItsDeadLetter(string hex, string expected) =>
        Assert.Contains(expected, Assert.Single(Take("VARCHAR", "", Convert.FromHexString(hex)).Poison).Reason);

    private static EventIntake Take(string type, object key, byte[]? body = null)
    {
        var spec = Specs.OfColumns("\"v\": \"BIGINT\"", $$""", "properties": { "k": { "name": "x-opt-kafka-key", "type": "{{type}}" } }""");
        var intake = new EventIntake(spec, null, new StreamStart(Earliest: true), null, isShuffled: false, 0, new PartitionState());
        intake.Take(new StreamEvent(body ?? "{}"u8.ToArray(), 0, 0, null) { Carrier = new Key(key) });
        return intake;
    }

    private sealed class Key(object value) : IEventProperties
    {
        public object? Find(string name) => value;
    }
}
