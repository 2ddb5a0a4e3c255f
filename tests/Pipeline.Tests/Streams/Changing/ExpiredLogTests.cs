namespace Pipeline.Tests.Streams.Changing;

/// <summary>A state outlives the events in its hub. Nothing computes it again without them, unless the spec allows that.</summary>
public sealed class ExpiredLogTests
{
    private const string Totals = "select count(*), sum(qty::double) from events";
    private const string MoreTotals = "select count(*), sum(qty::double), count(id) from events";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Apply_OfTheSameSpecAfterAnUpgrade_Continues(int layout)
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Debezium, Totals);
        await table.SetLayoutAsync(layout);
        await FillAndExpireAsync(table);

        Assert.Equal("It continues from its current position.", await table.PutAsync(TableBed.Debezium, Totals));
        Insert(table, 3);

        Assert.Equal(["[4,4.0]"], await table.FlushAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Replay_OfExpiredEvents_IsRejectedUntilTheSpecAllowsIt()
    {
        await using var table = new TableBed();
        await table.PutAsync(TableBed.Debezium, Totals);
        await FillAndExpireAsync(table);

        var update = await Assert.ThrowsAsync<SpecException>(() => table.PutAsync(TableBed.Debezium, MoreTotals));
        var rewind = await Assert.ThrowsAsync<SpecException>(() => table.Host.RewindAsync("s", "\"earliest\""));
        Insert(table, 3);
        Assert.Equal(["[4,4.0]"], await table.FlushAsync());
        var accepted = await table.PutAsync(TableBed.Debezium + """, "allowDataLoss": true""", MoreTotals);
        await table.FlushAsync();

        Assert.All([update.Message, rewind.Message, accepted], text => Assert.Contains("up to 2 events", text, StringComparison.Ordinal));
        Assert.Equal(["[2,2.0,2]"], table.Bed.Sink.Rows(generation: 2));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Replay_OfALogThatWasTrimmedBeforeTheStreamBegan_LosesNothing()
    {
        await using var table = new TableBed();
        for (var id = 0; id < 3; id++) Insert(table, id);
        table.Bed.Hubs.RemoveFirst("trades", 0, 2);
        await table.PutAsync(TableBed.Debezium, Totals);
        await table.FlushAsync();

        await table.PutAsync(TableBed.Debezium, MoreTotals);
        await table.FlushAsync();

        Assert.Equal(["[1,1.0,1]"], table.Bed.Sink.Rows(generation: 2));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Update_OfAnOpenWindowWhoseEventsExpired_IsRejected()
    {
        const string Fields = TableBed.Debezium + """, "eventTime": "t" """;
        const string Monthly = " group by tumble(t, '1 month')";
        await using var table = new TableBed();
        await table.PutAsync(Fields, Totals + Monthly);
        await FillAndExpireAsync(table);

        var error = await Assert.ThrowsAsync<SpecException>(() => table.PutAsync(Fields, MoreTotals + Monthly));

        Assert.Equal("/allowDataLoss", error.Faults[0].Pointer);
    }

    private static async Task FillAndExpireAsync(TableBed table)
    {
        for (var id = 0; id < 3; id++) Insert(table, id);
        await table.FlushAsync();
        table.Bed.Hubs.RemoveFirst("trades", 0, 2);
    }

    private static void Insert(TableBed table, int id) =>
        table.Send($$$"""{"op":"c","after":{"id":{{{id}}},"shop":"a","qty":1,"t":"2026-01-31 10:00:00"}}""");
}
