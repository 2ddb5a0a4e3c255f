using System.Text;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams;

/// <summary>What a decoder makes of an event does not depend on the layout that it has learnt from the one before.</summary>
public class JsonLayoutTests
{
    private const string Columns = """
        "i": "BIGINT", "d": "DOUBLE", "b": "BOOLEAN", "p": "DECIMAL(10,2)", "s": "VARCHAR", "t": "TIMESTAMP", "day": "DATE",
        "x": { "type": "BIGINT", "path": "$.o.x" }, "text": { "type": "VARCHAR", "path": "$.i" }
        """;

    private static readonly string[] s_pieces =
    [
        "0", "-0", "01", "-", "1.", "1.5", ".5", "1e", "1e+", "2E-3", "1e400", "9223372036854775808", "null", "nul", "true", "false",
        "\"7\"", "\"\"", "\"a\\n\"", "\"\\u0031\"", "\"\t\"", "\"é\"", "\"", "\\", "{}", "[]", "{\"x\":1}",
        ",", " ", "}", "]", ":", "", "e",
    ];

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("""{"i":1,"d":2.5,"b":true,"p":1.25,"s":"a","t":1700000000123,"day":"2026-01-31","o":{"x":3},"skip":4}""")]
    [InlineData("""{ "skip": [1, {"i": 2}, "x"], "o": { "y": null, "x": -5 }, "t": "2026-01-31T12:30:15Z" , "s": 12 } """)]
    [InlineData("""{"o":null,"s":null,"t":null}""")]
    [InlineData("""{"I":1,"i":2,"s":{"a":1}}""")]
    [InlineData("{}")]
    public void Decode_MutatedEvents_GiveWhatANewDecoderGives(string first)
    {
        var (random, spec) = (new Random(35), Specs.OfColumns(Columns));
        var batch = new EventBatch(EventDecoder.SchemaOf(spec));
        var readable = 0;
        for (var i = 0; i < 2_000; i++)
        {
            var at = random.Next(first.Length);
            var body = Encoding.UTF8.GetBytes(
                first[..at] + s_pieces[random.Next(s_pieces.Length)] + first[Math.Min(first.Length, at + random.Next(5))..]);
            if (random.Next(20) == 0 && body.Length > 0)
                body[random.Next(body.Length)] = 0xFF;
            var trained = EventDecoder.Create(spec, "t");
            Assert.DoesNotContain("fault", Describe(trained, Encoding.UTF8.GetBytes(first), batch), StringComparison.Ordinal);

            var expected = Describe(EventDecoder.Create(spec, "t"), body, batch);

            Assert.Equal((Encoding.UTF8.GetString(body), expected), (Encoding.UTF8.GetString(body), Describe(trained, body, batch)));
            readable += expected.StartsWith("fault", StringComparison.Ordinal) ? 0 : 1;
        }

        Assert.InRange(readable, 10, 1_990);
    }

    [Fact]
    public void Of_NestedEvent_HasASlotForEachScalar()
    {
        var layout = JsonLayout.Of("""{"a":1,"skip":["x"],"o":{"b":null}}"""u8, JsonFieldTree.Of([["o", "b"], ["a"]]))!;

        Assert.Equal(
            ["{\"a\": 1", ",\"skip\":[ ", "],\"o\":{\"b\": 0"],
            layout.Slots.Select(slot => $"{Encoding.UTF8.GetString(slot.Before)} {string.Join(' ', slot.Columns)}"));
    }

    private static string Describe(EventDecoder decoder, byte[] body, EventBatch batch)
    {
        batch.Clear();
        return decoder.Decode(body, batch) is { } reason
            ? $"fault: {reason}"
            : $"{decoder.EventTime} "
                + string.Join(' ', batch.Columns.Select(c => $"{c.Count}{c.IsValid(0)}{Convert.ToHexString(c.BytesOf(0))}"));
    }
}
