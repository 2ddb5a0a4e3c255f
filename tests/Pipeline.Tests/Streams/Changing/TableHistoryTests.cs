using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>What happens to a table over the months: TRUNCATE, TOAST, new hubs, and joins with its versions.</summary>
public sealed class TableHistoryTests : IAsyncLifetime
{
    private const string WithKey = TableBed.Debezium + """, "primaryKey": ["id"] """;
    private const string Copy = """{ "dataset": "copy", "key": ["id"] }""";

    private readonly TableBed _table = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _table.DisposeAsync();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(WithKey, "select id, qty from events")]
    [InlineData(TableBed.Debezium, "select id, sum(qty) as qty from events group by id")]
    public async Task Truncate_DeletesTheRowsBeforeIt_AlsoInAReplay(string fields, string query)
    {
        await _table.PutAsync(fields, query, Copy);
        Insert(1, 5);
        Insert(2, 6);
        Assert.Equal(["1 5", "2 6"], await CopyAsync());

        _table.Send("""{"op":"t"}""");
        Insert(2, 7);
        Assert.Equal(["2 7"], await CopyAsync());
        await _table.Host.RewindAsync("s", "\"earliest\"");

        Assert.Equal(["2 7"], await CopyAsync());
        Assert.Empty(await _table.DeadLettersAsync());
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("\"__debezium_unavailable_value\"")]
    [InlineData("\"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==\"")]
    [InlineData("[\"__debezium_unavailable_value\"]")]
    public async Task Placeholder_OfAnUnchangedValue_KeepsTheStoredOne(string placeholder)
    {
        await _table.PutAsync(WithKey, "select id, shop, qty from events");
        _table.Send("""{"op":"c","after":{"id":1,"shop":"long","qty":1}}""");
        await _table.DeliverAsync();
        await _table.RestartAsync();
        _table.Send($$$"""{"op":"u","after":{"id":1,"shop":{{{placeholder}}},"qty":2}}""");

        Assert.Equal(["""[1,"long",2]"""], await _table.FlushAsync());
        Assert.Empty((await _table.Host.StateAsync("s")).Alarms);

        _table.Send($$$"""{"op":"u","after":{"id":2,"shop":{{{placeholder}}},"qty":3}}""");
        Assert.Equal(["""[1,"long",2]""", "[2,null,3]"], await _table.FlushAsync());
        Assert.Equal(StreamAlarm.ValuesMissing, Assert.Single((await _table.Host.StateAsync("s")).Alarms).Kind);
    }

    [Theory]
    [InlineData("""{"id":1,"qty":5}""", """{"id":1,"qty":"many"}""")]
    [InlineData("""{"id":1,"qty":"many"}""", """{"id":1,"qty":6}""")]
    public async Task Update_WithAnUnreadableHalf_IsNotApplied(string before, string after)
    {
        await _table.PutAsync(TableBed.Debezium, "select count(*), sum(qty) from events");
        Insert(1, 5);
        _table.Send($$"""{"op":"u","before":{{before}},"after":{{after}}}""");

        Assert.Equal(["[1,5]"], await _table.FlushAsync());
        Assert.Contains("many", await _table.DeadLettersAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "1e20")]
    [LongData("", "\"Infinity\"")]
    [LongData(""", "primaryKey": ["id"] """, "1e300")]
    public async Task Sum_AfterALargeValueIsRetracted_IsThatOfTheOthers(string more, string large)
    {
        await _table.PutAsync(
            $$""" "columns": { "id": "BIGINT", "x": "DOUBLE" }, "format": "debezium" {{more}}""", "select sum(x) from events");
        _table.Send($$$"""{"op":"c","after":{"id":1,"x":{{{large}}}}}""");
        _table.Send("""{"op":"c","after":{"id":2,"x":0.25}}""");
        await _table.DeliverAsync();
        _table.Send($$$"""{"op":"d","before":{"id":1,"x":{{{large}}}}}""");

        Assert.Equal(["[0.25]"], await _table.FlushAsync());
    }

    [Fact]
    public async Task Decimals_OfUpTo38Digits_AreExactOrDeadLetters()
    {
        await _table.PutAsync(""" "columns": { "x": "DECIMAL(38,2)" } """, "select x::varchar from events");
        _table.Send("""{"x":123456789012345678901234567890123456.78}""");
        _table.Send("""{"x":1.005}""");

        Assert.Equal(["""["123456789012345678901234567890123456.78"]"""], await _table.FlushAsync());
        Assert.Contains("1.005", await _table.DeadLettersAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Hub_RecreatedWithMoreEvents_IsAnAlarm_AndARewindKeepsTheOldRows()
    {
        await _table.PutAsync(WithKey, "select id, qty from events", Copy);
        Insert(1, 5);
        Insert(2, 5);
        await CopyAsync();
        await _table.RestartAsync();
        _table.Bed.Time.Advance(TimeSpan.FromMinutes(1));
        _table.Bed.Hubs.Remake("trades");
        foreach (var id in (int[])[2, 3, 4]) Insert(id, 6);

        await _table.Host.TickAsync();
        Assert.Equal(StreamAlarm.OtherHub, Assert.Single((await _table.Host.StateAsync("s")).Alarms).Kind);
        for (var rewind = 0; rewind < 2; rewind++)
        {
            await _table.Host.RewindAsync("s", "\"earliest\"");
            Assert.Equal(["1 5", "2 6", "3 6", "4 6"], await CopyAsync());
        }

        Assert.Empty((await _table.Host.StateAsync("s")).Alarms);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Rewind_ThatWouldEraseRowsWithoutAKey_IsRefused()
    {
        await _table.PutAsync(TableBed.Debezium, "select id, sum(qty) as qty from events group by id", Copy);
        Insert(1, 5);
        await CopyAsync();
        var toLater = await Assert.ThrowsAsync<SpecException>(() => _table.Host.RewindAsync("s", "\"now\""));
        _table.Bed.Time.Advance(TimeSpan.FromMinutes(1));
        _table.Bed.Hubs.Remake("trades");
        Insert(2, 6);
        await _table.Host.RewindAsync("s", "\"earliest\"");
        var afterMove = await Assert.ThrowsAsync<SpecException>(() => _table.Host.RewindAsync("s", "\"earliest\""));

        Assert.Contains("no 'primaryKey'", toLater.Message, StringComparison.Ordinal);
        Assert.Contains("which are gone", afterMove.Message, StringComparison.Ordinal);
        Assert.Equal(["1 5", "2 6"], await CopyAsync());
    }

    [Fact]
    public async Task Sink_WhoseKeyRepeats_HasAnAlarm_AndItsKeyCannotChange()
    {
        await _table.PutAsync(WithKey, "select id, qty from events", """{ "dataset": "copy", "key": ["qty"] }""");
        Insert(1, 5);
        Insert(2, 5);
        Assert.Equal(["2 5"], await CopyAsync());
        Assert.Equal(StreamAlarm.DuplicateKey, Assert.Single((await _table.Host.StateAsync("s")).Alarms).Kind);

        var fault = await Assert.ThrowsAsync<SpecException>(() => _table.PutAsync(WithKey, "select id, qty from events", Copy));
        Assert.Contains("another key would leave some behind", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("asof join", "[1,10] [2,20] [4,30]")]
    [InlineData("asof left join", "[0,null] [1,10] [2,20] [3,null] [4,30]")]
    public async Task TemporalJoin_GivesEachEventTheRowOfItsTime(string join, string expected)
    {
        await _table.PutAsync("""
            "columns": { "id": "BIGINT", "shop": "VARCHAR", "t": "TIMESTAMP" }, "eventTime": "t", "watermark": { "idle": "1h" },
            "join": { "rates": { "hub": "events", "format": "debezium", "primaryKey": ["shop"], "eventTime": "t",
                                 "columns": { "shop": "VARCHAR", "rate": "BIGINT", "t": "TIMESTAMP" } } }
            """, $"select e.id, r.rate from trades e {join} rates r on e.shop = r.shop and e.t >= r.t");
        for (var id = 0; id < 5; id++) _table.Send($$"""{"id":{{id}},"shop":"a","t":"2026-01-31 10:{{id}}5:00"}""");
        await _table.DeliverAsync();
        await _table.RestartAsync();
        var deletedAt = new DateTimeOffset(2026, 1, 31, 10, 30, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        foreach (var change in (string[])[
            """{"op":"r","after":{"shop":"a","rate":10,"t":"2026-01-31 10:10:00"}}""",
            """{"op":"u","after":{"shop":"a","rate":20,"t":"2026-01-31 10:20:00"}}""",
            $$$"""{"op":"d","before":{"shop":"a"},"source":{"ts_ms":{{{deletedAt}}}}}""",
            """{"op":"c","after":{"shop":"a","rate":30,"t":"2026-01-31 10:40:00"}}"""])
            _table.Bed.Hubs.Append("events", 0, change);

        Assert.Equal(expected.Split(' '), await _table.FlushAsync());
    }

    [Fact]
    public async Task Truncate_OfAJoinedTable_ReachesTheSinkWithoutFurtherEvents()
    {
        await _table.PutAsync($$"""
            {{WithKey}}, "watermark": { "idle": "1h" }, "join": { "shops": { "hub": "events", {{WithKey}} } }
            """, "select o.id, s.qty from trades o left join shops s using (shop)", Copy);
        Insert(1, 5);
        _table.Bed.Hubs.Append("events", 0, """{"op":"c","after":{"id":1,"shop":"a","qty":9}}""");
        Assert.Equal(["1 9"], await CopyAsync());

        _table.Bed.Hubs.Append("events", 0, """{"op":"t"}""");
        await _table.Host.Runtime.ProcessAsync("events", 0, _table.Bed.Hubs.Log("events", 0), default);
        await _table.Bed.GiveTotalsAsync(_table.Host, new int[1]);
        await _table.Bed.GiveTotalsAsync(_table.Host, new int[1]);

        Assert.Equal(["1"], await DatasetFetcher.ReadAsync(_table.Bed.Store, "copy", "concat_ws(' ', id, qty)"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Stream_ThatSplitsTheKeysOfItsSink_IsRepartitionedWithItsState()
    {
        await using var table = new TableBed(partitions: 3);
        await table.PutAsync(TableBed.Debezium, "select id, qty from events", Copy);
        await table.SetLayoutAsync(0);
        var random = new Random(1);
        for (var round = 0; round < 3; round++)
        {
            for (var i = 0; i < 40; i++) table.Change(random, isDebezium: true);
            await table.FlushAsync();
            if (round != 1) continue;
            Assert.Equal(StreamAlarm.OutdatedPlan, Assert.Single((await table.Host.StateAsync("s")).Alarms).Kind);
            table.Bed.Hubs.RemoveFirst("trades", 0, table.Bed.Hubs.Log("trades", 0).Count);
            await table.Host.TickAsync();
        }

        var rows = await DatasetFetcher.ReadAsync(table.Bed.Store, "copy", "json_array(id, qty)::varchar");
        Assert.Equal(table.Batch("select id, qty from events"), rows.Order(StringComparer.Ordinal));
        Assert.Empty((await table.Host.StateAsync("s")).Alarms);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Stream_WhoseStateIsPartitionedInAnotherWay_StopsUntilItIsRewound()
    {
        // Layout 1 has this query in one partition, and the current one partitions it by id.
        const string Query = "select id, qty from events order by *";
        await using var table = new TableBed(partitions: 3);
        await table.PutAsync(WithKey, Query, Copy);
        var random = new Random(1);
        for (var i = 0; i < 40; i++) table.Change(random, isDebezium: true);
        await table.FlushAsync();
        await table.SetLayoutAsync(1);
        for (var i = 0; i < 40; i++) table.Change(random, isDebezium: true);

        await Assert.ThrowsAnyAsync<Exception>(table.FlushAsync);
        Assert.Contains((await table.Host.StateAsync("s")).Alarms,
            alarm => alarm.Kind == StreamAlarm.Failing && alarm.Message.EndsWith(ReleasedPartitions.Mismatch, StringComparison.Ordinal));

        await table.Host.RewindAsync("s", "\"earliest\"");
        await table.FlushAsync();
        var rows = await DatasetFetcher.ReadAsync(table.Bed.Store, "copy", "json_array(id, qty)::varchar");
        Assert.Equal(table.Batch(Query), rows.Order(StringComparer.Ordinal));
        Assert.Empty((await table.Host.StateAsync("s")).Alarms);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select qty from (select *, row_number() over (partition by id order by proctime() desc) as n from events) where n = 1")]
    [LongData("select qty from events qualify row_number() over (partition by id order by t desc) = 1")]
    [LongData("select qty from events order by t desc limit 1")]
    [InlineData("select arg_max(qty, t) from events group by id")]
    [InlineData("select arg_max_null(qty, enqueued_time) from events group by id")]
    [LongData("select arg_max(qty, t) from (from events union all from events)")]
    public async Task LatestRow_OfEventsWithTheSameTime_IsTheLastInTheLog(string query)
    {
        await _table.PutAsync(TableBed.Columns, query);
        foreach (var values in (int[][])[[5, 9, 1, 4], [8, 2, 6], [3]])
        {
            _table.Send($"[{string.Join(',', values.Select(qty => $$"""{"id":1,"qty":{{qty}},"t":"2026-01-31 10:00:00"}"""))}]");
            Assert.Equal([$"[{values[^1]}]"], await _table.FlushAsync());
            if (values.Length == 3) await _table.RestartAsync();
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_AfterAReferenceTableChanged_LeavesTheTotals(bool isUpgraded)
    {
        await _table.Bed.WriteDatasetAsync("shops", "SELECT 'a' AS shop, 1 AS region");
        await _table.PutAsync(TableBed.Debezium + """, "tables": { "shops": "shops" } """,
            "select region as id, sum(qty) as qty from events join shops using (shop) group by region", Copy);
        if (isUpgraded) await _table.SetLayoutAsync(1);
        Insert(1, 5);
        Insert(2, 100);
        Assert.Equal(["1 105"], await CopyAsync());

        _table.Bed.Time.Advance(TimeSpan.FromMinutes(1));
        await _table.Bed.WriteDatasetAsync("shops", "SELECT 'a' AS shop, 2 AS region");
        _table.Send("""{"op":"d","before":{"id":2,"shop":"a","qty":100}}""");
        if (isUpgraded)
        {
            Assert.Equal(StreamAlarm.OutdatedPlan, Assert.Single((await _table.Host.StateAsync("s")).Alarms).Kind);
            await _table.Host.RewindAsync("s", "\"earliest\"");
        }

        Assert.Equal(["2 5"], await CopyAsync());
        Assert.Empty((await _table.Host.StateAsync("s")).Alarms);
    }

    private void Insert(int id, int qty) => _table.Send($$$"""{"op":"c","after":{"id":{{{id}}},"shop":"a","qty":{{{qty}}}}}""");

    private async Task<IEnumerable<string>> CopyAsync()
    {
        await _table.FlushAsync();
        return (await DatasetFetcher.ReadAsync(_table.Bed.Store, "copy", "concat_ws(' ', id, qty)")).Order(StringComparer.Ordinal);
    }
}
