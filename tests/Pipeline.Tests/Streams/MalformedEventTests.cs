using System.Text;
using System.Text.Json;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams;

/// <summary>A deep or corrupt event gets a reason, and never an exception that would stall its partition.</summary>
public sealed class MalformedEventTests
{
    private const string Columns = """
        "b": "BOOLEAN", "i": "BIGINT", "d": "DOUBLE", "p": "DECIMAL(18,6)", "s": "VARCHAR", "t": "TIMESTAMP", "day": "DATE"
        """;

    private const string Json = """
        {"s":"\ud83d\ude00","i":-5e3,"d":1.5,"p":12.345,"b":true,"t":"2026-01-31T12:30:15.5+01:00","day":"2024-02-29","x":[{}]}
        """;

    [Theory]
    [InlineData("s", 63, null)]
    [InlineData("s", 64, "the event is " + Nested.Error)]
    [InlineData("unused", 100_000, "the event is " + Nested.Error)]
    public void Decode_DeepField_IsRejectedBeyondTheLimit(string field, int depth, string? reason) =>
        Assert.Equal(reason, Decode(Specs.OfColumns(Columns), Encoding.UTF8.GetBytes($"{{\"{field}\":{Nested.Arrays(depth)}}}")));

    [Theory]
    [InlineData(4, 1)]
    [InlineData(5, null)]
    public void Records_JsonEncodedAsAStringRepeatedly_IsDecodedUpToALimit(int times, int? records)
    {
        var json = Enumerable.Range(0, times).Aggregate("{}", (inner, _) => $"[{JsonSerializer.Serialize(inner)}]");

        Assert.Equal(records, EventBodies.Records(Encoding.UTF8.GetBytes(json), StreamFormat.Json)?.Count);
    }

    [Fact]
    public void Records_StringWithAnUnpairedSurrogate_IsNotSplit() =>
        Assert.Null(EventBodies.Records("""["\ud83d"]"""u8.ToArray(), StreamFormat.Json));

    [Fact]
    public void Records_CsvWithInchMarks_AreALineEachUnlessAValueIsQuoted()
    {
        string[] records = ["frame 7\" oak;1\n", "lamp;2\n", "pipe 12\";\"3\n\"\"4\"\n", "bag;5"];

        var split = EventBodies.Records(Encoding.UTF8.GetBytes(string.Concat(records)), new StreamFormat(';', Header: false));

        Assert.Equal(records, split!.Select(record => Encoding.UTF8.GetString(record.Span)));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public Task Decode_MutatedJson_IsReadOrRejected() => FuzzAsync(
        Specs.OfColumns(Columns), Json, $"[{Json},{JsonSerializer.Serialize(Json)}]", """{"t":1700000000.123e0,"i":"7","p":1e17}""",
        """{"t":"16/Apr/2026:08:05:40 +0200"}""", """{"t":"/Date(1700000000000)/"}""");

    [Fact]
    public Task Decode_MutatedCsv_IsReadOrRejected() => FuzzAsync(
        Specs.OfColumns(Columns) with { Format = new StreamFormat(',', true) },
        "b,i,d,p,s,t,day\r\ntrue,5,1.5,2.25,\"a \"\"b\"\"\",2026-01-31 12:30,2024-02-29\r\n,,,,,1700000000,\r\n");

    private static string? Decode(StreamSpec spec, ReadOnlyMemory<byte> body) =>
        EventDecoder.Create(spec, null).Decode(body.Span, new EventBatch(EventDecoder.SchemaOf(spec)));

    private static Task FuzzAsync(StreamSpec spec, params string[] samples)
    {
        var (decoder, batch) = (EventDecoder.Create(spec, null), new EventBatch(EventDecoder.SchemaOf(spec)));
        return Mutations.CheckAsync(Mutations.Of(seed: 1, 5_000, [.. samples.Select(Encoding.UTF8.GetBytes)]), body =>
            Task.FromResult((EventBodies.Records(body, spec.Format) ?? [body]).All(record =>
            {
                batch.Clear();
                return decoder.Decode(record.Span, batch) is null;
            })));
    }
}
