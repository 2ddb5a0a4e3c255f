using System.Text.Json.Nodes;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>Debezium's events, with the format of that name and with paths into JSON.</summary>
public sealed class DebeziumTests
{
    private const string Paths = """
        "columns": { "shop": { "type": "VARCHAR", "path": "$.after.shop" }, "qty": { "type": "BIGINT", "path": "$.after.qty" },
                     "t": { "type": "TIMESTAMP", "path": "$.after.t" }, "op": "VARCHAR" }, "partitionKey": ["shop"]
        """;

    private const string Timed = """, "eventTime": "t", "watermark": { "delay": "1m" } """;
    private const string Hours = "select shop, sum(qty), count(*) from events group by shop, tumble(t, '1 hour')";
    private const string Five = """{"id":1,"shop":"north","qty":5,"t":"2026-01-31T10:00:01"}""";
    private const string Six = """{"id":1,"shop":"north","qty":6,"t":"2026-01-31T10:00:01"}""";
    private const string Seven = """{"id":2,"shop":"north","qty":7,"t":"2026-01-31T10:00:02"}""";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Paths + Timed, Hours, """["north",6,1]""")]
    [InlineData(TableBed.Debezium + Timed, Hours, """["north",6,1]""")]
    [InlineData(Paths + Timed, "select count(*) from events where op = 'u' group by tumble(t, '1 hour')", "[1]")]
    public async Task Window_AfterAnUpdateAndADelete_HasTheRowsThatAreLeftUnlessItCountsChanges(string fields, string query,
        string expected)
    {
        await using var table = new TableBed();
        await table.PutAsync(fields, query);
        SendChanges(table);

        Assert.Equal([expected], await table.FlushAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Window_OfAStreamThatAnEarlierVersionStored_StaysOpenUntilTheSpecIsAppliedAgain()
    {
        await using var table = new TableBed();
        await table.PutAsync(Paths + Timed, Hours);
        await table.RestartAsync();
        var file = Path.Combine(table.Bed.Folder, "streams", "s", "stream.json");
        var definition = JsonNode.Parse(await File.ReadAllTextAsync(file))!.AsObject();
        Assert.True(definition.Remove("hasCurrentLayout"));
        await File.WriteAllTextAsync(file, definition.ToJsonString());
        SendChanges(table);
        Assert.Equal(["""["north",18,3]"""], await table.FlushAsync());

        await table.PutAsync(Paths + Timed, Hours);
        await table.FlushAsync();

        Assert.Equal(["""["north",6,1]"""], table.Bed.Sink.Rows(generation: 2));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Paths, """{"id":1,"shop":null,"qty":null}""", """["north",12,2]""")]
    [InlineData(TableBed.Debezium, """{"id":1,"shop":"","qty":0,"t":0}""", """["north",12,2]""")]
    [InlineData(TableBed.Debezium + """, "primaryKey": ["id"] """, """{"id":1}""", """["north",7,1]""")]
    public async Task Delete_WithOnlyTheKey_NeedsAPrimaryKeyOrIsADeadLetter(string fields, string before, string expected)
    {
        await using var table = new TableBed();
        await table.PutAsync(fields, "select shop, sum(qty), count(*) from events group by shop");
        table.Send(Change(null, Five, "c"));
        table.Send(Change(null, Seven, "c"));
        table.Send(Change(before, null, "d"));

        Assert.Equal([expected], await table.FlushAsync());
        var hasKey = fields.Contains("primaryKey", StringComparison.Ordinal);
        Assert.Equal(!hasKey, (await table.DeadLettersAsync()).Contains("REPLICA IDENTITY", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select shop, count(*) from events group by shop", new string[0])]
    [InlineData("select count(*), sum(qty) from events", new[] { "[0,null]" })]
    public async Task Delete_OfARowThatWasNeverSeen_GivesNoNegativeCount(string query, string[] expected)
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Debezium, query);
        table.Send(Change(Five, null, "d"));

        Assert.Equal(expected, await table.FlushAsync());
    }

    [Theory]
    [InlineData("DECIMAL(10,2)", "org.apache.kafka.connect.data.Decimal", "\"BNI=\"", "12.34")]
    [InlineData("DOUBLE", "org.apache.kafka.connect.data.Decimal", "\"+w==\"", "-0.05")]
    [InlineData("DECIMAL(10,2)", "org.apache.kafka.connect.data.Decimal", "\"1234\"", "-26588.24")]
    [InlineData("DECIMAL(10,2)", "io.debezium.data.VariableScaleDecimal", """{"scale":1,"value":"BNI="}""", "123.4")]
    [InlineData("DATE", "io.debezium.time.Date", "20514", "\"2026-03-02\"")]
    [InlineData("TIMESTAMP", "io.debezium.time.Date", "-1", "\"1969-12-31\"")]
    [InlineData("TIMESTAMP", "io.debezium.time.Timestamp", "31536000000", "\"1971-01-01 00:00:00\"")]
    [InlineData("TIMESTAMP", "io.debezium.time.MicroTimestamp", "-1500000", "\"1969-12-31 23:59:58.5\"")]
    [InlineData("TIMESTAMP", "io.debezium.time.NanoTimestamp", "1000001999", "\"1970-01-01 00:00:01.000001\"")]
    [InlineData("BIGINT", "io.debezium.time.Timestamp", "31536000000", "31536000000")]
    public void Value_InADefaultEncoding_IsReadByTheSchema(string type, string encoding, string value, string expected)
    {
        var spec = Specs.OfColumns($$""" "v": { "type": "{{type}}", "path": "$.payload.after.v" } """);
        var schema = $$"""{"fields":[{"field":"after","fields":[{"name":"{{encoding}}","parameters":{"scale":"2"},"field":"v"}]}]}""";
        var change = Specs.Event(0, $$"""{"schema":{{schema}},"payload":{{Change(null, $$"""{"v":{{value}}}""", "c")}}}""");

        var (record, fault) = Assert.Single(new RowChanges(spec, isWrapped: true).Of(change.Body));

        Assert.Null(fault);
        Assert.Equal(expected, JsonNode.Parse(record.Span)!["payload"]!["after"]!["v"]!.ToJsonString());
    }

    [Theory]
    [InlineData(""" "columns": { "price": "DECIMAL(10,2)", "day": "DATE" }, "format": "debezium" """)]
    [InlineData("""
        "columns": { "price": { "type": "DECIMAL(10,2)", "path": "$.payload.after.price" },
                     "day": { "type": "DATE", "path": "$.payload.after.day" } }
        """)]
    public async Task Rows_WithASchema_HaveItsTypes(string fields)
    {
        await using var table = new TableBed();
        await table.PutAsync(fields, "select price, day from events");
        table.Send("""
            {"schema":{"fields":[{"field":"after","fields":[{"name":"io.debezium.time.Date","field":"day"},
            {"name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"},"field":"price"}]}]},
            "payload":{"before":null,"after":{"price":"AeJA","day":20515},"op":"c"}}
            """);

        Assert.Equal(["""[1234.56,"2026-03-03"]"""], await table.FlushAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Pseudonyms_ReplaceBothImages_WithAndWithoutTheEnvelope()
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Debezium + """, "pseudonyms": ["shop"] """, "select shop, sum(qty) from events group by shop");
        table.Send(Change(null, Five, "c"));
        table.Send($$"""{"payload":{{Change(Five, Six, "u")}}}""");
        table.Send($$"""{"payload":{{Change(null, Seven, "u")}}}""");

        var row = Assert.Single(await table.FlushAsync());

        Assert.EndsWith(",6]", row, StringComparison.Ordinal);
        Assert.DoesNotContain("north", row + await table.DeadLettersAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Events_ThatCannotBeApplied_AreDeadLettersWithTheirReasonsAndAllAreCounted()
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Debezium + """, "primaryKey": ["id"] """, "select id, qty, t from events");
        string[] events =
        [
            Change(null, Five, "r"), Change(Five, """{"id":3,"qty":1,"t":31536000000}""", "u"), "", "null",
            Change(null, """{"id":4,"qty":"BNI="}""", "c"), Change(null, """{"qty":1}""", "c"), "[1]", "{",
        ];
        foreach (var one in events) table.Send(one);

        Assert.Equal(["""[3,1,"1971-01-01 00:00:00"]"""], await table.FlushAsync());
        var letters = await table.DeadLettersAsync();
        Assert.All(["decimal.handling.mode", "primary key"], r =>
            Assert.Contains(r, letters, StringComparison.Ordinal));
        var counters = (await table.Host.StateAsync("s")).Counters;
        Assert.Equal((events.Length + 1, 4), (counters.Events, counters.DeadLettered));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Paths + Timed, "select max(qty) from events group by tumble(t, '1 hour')", "does not support retractions")]
    [InlineData(Paths + Timed, "select count(*) from events group by session(t, '1 hour')", "support retractions")]
    [InlineData(Paths + """, "format": "debezium" """, "select 1 from events", "paths start at the row")]
    [InlineData(TableBed.Debezium + """, "state": { "ttl": "1h" } """, "select count(*) from events", "has expired")]
    [InlineData(TableBed.Debezium + """, "properties": { "h": "header" } """, "select h from events", "Set a 'primaryKey'")]
    [InlineData(TableBed.Debezium + """, "join": { "o": { "hub": "events", "columns": { "a": "BIGINT" } } } """, "select 1",
        "does not read the stream")]
    [InlineData(TableBed.Columns + Timed + """, "state": { "ttl": "1h" } """, Hours, "not to windows")]
    [InlineData(TableBed.Columns + """, "primaryKey": ["di"] """, "select 1 from events", "no column 'di'")]
    [InlineData(TableBed.Keyed, "select now() from events", "non-deterministic")]
    public async Task Spec_ThatCouldGiveWrongResults_IsRejected(string fields, string query, string reason)
    {
        await using var table = new TableBed();

        var error = await Assert.ThrowsAsync<SpecException>(() => table.PutAsync(fields, query));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private static string Change(string? before, string? after, string op) =>
        $$"""{"before":{{before ?? "null"}},"after":{{after ?? "null"}},"op":"{{op}}"}""";

    private static void SendChanges(TableBed table)
    {
        table.Send(Change(null, Five, "c"));
        table.Send(Change(Five, Six, "u"));
        table.Send(Change(null, Seven, "c"));
        table.Send(Change(Seven, null, "d"));
    }
}
