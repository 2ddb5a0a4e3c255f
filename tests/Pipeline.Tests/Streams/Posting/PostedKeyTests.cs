using System.Text;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Posting;

/// <summary>Posted events with equal values in a declared partition key go to one partition.</summary>
public sealed class PostedKeyTests
{
    [Theory]
    [InlineData("VARCHAR", """{"k": "A"} {"K": "\u0041"}""", "A")]
    [InlineData("VARCHAR", """{"k": 7} {"k": "7"}""", "7")]
    [InlineData("BIGINT", """{"k": 70} {"k": "070"} {"k": 70.0} {"k": 7e1}""", "70")]
    [InlineData("DOUBLE", """{"k": 0} {"k": -0.0} {"k": "0e3"}""", "0")]
    [InlineData("DECIMAL(10,2)", """{"k": 1.5} {"k": "1.50"} {"k": 15e-1}""", "1.5")]
    [InlineData("BOOLEAN", """{"k": true}""", "true")]
    [InlineData("TIMESTAMP", """{"k": "2026-01-31T12:00:00Z"} {"k": "2026-01-31 13:00:00+01"} {"k": 1769860800}""", "1769860800000000")]
    [InlineData("VARCHAR", """{"k": null} {"k": ""} {}""", "partition 0")]
    public void Spellings_OfOneValue_GetOneKey(string type, string body, string expected) =>
        Assert.Equal([expected], KeysOf(body, "", Declared($$""" "columns": { "k": "{{type}}" }, "partitionKey": ["k"] """)).Distinct());

    [Theory]
    [InlineData(""" "columns": { "b": "BIGINT", "a": "VARCHAR" }, "partitionKey": ["b", "a"] """, """{"a": "x", "b": 1}""", "", "x|1")]
    [InlineData(""" "columns": { "b": "BIGINT", "a": "VARCHAR" }, "partitionKey": ["b", "a"] """, """{"a": "x", "b": 1.0}""", "b", "1")]
    [InlineData(""" "columns": { "a": { "type": "VARCHAR", "path": "$.u.id" } }, "partitionKey": ["a"] """,
        """{"u": {"id": "x"}}""", "", "x")]
    [InlineData(""" "columns": { "a": "BIGINT" }, "format": "debezium", "partitionKey": ["a"] """,
        """{"payload": {"before": {"a": 4}, "after": null, "op": "d"}}""", "", "4")]
    [InlineData(""" "columns": { "n": "BIGINT" }, "properties": { "a": "partition-key" }, "partitionKey": ["a"] """,
        """{"d": "x"}""", "d", "x")]
    public void Key_IsFoundWhereItsSourceReadsIt(string fields, string body, string field, string expected) =>
        Assert.Equal([expected], KeysOf(body, field, Declared(fields)));

    [Fact]
    public void Values_TooLongForAHub_GetShortKeysOfTheirOwn()
    {
        var keys = KeysOf(string.Concat("aba".Select(last => $$"""{"a": "{{new string('x', 200)}}{{last}}"}""")), "", Of("a"));

        Assert.Equal((keys[0], false), (keys[2], keys[0] == keys[1]));
        Assert.All(keys, key => Assert.InRange(key.Length, 1, EventHubSender.LongestPartitionKey));
    }

    [Fact]
    public void Sources_ThatDisagree_NeedAFieldOfBoth()
    {
        const string Body = """{"a": "x", "b": "y"}""";

        Assert.Contains("(a VARCHAR), but the source 's' has (a VARCHAR, b VARCHAR)", ErrorOf("", Of("a"), Of("a", "b")));
        Assert.Contains("which 'b' would split", ErrorOf("b", Of("a"), Of("a", "b")));
        Assert.Contains("Name its field", ErrorOf(
            "", Declared(""" "columns": { "n": "BIGINT" }, "properties": { "a": "partition-key" }, "partitionKey": ["a"] """)));
        Assert.Equal(["x"], KeysOf(Body, "a", Of("a"), Of("a", "b")));
        Assert.Equal(["x|y"], KeysOf(Body, "", Of("b", "a"), Of("a", "b")));

        static string ErrorOf(string field, params DeclaredKey[] keys) =>
            Assert.Throws<SpecException>(() => KeysOf(Body, field, keys)).Faults[0].Detail;
    }

    [Fact]
    public void Event_NestedTooDeeply_IsRejectedForThat() => Assert.Contains(
        Nested.Error, Assert.Throws<SpecException>(() => PostedEvents.Parse(Encoding.UTF8.GetBytes(Nested.Objects(100_000)), null)).Message);

    private static DeclaredKey Of(params string[] key) =>
        Declared($$""" "columns": { "a": "VARCHAR", "b": "VARCHAR" }, "partitionKey": ["{{string.Join("\", \"", key)}}"] """);

    private static DeclaredKey Declared(string fields)
    {
        var faults = new List<SpecFault>();
        var json = SpecJson.Parse(Encoding.UTF8.GetBytes($$"""{ "hub": "h", "query": "from h", {{fields}} }"""));
        var spec = StreamSpecReader.Read(SpecReader.Open(json, faults), null);
        Assert.Empty(faults);
        return DeclaredKey.Of("source 's'", spec)!;
    }

    private static List<string> KeysOf(string body, string field, params DeclaredKey[] declared) =>
        PostedEvents.Parse(Encoding.UTF8.GetBytes(body), DeclaredKey.Choose(declared, field))
            .ConvertAll(one => one.PartitionKey ?? $"partition {one.PartitionId}");
}
