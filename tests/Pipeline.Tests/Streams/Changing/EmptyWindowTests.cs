namespace Pipeline.Tests.Streams.Changing;

/// <summary>With <c>emptyWindows</c>, the windows between events have the aggregates of no rows.</summary>
public sealed class EmptyWindowTests
{
    private const string Fields = TableBed.Columns + """, "eventTime": "t", "emptyWindows": true, "late": { "allowed": "1h" } """;

    [Theory]
    [InlineData("count(*), sum(qty)", "tumble(t, '1 minute')", "[1,1,5] [2,0,null] [3,1,7] [4,0,null] [5,1,6]")]
    [LongData("count(distinct qty), median(qty)", "tumble(t, '1 minute')", "[1,1,5.0] [2,0,null] [3,1,7.0] [4,0,null] [5,1,6.0]")]
    [LongData("count(*)", "hop(t, '30 seconds', '1 minute') having count(*) = 0", "[1,0] [2,0] [2,0] [4,0]")]
    public async Task Windows_BetweenEvents_AreEmittedAndCorrected(string items, string window, string expected)
    {
        await using var table = new TableBed(2);
        await table.PutAsync(Fields, $"select minute(window_end), {items} from events group by {window}");
        table.Send("""{"qty":5,"t":"2026-01-31T10:00:01"}""");
        await table.FlushAsync();
        await table.RestartAsync();
        table.Send("""{"qty":6,"t":"2026-01-31T10:04:20"}""", partition: 1);
        await table.FlushAsync();
        table.Send("""{"qty":7,"t":"2026-01-31T10:02:40"}""");

        Assert.Equal(expected, string.Join(' ', await table.FlushAsync()));
    }

    [Fact]
    public async Task Spec_ThatGroupsByKeysToo_IsRejected()
    {
        await using var table = new TableBed();

        var error = await Assert.ThrowsAsync<SpecException>(
            () => table.PutAsync(Fields, "select shop, count(*) from events group by shop, tumble(t, '1 minute')"));

        Assert.Contains("an empty window has no keys", error.Message, StringComparison.Ordinal);
    }
}
