using Pipeline.Sql;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>Windows in FROM have the rows that Flink and RisingWave define: each event once for each window, counted from 1970.</summary>
public sealed class WindowTableTests
{
    private const string Select = "select symbol, w.window_start, window_end, count(*), sum(id) from";
    private const string Group = "group by window_start, symbol, w.window_end";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("table(tumble(table trades, descriptor(`time`), interval '7' minutes))", 420, 420, 0)]
    [InlineData("tumble(trades, time, interval '1 minute', interval '10' second)", 60, 60, 10)]
    [InlineData("TABLE(HOP(TABLE trades, DESCRIPTOR(time), INTERVAL '7' MINUTES, INTERVAL '14' MINUTES))", 420, 840, 0)]
    [InlineData("hop(trades, Trades.time, interval '1 minute', interval '2 minutes')", 60, 120, 0)]
    [LongData("hop(trades, time, interval '30 seconds', interval '2 minutes')", 30, 120, 0)]
    [LongData("table(cumulate(table trades, descriptor(time), interval '1' minute, interval '7' minute))", 60, 420, 0)]
    public async Task Window_InFrom_HasTheRowsOfItsDefinition(string window, int step, int size, int offset)
    {
        var isCumulating = window.Contains("cumulate", StringComparison.Ordinal);
        using var duck = new DuckDb();
        duck.Run($"""
            CREATE TABLE events AS SELECT range AS id, 's' || range % 2 AS symbol,
                TIMESTAMP '2026-01-31 12:00:00' + to_seconds(range * 30) AS time FROM range(40);
            CREATE TABLE bounds AS SELECT (1769860800 // {size} - 1) * {size} + range * {step} + {offset} AS s FROM range(100);
            CREATE TABLE windows AS SELECT make_timestamp(a.s * 1000000) AS window_start, make_timestamp(b.s * 1000000) AS window_end
            FROM bounds a, bounds b WHERE {(isCumulating ? $"a.s % {size} = 0 AND b.s - a.s BETWEEN 1 AND {size}" : $"b.s - a.s = {size}")};
            CREATE TABLE w AS FROM events JOIN windows ON time >= window_start AND time < window_end
            """);

        foreach (var query in (string[])[$"{Select} @ where id > 2 {Group}", "select id, window_start, window_end from @"])
        {
            using var bed = new StreamBed();
            await using var host = bed.Host();
            var spec = StreamBed.Spec(query.Replace("@", $"{window} as w", StringComparison.Ordinal));
            await host.PutAsync("s", spec);
            for (var id = 0; id < 40; id++) bed.Trade(0, id, $"s{id % 2}", 1, id * 30);

            await host.Runtime.FlushAsync("s", default);

            Assert.Equal(StreamBed.Rows(duck, query.Replace("@", "w", StringComparison.Ordinal)), bed.Sink.Rows());
        }
    }

    [Theory]
    [InlineData("select window_start, count(*)\nfrom tumble(\nt, at, interval '1' minute)\ngroup by window_start, window_end order by 1",
        "select window_start, count(*)\nfrom t\n\ngroup by tumble(at, INTERVAL '60 seconds') order by 1")]
    [InlineData("select window_end from tumble(s.t, t.\"a t\", interval '1' minute) w group by window_end",
        "select window_end from s.t w group by tumble(w.\"a t\", INTERVAL '60 seconds')")]
    [InlineData("select window_end from tumble(t, other.at, interval '1' minute) group by window_end",
        "select window_end from t group by tumble(other.at, INTERVAL '60 seconds')")]
    [InlineData("select k from t group by k, tumble(at, '1 minute', '5 seconds')", null)]
    [InlineData("select 'from tumble(t, at, interval 1 minute)' from tumble(", null)]
    [InlineData("from hop(t, at, interval 1 month, interval 2 month)", null)]
    public void Translate_ChangesOnlyWindowsInFrom(string sql, string? expected) =>
        Assert.Equal(expected ?? sql, WindowTables.Translate(sql));
}
