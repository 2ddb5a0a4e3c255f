namespace Pipeline.Tests.Streams.Changing;

/// <summary>What sinks get of a table that changes, and what its state retains.</summary>
public sealed class KeyedTableTests
{
    private const string Hub = """{ "record": "all" }, { "hub": "events" }""";
    private const string Local = TableBed.Keyed + """, "partitionKey": ["id"] """;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task HubSink_GetsChangesAndDeletes_WhileOtherSinksGetTheTable()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local, "select id, qty from events", Hub);
        table.Send("""{"qty":1}""", "a");
        table.Send("""[{"qty":9},{"qty":2}]""", "b");
        await table.DeliverAsync();
        await table.RestartAsync();
        table.Send("", "a");
        table.Send("""{"qty":2}""", "b");
        table.Send("""{"qty":3}""", "c");
        await table.DeliverAsync();
        Assert.Equal(["""["b",2]""", """["c",3]"""], table.Rows);

        table.Send("""{"__deleted":true}""", "b");
        table.Send("""{"__deleted":"true"}""", "c");
        await table.DeliverAsync();

        Assert.Empty(table.Rows);
        Assert.Equal(
            [
                """{"id":"a","qty":1}""", """{"id":"b","qty":2}""", """{"id":"a","__deleted":true}""", """{"id":"c","qty":3}""",
                """{"id":"b","__deleted":true}""", """{"id":"c","__deleted":true}""",
            ],
            table.Sent);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select shop, sum(qty) as n from events group by shop", """{"shop":"b","n":4}""")]
    [InlineData("select sum(qty) as n from events group by shop", """{"n":1,"__deleted":true} {"n":4}""")]
    [InlineData("select upper(shop) as s, sum(qty) as n from events group by 1 having n < 3", """{"s":"B","__deleted":true}""")]
    [InlineData("select * from (select shop, sum(qty) as n from events group by shop) order by n desc limit 1",
        """{"shop":"a","__deleted":true} {"shop":"b","n":4}""")]
    public async Task Totals_ToAHub_AreOnlyWhatChanged(string query, string expected)
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Columns, query, Hub);
        table.Send("""[{"shop":"a","qty":2},{"shop":"b","qty":1}]""");
        await table.DeliverAsync();
        var before = table.Sent.Count;

        table.Send("""{"shop":"b","qty":3}""");
        await table.DeliverAsync();

        Assert.Equal(expected, string.Join(' ', table.Sent.Skip(before)));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task HubSink_AddedLater_GetsAllRowsOnce()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local, "select id from events");
        table.Send("{}", "a");
        await table.DeliverAsync();
        table.Bed.Time.Advance(TimeSpan.FromSeconds(1));
        await table.PutAsync(Local, "select id from events", Hub);

        foreach (var key in (string[])["b", "c"])
        {
            table.Send("{}", key);
            await table.DeliverAsync();
        }

        Assert.Equal(["""{"id":"a"}""", """{"id":"b"}""", """{"id":"c"}"""], table.Sent);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Rows_WithATimeToLive_LeaveTheResultAndTheState_EvenWithoutEvents()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local + """, "state": { "ttl": "1h" } """, "select id from events", Hub);
        foreach (var keys in (string[])["abc", "b", "d"])
        {
            foreach (var key in keys) table.Send("{}", key.ToString());
            await table.DeliverAsync();
            table.Bed.Time.Advance(TimeSpan.FromMinutes(40));
        }

        Assert.Equal(["""["b"]""", """["d"]"""], table.Rows);
        await table.RestartAsync();
        await table.Host.TickAsync();
        Assert.Equal(["""["d"]"""], table.Rows);
        Assert.Equal(2, (await table.Host.StateAsync("s")).Keys);
        table.Bed.Time.Advance(TimeSpan.FromMinutes(40));
        await table.Host.TickAsync();
        Assert.Empty(table.Rows);
        Assert.Equal("""{"id":"d","__deleted":true}""", table.Sent[^1]);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Tombstones_AfterAnHour_LeaveTheStateWithTheirRows()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local, "select id from events");
        foreach (var (body, key) in ((string, string)[])[("{}", "a"), ("", "a"), ("{}", "b"), ("{}", "c")])
        {
            table.Send(body, key);
            await table.DeliverAsync();
            table.Bed.Time.Advance(TimeSpan.FromHours(2));
            await table.RestartAsync();
        }

        Assert.Equal(["""["b"]""", """["c"]"""], table.Rows);
        Assert.Equal(2, (await table.Host.StateAsync("s")).Keys);
    }

    [Fact]
    public async Task Row_WhoseLaterVersionHasAnEarlierTimestamp_FollowsTheOrderOfTheLog()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local, "select qty from events");
        table.Send("""{"qty":1}""", "a");
        await table.DeliverAsync();
        await table.RestartAsync();
        table.Send("""{"qty":2}""", "a");

        await table.Host.Runtime.ProcessAsync("trades", 0, [table.Bed.Hubs.Log("trades", 0)[1] with { Enqueued = 1 }], default);

        Assert.Equal(["[2]"], await table.FlushAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Erasure_ByAColumnOutsideThePrimaryKey_RemovesTheRowFromTheStateAndFromPendingChanges()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local, "select id, shop from events", Hub);
        table.Send("""{"shop":"canary"}""", "a");
        await table.DeliverAsync();
        table.Send("", "a");
        table.Send("""{"shop":"canary"}""", "b");
        table.Bed.Sink.Before = _ => throw new IOException("The sink fails.");
        await Assert.ThrowsAsync<Pipeline.Streams.SinkFailedException>(() => table.DeliverAsync());

        Assert.Empty(await table.Host.Subjects.EraseAsync("s", new([new("shop", "canary")]), default));

        table.Bed.Sink.Before = _ => Task.CompletedTask;
        table.Send("""{"shop":"other"}""", "c");
        Assert.Equal(["""["c","other"]"""], await table.FlushAsync());
        Assert.Equal(["""{"id":"c","shop":"other"}"""], table.Sent.Skip(1));
    }

    [Fact]
    public async Task Tombstone_OfACsvStream_DeletesItsRow()
    {
        await using var table = new TableBed();
        await table.PutAsync(Local + """, "format": "csv" """, "select * from events");
        table.Send("x,1,", "a");
        table.Send("y,2,", "b");
        table.Send("", "a");

        Assert.Equal(["""["y",2,null,"b"]"""], await table.FlushAsync());
    }

    [Fact]
    public async Task Flush_OfAQueryThatFailsForOneGroup_GivesTheReason()
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Columns, "select shop, sum(qty)::int from events group by shop, tumble(enqueued_time, '1 minute')");
        table.Send("""[{"shop":"a","qty":2000000000},{"shop":"a","qty":2000000000}]""");

        var error = await Assert.ThrowsAsync<ConflictException>(table.FlushAsync);

        Assert.Contains("out of range", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task LatestValues_WithArgMaxNull_AreThoseOfOneEvent()
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Columns, "select id, arg_max_null(qty, t), arg_max_null(shop, t) from events group by id");
        table.Send("""{"id":1,"shop":"open","qty":5,"t":"2026-01-31T10:00:01"}""");
        await table.DeliverAsync();
        table.Send("""{"id":1,"shop":"closed","qty":null,"t":"2026-01-31T10:00:02"}""");

        Assert.Equal(["""[1,null,"closed"]"""], await table.FlushAsync());
    }
}
