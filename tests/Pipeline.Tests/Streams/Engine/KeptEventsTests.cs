using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Engine;

/// <summary>A query over the events before gives what DuckDB gives over all of them, also once most are forgotten.</summary>
public sealed class KeptEventsTests : IDisposable
{
    private const string Over = "over (partition by symbol order by time)";
    private const int Many = 20_500;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData($"select size, lag(size, 2) {Over} from trades where size % 7 = 0")]
    [LongData("select size, size % 7 as rest, lag(size) over (partition by rest order by time) from trades where rest < 2")]
    [LongData("select size, lag(size) over (partition by sector order by time) from trades join symbols using (symbol) where size % 11 = 0")]
    [InlineData($"select size, first_value(size) {Over}, last_value(size) {Over}, nth_value(size, 3) {Over} from trades")]
    [LongData($"select size, first_value(price ignore nulls) {Over}, last_value(price ignore nulls) {Over}, lag(price, 2 ignore nulls) {Over} from trades")]
    [LongData($"select size, row_number() {Over} as n from trades qualify n <= 2")]
    [InlineData($"select symbol, size from (select *, row_number() {Over} as n from trades) t where t.n = 1")]
    [LongData($"with steps as (select symbol, size, size - lag(size) {Over} as step from trades) select sector, size from steps join symbols using (symbol) where step > 3")]
    [LongData("select a.size, b.price from trades a asof join trades b on a.symbol = b.symbol and a.time > b.time and b.price > 0 and a.size % 2 = 0")]
    [InlineData("select size from (select a.size, b.size as next from trades a left join trades b on a.symbol = b.symbol and b.time > a.time and b.time < a.time + interval 3 seconds) where next is null")]
    [InlineData($"select symbol collate nocase as s, price * 1e3, lag(size) {Over} from trades where s <> 's1'")]
    [LongData("select size, lag(size) over (partition by if(size % 2, symbol, lower(symbol)) collate nocase order by time) from trades")]
    [LongData($"select my_size, p from (select columns('^(size|price)$') + 1 as \"my_\\1\", lag(size) {Over} as p from trades)")]
    [LongData($"select s.* exclude (a) replace (7 as c), p from (select {{a: 1, b: size, c: 2}} as s, lag(size) {Over} as p from trades)")]
    [LongData($"select size, lag(size) {Over} from trades join unnest((select list(symbol) from symbols)) r(u) on u = symbol")]
    [LongData($"select 1 as v, size % 7 as v, lag(size) {Over} from trades where v > 3")]
    [InlineData("select a.size, b.price from trades a asof left join trades b on a.size % 3 = b.size % 4 and a.time > b.time")]
    [LongData("select a.size, b.price from trades a asof join (select lower(symbol) as s, price, time from trades) b "
        + "on lower(a.symbol) = b.s and a.time > b.time")]
    [LongData("select columns('^size') from trades a asof join trades b on a.symbol = b.symbol and a.time > b.time")]
    [LongData($"select u, lag(size) {Over} from trades t, unnest((select list(symbol) from symbols where symbol = t.symbol)) r(u)")]
    [LongData($"select size as v, -size as v, v + 1, lag(size) {Over} from trades")]
    [InlineData($"select size, (size // 9, symbol) <> lag((size // 9, symbol)) {Over} as changed from trades")]
    [LongData($"select p[1][2].a[2], coalesce(n, 'x') from (select null as n, lag([(size, {{a: (1, symbol)}})]) {Over} as p from trades)")]
    [LongData($"select size + 1 as size, alias.size * 2, lag(size) {Over} from trades")]
    [Trait("Tier", "Full")]
    public async Task Query_AfterOldEventsAreForgotten_IsThatOfDuckDb(string sql)
    {
        var symbols = Path.Combine(_folder.Path, "symbols.parquet");
        using var duck = new DuckDb();
        duck.Run($"CREATE TABLE symbols AS {WindowPropertyTests.Symbols}; COPY symbols TO '{symbols}'");
        duck.Run($"CREATE TABLE trades AS SELECT 'S' || (i * i + i // 5) % 4 AS symbol, CASE WHEN i % 53 = 52 THEN i::DOUBLE END AS price, i AS size, make_timestamp(i * 1000000) AS time FROM range({Many + 300}) t(i)");
        var query = await StreamQuery.CompileAsync(sql, StreamEvent.Source, [WindowPropertyTests.SymbolsTable], default);
        using var task = await StreamTask.OpenAsync(query, new StreamTaskOptions { Folder = _folder.Path }, default);
        await task.SetReferenceAsync("symbols", [new ParquetFile(symbols)], default);
        using var rows = new TaskRows(_folder.Path);

        foreach (var part in Enumerable.Range(0, Many + 300).Chunk(Many))
        {
            var batch = new EventBatch(StreamEvent.Source.Columns);
            foreach (long i in part) new StreamEvent(0, i, $"S{((i * i) + (i / 5)) % 4}", i % 53 == 52 ? i : null, i, i * 1_000_000).AddTo(batch);
            await task.ApplyAsync(batch, default);
            task.Advance(part[^1] * 1_000_000L, default);
            await task.WriteDeltaAsync(Path.Combine(_folder.Path, "kept.parquet"), default);
        }

        task.Finish(default);

        Assert.InRange(task.Measure(long.MaxValue).Keys, 300, 350);
        Assert.Equal(StreamBed.Rows(duck, sql), (await rows.TakeAsync(task)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Restore_OfTheStateOfAnotherPlan_IsRejected()
    {
        var options = new StreamTaskOptions { Folder = _folder.Path };
        var totals = await StreamQuery.CompileAsync("select count(*) from trades", StreamEvent.Source, [], default);
        var previous = await StreamQuery.CompileAsync($"select lag(size) {Over} from trades", StreamEvent.Source, [], default);
        using var writer = await StreamTask.OpenAsync(totals, options, default);
        using var reader = await StreamTask.OpenAsync(previous, options, default);
        var batch = new EventBatch(StreamEvent.Source.Columns);
        new StreamEvent(0, 0, "S", 1, 1, 0).AddTo(batch);
        await writer.ApplyAsync(batch, default);
        await writer.WriteSnapshotAsync(_folder["state.parquet"], default);

        await Assert.ThrowsAsync<StateLayoutException>(() => reader.RestoreAsync([_folder["state.parquet"]], writer.Position, default));
    }

    [Theory]
    [InlineData($"select row_number() {Over} from trades", "QUALIFY row_number() OVER (…) = 1")]
    [InlineData($"select size from trades qualify row_number() {Over} > 1", "QUALIFY row_number() OVER (…) = 1")]
    [InlineData("select count(distinct (symbol, size)) from trades", "Name the fields of a tuple")]
    [InlineData("select arg_max(price, (time, size)) from trades group by symbol", "Name the fields of a tuple")]
    [InlineData("select count(*) from trades group by (symbol, size) is null, [(symbol, size)]", "Name the fields of a tuple")]
    [InlineData("select rank() over (order by time rows 3 preceding) from trades", "needs a bounded look-back")]
    [InlineData("select first_value(size order by price) over (order by time) from trades", "needs a bounded look-back")]
    [InlineData("select a.size from trades a asof join trades b on a.time > b.time and a.size <> b.size", "move those on both sides to WHERE")]
    [InlineData($"select count(*) from (select time, lag(size) {Over} from trades) group by tumble(time, '1s')", "send the rows to a hub")]
    public async Task Query_ThatNeedsAllEvents_SaysWhatToWrite(string sql, string advice) =>
        Assert.Contains(advice, (await Assert.ThrowsAsync<SqlException>(() => StreamQuery.CompileAsync(sql, StreamEvent.Source, [], default))).Message, StringComparison.Ordinal);
}
