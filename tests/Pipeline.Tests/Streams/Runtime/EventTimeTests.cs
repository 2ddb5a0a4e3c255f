using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>When events happened, as their senders write it, and windows that a calendar cuts.</summary>
[Trait("Tier", "Full")]
public sealed class EventTimeTests : IDisposable
{
    private readonly StreamBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("'1 month'", "2026-01-31T23:59:59Z 2026-02-01T00:00:00Z 2026-02-28T23:59:59Z 2026-03-01T00:00:00Z", "2026-01-01 00:00:00=1 2026-02-01 00:00:00=2 2026-03-01 00:00:00=1")]
    [InlineData("'1 month', 'Europe/Berlin'", "2026-03-31T21:59:59Z 2026-03-31T22:00:00Z", "2026-02-28 23:00:00=1 2026-03-31 22:00:00=1")]
    [InlineData("'1 day', 'Europe/Berlin'", "2026-03-28T23:00:00Z 2026-03-29T21:59:59Z 2026-03-29T22:00:00Z", "2026-03-28 23:00:00=2 2026-03-29 22:00:00=1")] // 23 hours
    [InlineData("'1 week'", "2026-04-12T23:59:59Z 2026-04-13T00:00:00Z 2026-04-19T23:59:59Z", "2026-04-06 00:00:00=1 2026-04-13 00:00:00=2")] // from Monday on
    [InlineData("'1 week', 'America/New_York'", "2026-04-13T03:59:59Z 2026-04-13T04:00:00Z", "2026-04-06 04:00:00=1 2026-04-13 04:00:00=1")]
    public async Task Windows_OfACalendar_StartAsPeopleCount(string length, string times, string expected)
    {
        await using var host = _bed.Host();
        await host.PutAsync("sums", Spec($"select window_start, count(*) as n from trades group by tumble(time, {length})", "\"time\"", "\"time\": \"TIMESTAMP\""));
        foreach (var time in times.Split(' '))
            _bed.Hubs.Append("trades", 0, $$"""{"time":"{{time}}"}""");

        await host.Runtime.FlushAsync("sums", default);

        Assert.Equal(expected, string.Join(' ', _bed.Sink.Rows().Select(row => row[2..^1].Replace("\",", "=", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("\"strptime(day || ' ' || clock, '%d.%m.%Y %H:%M')\"")]
    [InlineData("""{ "column": "day || ' ' || clock", "format": "%d.%m.%Y %H:%M" }""")]
    public async Task EventTime_AsAnExpression_MakesWindowsAndTheWatermark(string eventTime)
    {
        await using var host = _bed.Host();
        await host.PutAsync("sums", Spec("select window_start, count(*) as n, max(event_time) as latest from trades group by tumble(event_time, '1 hour')", eventTime, "\"day\": \"VARCHAR\", \"clock\": \"VARCHAR\""));
        _bed.Hubs.Append("trades", 0, """{"day":"31.01.2026","clock":"09:10"}""");
        _bed.Hubs.Append("trades", 0, """[{"day":"31.01.2026","clock":"09:20"},{"day":"31.01.2026","clock":"11:00"},{"day":"31.01.2026","clock":"noon"}]""");
        _bed.Hubs.Append("trades", 0, """{"day":"31.01.2026","clock":"09:30"}""");

        await host.Runtime.FlushAsync("sums", default);

        Assert.Equal(["""["2026-01-31 09:00:00",2,"2026-01-31 09:20:00"]""", """["2026-01-31 11:00:00",1,"2026-01-31 11:00:00"]"""], _bed.Sink.Rows());
        var counters = (await host.StateAsync("sums")).Counters;
        Assert.Equal((1, 1), (counters.Late, counters.DeadLettered));
    }

    [Theory]
    [InlineData("now()", "is non-deterministic")]
    [InlineData("length(day)", "is BIGINT, but the event time must be a TIMESTAMP")]
    [InlineData("strptime(dya, '%d')", "dya")]
    public async Task EventTime_AnExpressionThatIsNone_SaysWhy(string expression, string reason)
    {
        await using var host = _bed.Host();
        var fault = Assert.Single((await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("sums", Spec("select day from trades", $"\"{expression}\"", "\"day\": \"VARCHAR\"")))).Faults);
        Assert.Equal("/eventTime", fault.Pointer);
        Assert.Contains(reason, fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task State_TimesAsNumbers_ShowsTheirUnit()
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", Spec("select time from trades", "\"time\"", "\"time\": \"TIMESTAMP\""));
        _bed.Hubs.Append("trades", 0, """{"time":1769860800}""");

        await host.DeliverAsync(0, 0, 1);

        Assert.Equal(["""["2026-01-31 12:00:00"]"""], _bed.Sink.Rows());
        Assert.Equal(EpochUnit.Seconds, Assert.Single((await host.StateAsync("ids")).Partitions).TimeUnit);
    }

    [Fact]
    public async Task UnixTime_InAnotherUnitThanItsColumn_IsADeadLetterAlsoAfterARestart()
    {
        await using var host = _bed.Host();
        await host.PutAsync("ids", Spec("select year(born) from trades", "\"time\"", "\"born\": \"TIMESTAMP\", \"time\": \"TIMESTAMP\""));
        // The first event cannot be read, so its seconds fix no unit.
        _bed.Hubs.Append("trades", 0, """{"born":1769860800,"time":"noon"}""");
        foreach (var born in (long[])[0, 631_152_000_000, 47_174_400_000, 1_769_860_800, -31_536_000_000])
            _bed.Hubs.Append("trades", 0, $$"""{"born":{{born}},"time":1769860800}""");
        await host.DeliverAsync(0, 0, 4);
        await using var other = _bed.Host();

        await other.DeliverAsync(0, 4, 2);
        await other.TickAsync();

        Assert.Equal(["[1969]", "[1970]", "[1971]", "[1990]"], _bed.Sink.Rows().Order());
        Assert.Equal(2, (await other.StateAsync("ids")).Counters.DeadLettered);
    }

    private static string Spec(string query, string eventTime, string columns) => $$"""
        { "hub": "trades", "from": "earliest", "partitionKey": [], "watermark": { "maxAhead": "365d" }, "columns": { {{columns}} }, "eventTime": {{eventTime}},
          "query": {{System.Text.Json.JsonSerializer.Serialize(query)}}, "sinks": [ { "record": "all" } ] }
        """;
}
