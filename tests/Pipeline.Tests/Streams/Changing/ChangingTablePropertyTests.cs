namespace Pipeline.Tests.Streams.Changing;

/// <summary>Whichever partitions lag and whenever hosts restart, the result is that of the batch query over the final table.</summary>
[Trait("Tier", "Full")]
public sealed class ChangingTablePropertyTests
{
    private const string WithKey = TableBed.Debezium + """, "primaryKey": ["id"] """;
    private const string WithTime = TableBed.Debezium + """, "eventTime": "t", "late": { "allowed": "1h" } """;
    private const string Sums = "select shop, count(*) as n, sum(qty) as qty, avg(qty) as mean from events group by shop";
    private const string Extremes = "select shop, min(qty), max(qty), count(distinct qty), median(qty) from events group by shop";
    private const string Top = "select shop, id, qty from events qualify row_number() over (partition by shop order by qty desc, id) <= 2";
    private const string Windows = "select shop, window_start, sum(qty), count(*) from events group by shop, tumble(t, '10 minutes')";
    private const string Countdown = "select id, n from events, "
        + "lateral (with recursive r(n) as (select qty union all select n - 4 from r where n > 4) from r)";
    private const string BatchWindows = "select shop, time_bucket(interval '10 minutes', t), sum(qty), count(*) from events group by all";

    [Theory]
    [InlineData(TableBed.Debezium, Sums, null)]
    [InlineData(TableBed.Debezium,
        "select shop, sum(qty::utinyint), avg(qty::ubigint), count_if(qty > 9), count_if(qty > null) from events group by shop", null)]
    [LongData(TableBed.Debezium, Extremes, null)]
    [LongData(TableBed.Debezium, "select * from events where qty > 5", null)]
    [LongData(TableBed.Debezium, "select n, count(*) from (select shop, count(*) as n from events group by shop) group by n", null)]
    [LongData(TableBed.Debezium, "select (select max(n)) from (select count(*) as n from events group by shop)", null)]
    [LongData(TableBed.Debezium,
        "select unnest({a: shop, b: n}), -n as c from (select shop, count(*) as n from events group by shop) order by c, 1 limit 2", null)]
    [LongData(WithTime, Windows, BatchWindows)]
    [LongData(WithTime, "select (shop, count(*)), window_start from events group by shop, tumble(t, '10 minutes')",
        "select (shop, count(*))::varchar, time_bucket(interval '10 minutes', t) as w from events group by shop, w")]
    [LongData(WithTime, "select window_end, sum(qty) from events group by hop(t, '1 minute', '2 minutes')",
        "select t + to_minutes(i), sum(qty) from events, range(1, 3) r(i) group by all")]
    [InlineData(WithKey, Top, null)]
    [InlineData(WithKey, Countdown, null)]
    [InlineData(TableBed.Debezium, "select (shop, qty > 5) as p, count(*) from events group by p",
        "select (shop, qty > 5)::varchar as p, count(*) from events group by p")]
    [LongData(WithKey, "select id, rank() over (partition by (shop, qty > 5) order by qty) from events", null)]
    [LongData(WithKey, "select a.id, b.id from events a left join events b on (a.shop, a.qty) = (b.shop, b.qty + 1)", null)]
    [LongData(WithKey, "select shop, max((qty, id))[2] from events group by shop", null)]
    [LongData(WithKey, Windows, BatchWindows)]
    [LongData(TableBed.Keyed, "select id, shop, qty from events", null)]
    [LongData(TableBed.Keyed, Sums, null)]
    [LongData(TableBed.Keyed, "select id from events where qty > (select avg(qty) from events)", null)]
    public async Task Result_OfARandomChangelog_IsThatOfTheFinalTable(string fields, string query, string? batch)
    {
        await using var table = new TableBed(2);
        var random = new Random(fields.Length + query.Length);
        await table.PutAsync(fields, query);
        for (var round = 0; round < TestTier.Count(gate: 2, inLongRun: 6); round++)
        {
            for (var i = 0; i < 25; i++) table.Change(random, isDebezium: fields != TableBed.Keyed);
            await table.DeliverAsync(random.Next(2));
            if (round == 3) await table.RestartAsync();
        }

        Assert.Equal(table.Batch(batch ?? query, fields == TableBed.Keyed ? "VARCHAR" : "BIGINT"), await table.FlushAsync());
        Assert.Empty(await table.DeadLettersAsync());
    }

    [Theory]
    [InlineData("select price > 50 as high, count(*) "
        + "from (select symbol, arg_max(price, id) as price from trades group by symbol) group by 1")]
    [LongData("select * from (select symbol, d, n, row_number() over (partition by symbol order by n desc, d) as r "
        + "from (select symbol, id % 5 as d, count(*) as n from trades group by symbol, d)) where r <= 2")]
    [LongData("with t as (select symbol from trades), c as (select symbol as s, count(*) as n from t group by symbol) "
        + "select s, n from c order by n desc, s limit 3")]
    [InlineData("select s, count(*) from (select left(symbol, 1) as s from (select symbol, count(*) from trades group by 1)) group by s")]
    [LongData("select id from trades order by (price, id) desc limit 3")]
    [InlineData("select id from (select id, (symbol, price) as p from trades) where p[2] > 50")]
    [LongData("select count(*) as n, symbol from trades group by symbol order by * desc limit 3")]
    [LongData("select symbol, count(distinct {a: price // 9, b: id % 2}), arg_max(id, {p: price, i: id}) from trades group by symbol")]
    [LongData("select id % 3 as d, symbol, count(*) from trades group by rollup (d, symbol)")]
    [LongData("select id % 3 as d, symbol, count(*) from trades group by rollup (d), symbol")]
    public async Task Query_OverRunningTotals_IsThatOfTheBatch(string query)
    {
        await using var table = new TableBed(3);
        var random = new Random(query.Length);
        await table.PutAsync(Runtime.StreamBed.Columns, query);
        for (var id = 0; id < 200; id++)
        {
            table.Bed.Trade(random.Next(3), id, $"S{random.Next(7)}", random.Next(100), id);
            if (id % 50 == 49) await table.DeliverAsync(random.Next(3));
            if (id == 100) await table.RestartAsync();
        }

        Assert.Equal(table.Bed.Batch(query), await table.FlushAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Totals_WithATimeToLive_AreThoseOfEachKeysLastSession(int partitions)
    {
        await using var table = new TableBed(partitions);
        var random = new Random(partitions);
        await table.PutAsync(
            Runtime.StreamBed.Columns + """, "state": { "ttl": "20s" }, "watermark": { "idle": "1h" } """,
            "select symbol, count(*) as n, count(distinct price) as prices from trades group by symbol");
        for (var id = 0; id < 300; id++)
        {
            table.Bed.Trade(random.Next(partitions), id, $"S{random.Next(12)}", random.Next(3), id);
            if (id % 40 == 39) await table.DeliverAsync(random.Next(partitions));
            if (id == 170) await table.RestartAsync();
        }

        var expected = table.Bed.Batch("""
            with marked as (
                select *, coalesce(time - lag(time) over (partition by symbol order by time) >= interval '20s', true) as starts from trades)
            select symbol, count(*), count(distinct price) from marked m
            where time >= (select max(time) from marked where symbol = m.symbol and starts)
            group by symbol having max(time) + interval '20s' > (select max(time) from trades)
            """);
        Assert.Equal(expected, await table.FlushAsync());
        Assert.InRange(expected.Count, 1, 11);
    }
}
