using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Engine;

/// <summary>Queries over the rows of windows give what DuckDB gives over all events, however these are cut, shuffled, corrected and restored.</summary>
[Trait("Tier", "Full")]
public sealed class NestedWindowTests : IDisposable
{
    private const string Bars = "select symbol, window_start, count(*) as n, sum(size) as total from trades group by symbol, tumble(time, '2 seconds')";
    private const string PlainBars = "select symbol, time_bucket(interval 2 seconds, time) as t, count(*) as n, sum(size) as total from trades group by all";
    private const string Tens = "time_bucket(interval 10 seconds, t)";
    private const string Steps = "(select make_timestamp(range * 2000000) as e from range(-20, 200))";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData($"select symbol, window_start, max(n) as most, median(total) from ({Bars}) group by symbol, tumble(window_start, '10 seconds')",
        $"select symbol, {Tens}, max(n), median(total) from ({PlainBars}) group by all")]
    [LongData($"with bars(s, t, n, total) as ({Bars} having n > 1) select window_end, count(distinct s), min(t) from bars where total > 5 group by tumble(bars.t, '10 seconds')",
        $"select {Tens} + interval 10 seconds, count(distinct symbol), min(t) from ({PlainBars}) where n > 1 and total > 5 group by all")]
    [LongData($"select window_end, max(n), count(*) from ({Bars}) group by hop(window_start, '2 seconds', '6 seconds')",
        $"select e, max(n), count(*) from ({PlainBars}), {Steps} where t < e and t >= e - interval 6 seconds group by all")]
    [LongData($"select window_end, max(n) from ({Bars}) group by cumulate(window_start, '2 seconds', '10 seconds')",
        $"select e, max(n) from ({PlainBars}), {Steps} where t < e and e <= {Tens} + interval 10 seconds group by all")]
    [LongData($"select window_start, window_end, max(n) from ({Bars}) group by grouping sets (tumble(window_start, '4 seconds'), tumble(window_start, '10 seconds'))",
        $"select time_bucket(i, t), time_bucket(i, t) + i, max(n) from ({PlainBars}), (values (interval 4 seconds), (interval 10 seconds)) v(i) group by all")]
    [LongData($"select window_start, min(most) from (select window_start, max(n) as most from ({Bars}) group by tumble(window_start, '10 seconds')) group by tumble(window_start, '30 seconds')",
        $"select time_bucket(interval 30 seconds, t), min(most) from (select {Tens} as t, max(n) as most from ({PlainBars}) group by all) group by all")]
    [InlineData($"select symbol, window_start, count(*) as wins from ({Bars} order by total desc, symbol limit 1) group by symbol, tumble(window_start, '10 seconds') order by wins desc, symbol limit 2",
        $"select symbol, {Tens} as w, count(*) as wins from (from ({PlainBars}) qualify row_number() over (partition by t order by total desc, symbol) = 1) group by 1, 2 "
        + "qualify row_number() over (partition by w order by wins desc, symbol) <= 2")]
    [LongData($"select * from (select *, rank() over (partition by window_start order by total desc) as place from ({Bars})) where place <= 2",
        $"select *, rank() over (partition by t order by total desc) as place from ({PlainBars}) qualify place <= 2")]
    [LongData("select e, max(n) from (select symbol, window_end as e, count(*) as n from trades group by symbol, hop(time, '2 seconds', '6 seconds')) group by all",
        $"select e, max(n) from (select symbol, e, count(*) as n from trades, {Steps} where time < e and time >= e - interval 6 seconds group by all) group by all")]
    [LongData($"select sector, window_start, max(total * lot) from ({Bars}) b join symbols using (symbol) group by sector, tumble(window_start, '10 seconds')",
        $"select sector, {Tens}, max(total * lot) from ({PlainBars}) join symbols using (symbol) group by all")]
    [LongData($"select symbol, total / n as mean from ({Bars}) where n > 1", $"select symbol, total / n from ({PlainBars}) where n > 1")]
    public async Task Query_OverWindows_IsThatOfDuckDb(string sql, string plain)
    {
        var random = new Random(3);
        var events = StreamEvent.Make(random, 250, 1, 250_000, 3);
        var symbols = Path.Combine(_folder.Path, "symbols.parquet");
        using var duck = new DuckDb();
        duck.Run($"CREATE TABLE symbols AS {WindowPropertyTests.Symbols}; COPY symbols TO '{symbols}'");
        duck.Run($"CREATE TABLE trades({StreamEvent.Table}); INSERT INTO trades VALUES {string.Join(", ", events.Select(e => e.Row(0, 0)))}");
        using var rows = new TaskRows(_folder.Path);
        var query = await CompileAsync(sql);
        var run = new StreamRun(query, new StreamRunOptions(Delay: 0, Allowed: 20_000_000, Shuffle: 2, Crashes: true) { Symbols = [symbols] }, random, _folder.Path, rows);

        await run.RunAsync(events);

        var expected = StreamBed.Rows(duck, plain);
        Assert.Equal(events.Count, run.Accepted.Count);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, run.Windows.Values.SelectMany(w => w).Order(StringComparer.Ordinal));
        var stored = await new QueryPlanner().PlanAsync(sql, [new("trades", [.. StreamEvent.Source.Columns.Select(c => c.ToColumn())]), WindowPropertyTests.SymbolsTable], "trades", default);
        Assert.Equal(stored.Result, query.Result);
        duck.Run("ALTER TABLE trades DROP window_start; ALTER TABLE trades DROP window_end");
        Assert.Equal(expected, StreamBed.Rows(duck, stored.Sql));
    }

    [Theory]
    [InlineData("tumble(time, '15 minutes')", "tumble(window_start, '1 day', 'Asia/Kathmandu')", true)]
    [InlineData("tumble(time, '1 hour')", "tumble(window_start, '1 day', 'Asia/Kathmandu')", false)]
    [InlineData("tumble(time, '1 day', 'Europe/Berlin')", "tumble(window_start, '1 month', 'Europe/Berlin')", true)]
    [InlineData("tumble(time, '1 day', 'Europe/Berlin')", "tumble(window_start, '1 month')", false)]
    [InlineData("tumble(time, '1 day')", "tumble(window_start, '1 week')", true)]
    [InlineData("tumble(time, '7 minutes')", "tumble(window_start, '1 hour')", false)]
    [InlineData("tumble(time, '10 minutes')", "tumble(window_start, '1 hour', '5 minutes')", false)]
    [InlineData("tumble(time, '10 minutes')", "hop(window_start, '5 minutes', '1 hour')", false)]
    [InlineData("hop(time, '1 minute', '10 minutes')", "tumble(window_start, '1 hour')", false)]
    [InlineData("tumble(time, '1 minute')", "session(window_start, '1 hour')", false)]
    public async Task Windows_OfWindows_MustHoldThemWhole(string inner, string outer, bool fits)
    {
        var fault = await Record.ExceptionAsync(() => CompileAsync($"select max(n) from (select window_start, count(*) as n from trades group by {inner}) group by {outer}"));

        Assert.Equal(fits ? null : "Nested windows must contain whole", fault?.Message[..33]);
    }

    [Theory]
    [InlineData("select max(n) from (select window_end as t, count(*) as n from trades group by tumble(time, '1s')) group by tumble(t, '5s')", "Select window_start in the subquery")]
    [InlineData($"select window_start, max(n) * random() from ({Bars}) group by 1", "random() is non-deterministic")]
    [InlineData($"select window_start, max(m) from ({Bars}) group by 1", "line 1, column 26")]
    public async Task Query_ThatNeedsWindowsOfDifferentTimes_SaysWhatToWrite(string sql, string advice) =>
        Assert.Contains(advice, (await Assert.ThrowsAsync<SqlException>(() => CompileAsync(sql))).Message, StringComparison.Ordinal);

    private static Task<StreamQuery> CompileAsync(string sql) => StreamQuery.CompileAsync(sql, StreamEvent.Source, [WindowPropertyTests.SymbolsTable], default);
}
