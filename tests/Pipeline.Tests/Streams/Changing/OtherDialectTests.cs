using Pipeline.Sql;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>Flink's and Stream Analytics' syntax gets a message with ours, and what the message suggests works.</summary>
public sealed class OtherDialectTests
{
    private const string Grouped = "select k, window_start, window_end, count(*) from events group by k, @";

    private static readonly StreamSource s_events = new(
        "hub",
        [new("k", EventColumnType.Varchar), new("kind", EventColumnType.Varchar), new("v", EventColumnType.BigInt),
            new("t", EventColumnType.Timestamp)],
        "t");

    [Theory]
    [InlineData("SELECT k FROM TABLE(HOP(DATA => TABLE events, TIMECOL => DESCRIPTOR(t), "
        + "SIZE => INTERVAL '10' MINUTES, SLIDE => INTERVAL '5' MINUTES))",
        "hop(t, INTERVAL '5' MINUTES, INTERVAL '10' MINUTES)", Grouped)]
    [InlineData("select k from table(session(table events partition by k, descriptor(t), interval '5' minutes))",
        "session(t, interval '5' minutes)", Grouped)]
    [InlineData("select tumble_start(t, interval '1' minute) from events group by tumble(t, interval '1' minute)", "window_start",
        "select @ from events group by tumble(t, interval '1' minute)")]
    [InlineData("select System.Timestamp() from events group by TumblingWindow(second, 10)", "window_end",
        "select @ from events group by tumble(t, '1s')")]
    [InlineData("select count(*) from events timestamp by t group by TumblingWindow(ss, 10)", "tumble(t, '10 seconds')", Grouped)]
    [InlineData("select count(*) from events group by HoppingWindow(minute, 10, 5)", "hop(t, '5 minutes', '10 minutes')", Grouped)]
    [InlineData("select count(*) from events group by Hopping(Duration(hour, 1), Hop(minute, 5))", "hop(t, '5 minutes', '1 hour')",
        Grouped)]
    [InlineData("select count(*) from events group by SlidingWindow(minute, 2)", "sliding(t, '2 minutes')", Grouped)]
    [InlineData("select count(*) from events group by SessionWindow(minute, 2, 60)", "session(t, '2 minutes')", Grouped)]
    [InlineData("select k into output from events timestamp by t", "\"eventTime\": \"t\"", "select k from events")]
    [InlineData("select k, EventEnqueuedUtcTime from events", "enqueued_time", "select @ from events")]
    [InlineData("select date_format(t, 'YYYY-ww') from events", "strftime(t, '%Y-%m-%d')", "select @ from events")]
    [InlineData("select lag(v) over (partition by k limit duration(hour, 1)) from events", "lag(v) OVER (PARTITION BY k ORDER BY t)",
        "select @ from events")]
    [InlineData("select a.k from events a join events b on a.k = b.k and datediff(minute, a, b) between 0 and 5",
        "b.t BETWEEN a.t AND a.t + INTERVAL '5 minutes'", "select a.k from events a join events b on a.k = b.k and @")]
    [InlineData("select e.k from events e join rates for system_time as of e.t as r on r.k = e.k",
        "FROM events e ASOF LEFT JOIN rates r ON r.k = e.k AND e.t >= r.t", "select e.k, r.v @")]
    public async Task Query_InAnotherDialect_IsAnsweredWithAFormThatCompiles(string query, string suggested, string usage)
    {
        var error = await Assert.ThrowsAsync<SqlException>(() => StreamQuery.CompileAsync(query, s_events, [], default));

        Assert.Contains(suggested, error.Message, StringComparison.Ordinal);
        StreamSource[] sources = suggested.Contains("rates", StringComparison.Ordinal)
            ? [s_events, s_events with { Name = "rates" }]
            : [s_events];
        await StreamQuery.CompileAsync(usage.Replace("@", suggested, StringComparison.Ordinal), sources, [], default);
    }

    [Fact]
    public async Task Error_InAQueryThatOnlyQuotesAnotherDialect_IsItsOwn()
    {
        var error = await Assert.ThrowsAsync<SqlException>(
            () => StreamQuery.CompileAsync("select nothing, 'timestamp by t' from events -- tumble_start(t)", s_events, [], default));

        Assert.Contains("nothing", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task MatchRecognize_IsAnsweredWithAQueryThatFindsThePattern()
    {
        const string Fields = """ "columns": { "k": "VARCHAR", "kind": "VARCHAR", "t": "TIMESTAMP" }, "eventTime": "t" """;
        await using var table = new TableBed();
        var error = await Assert.ThrowsAsync<SpecException>(() => table.PutAsync(
            Fields, "select * from events match_recognize (partition by k order by t pattern (f{3} s) define f as kind = 'fail')"));

        var message = error.Faults[0].ToString();
        await table.PutAsync(Fields,
            message[message.IndexOf("SELECT", StringComparison.Ordinal)..message.IndexOf(". (line", StringComparison.Ordinal)]);
        foreach (var (second, kind) in "ffofffoo".Index())
            table.Send($$"""{"k":"a","kind":"{{(kind == 'f' ? "fail" : "ok")}}","t":"2026-01-31T10:00:0{{second}}"}""");

        Assert.Equal(["""["a","2026-01-31 10:00:06"]"""], await table.FlushAsync());
    }
}
