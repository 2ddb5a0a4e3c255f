using System.Text.Json;

namespace Pipeline.Tests.Streams;

/// <summary>What streams do where their definitions say nothing.</summary>
public sealed class StreamDefaultTests : StreamingApp
{
    [Fact]
    public async Task KeyedStream_StartsWithAllItsRows()
    {
        await SendAsync("""{"id": 1}""", """{"id": 2}""");

        await App.RunAsync("stream", "apply", App.Write("keyed.json", """
            { "hub": "events", "columns": { "id": "BIGINT" }, "primaryKey": ["id"], "query": "select count(*) as n from events",
              "sinks": [{ "dataset": "counted" }] }
            """));
        await SendAsync("""{"id": 3}""");

        await ExpectAsync("3", "from counted");
    }

    [Fact]
    public async Task Deduplicate_WithoutAWindow_NeverForgets()
    {
        await NoticesAsync("""
            create source sales (id int, t timestamp) with (hub = 'events', event_time = 't', deduplicate.by = 'id');
            create materialized view counted as select count(*) as n from sales
            """);
        string[] sales = ["""{"id": 1, "t": "2020-01-05"}""", """{"id": 2, "t": "2021-01-05"}""", """{"id": 3, "t": "2022-01-05"}"""];

        await SendAsync(sales);
        await SendAsync([.. sales, """{"id": 1, "t": "2023-01-05"}""", """{"id": 4, "t": "2023-01-05"}"""]);

        await NoticesAsync("flush");
        await ExpectAsync("4", "from counted");
    }

    [Fact]
    public async Task View_AboveOneThatLacksAnEvent_IsNotFresh_UntilThatIsDiscarded()
    {
        await NoticesAsync("""
            create source sales (amount int) with (hub = 'events');
            create materialized view amounts as from sales;
            create materialized view totals as select sum(amount) as total from amounts
            """);
        await SendAsync("""{"amount": 10}""", """{"amount": "ten"}""");

        await RejectsAsync("'amounts': 1 event could not be read", "refresh materialized view totals");
        Assert.Equal("Stale Stale", await StatesAsync());

        await App.RunAsync("stream", "dead-letters", "amounts", "--discard");
        await Poll.UntilAsync(StatesAsync, states => states == "Fresh Fresh");

        async Task<string> StatesAsync() => string.Join(' ', JsonElement.Parse(await App.RunAsync("lineage", "-o", "json"))
            .GetProperty("nodes").EnumerateArray().Where(node => $"{node.GetProperty("id")}" is "datasets/amounts" or "datasets/totals")
            .Select(node => node.GetProperty("state")));
    }

    [Fact]
    public async Task Alert_OnTotals_HasNoWindow()
    {
        await NoticesAsync("""
            create source sales (amount int) with (hub = 'events');
            create materialized view totals as select sum(amount) as total from sales;
            create sink warn from totals with (alert.name = 'large', alert.when = 'total > 5')
            """);
        await SendAsync("""{"amount": 10}""");
        await NoticesAsync("flush");

        var alerts = JsonElement.Parse(await App.RunAsync("stream", "alerts", "totals", "-o", "json")).GetProperty("alerts");

        var alert = Assert.Single(alerts.EnumerateArray());
        Assert.False(alert.TryGetProperty("windowEnd", out var end) && end.ValueKind != JsonValueKind.Null, alert.ToString());
    }
}
