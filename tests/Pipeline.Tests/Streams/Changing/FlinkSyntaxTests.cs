using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>Flink's spellings of identifiers, lookup joins and string functions run as they are.</summary>
public sealed class FlinkSyntaxTests
{
    private const string Tables = """ "tables": { "names": "names" } """;
    private const string Stamped = "(select *, PROCTIME() as seen from trades) t";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select `id` as `the ``id```, '`symbol`' /* `time */ from trades", """[7,"`symbol`"]""")]
    [InlineData("select DATE_FORMAT(`time`, 'yyyy-MM-dd HH:mm:ss.SSS') from trades", """["2026-01-31 12:01:05.250"]""")]
    [InlineData("select date_format(date_trunc('hour', time), 'd MMM ''at'' h a, 100%') from trades", """["31 Jan at 12 PM, 100%"]""")]
    [InlineData("select split_index(symbol, '/', 0), split_index(symbol, '/', id - 6), split_index(symbol, '/', 2) from trades",
        """["a","","b,c"]""")]
    [InlineData("select split_index(symbol, '/', 3), split_index(symbol, '/', -1), split_index('', '/', 0), split_index(symbol, '/', null) "
        + "from trades", "[null,null,null,null]")]
    [InlineData("select split_index(split_index(symbol, '/', 2), ',', least(1, 2)) from trades", """["c"]""")]
    [InlineData("select proctime() = enqueued_time from trades", "[true]")]
    [InlineData($"select t.id, n.`name` from {Stamped} join names FOR SYSTEM_TIME AS OF t.seen AS n on mod(t.id, 5) = n.id",
        """[2,"two"]""", 2)]
    [InlineData("select name from trades left join names for system_time as of proctime() n using (id)", "[null]")]
    public async Task Query_InFlinksSpelling_GivesFlinksRow(string query, string row, int id = 7)
    {
        using var bed = new StreamBed();
        await using var host = await HostAsync(bed);
        await host.PutAsync("s", StreamBed.Spec(query, Tables));
        bed.Trade(0, id, "a//b,c", 1, 65.25);

        await host.DeliverAsync(0, 0, 1);

        Assert.Equal([row], bed.Sink.Rows());
    }

    [Theory]
    [InlineData("select name from trades t join names for system_time as of t.time n using (id)", "Remove FOR SYSTEM_TIME AS OF")]
    [InlineData("select `id`,\n`nothing` from trades", "line 2")]
    [InlineData("select `id from trades", "backticks")]
    public async Task Query_ThatCannotBeTranslated_IsRejectedWithTheCause(string query, string cause)
    {
        using var bed = new StreamBed();
        await using var host = await HostAsync(bed);

        var error = await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("s", StreamBed.Spec(query, Tables)));

        Assert.Contains(cause, error.Faults[0].ToString(), StringComparison.Ordinal);
    }

    private static async Task<StreamHost> HostAsync(StreamBed bed)
    {
        await bed.WriteDatasetAsync("names", "SELECT 2 AS id, 'two' AS name");
        return bed.Host();
    }
}
