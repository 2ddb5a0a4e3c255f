using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>With now() in WHERE, the result is DuckDB's at the time of the clock, whether or not events arrive.</summary>
public sealed class TemporalFilterTests
{
    private const string Recent = "time > now() - interval 1 minute";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData($"select symbol, count(*), max(price) from trades where {Recent} group by symbol")]
    [LongData("select id from trades where time between now() - interval 90 seconds and now() - interval 20 seconds order by id")]
    [LongData($"select count(*) from trades where {Recent} or price > 90")]
    [LongData($"select id from trades where {Recent} qualify row_number() over (partition by symbol order by price, id) = 1")]
    [LongData($"select id from trades where symbol not in ('S0') and price in (select price + 1 from trades where {Recent})")]
    public async Task Result_AsTimePasses_IsThatOfDuckDb(string query)
    {
        var random = new Random(query.Length);
        await using var table = new TableBed(partitions: 2);
        var start = table.Bed.Time.GetUtcNow();
        await table.Host.PutAsync("s", StreamBed.Spec(query));
        var results = new HashSet<string>();
        for (var step = 0; step < 8; step++)
        {
            var now = (table.Bed.Time.GetUtcNow() - start).TotalSeconds;
            for (var i = 0; i < (step % 3 == 2 ? 0 : 8); i++)
                table.Bed.Trade(random.Next(2), (step * 10) + i, $"S{random.Next(4)}", random.Next(80, 99), now - random.Next(50));
            table.Bed.Time.Advance(TimeSpan.FromSeconds(random.Next(5, 40)));
            if (step == 5) await table.RestartAsync();

            var rows = await table.FlushAsync();

            Assert.Equal(table.Bed.Batch(query.Replace("now()", $"timestamp '{table.Bed.Time.GetUtcNow():s}'")), rows);
            results.Add(string.Concat(rows));
        }

        Assert.True(results.Count > 3);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Events_ThatHaveAged_LeaveTheResultAndTheStateOfAnIdleStream()
    {
        await using var table = new TableBed();
        await table.Host.PutAsync("s", StreamBed.Spec($"select count(*) from trades where {Recent}"));
        for (var id = 0; id < 5; id++) table.Bed.Trade(0, id, "a", 1, 0);
        Assert.Equal(["[5]"], await table.FlushAsync());

        table.Bed.Time.Advance(TimeSpan.FromMinutes(2));
        await table.Bed.GiveTotalsAsync(table.Host, new int[1]);
        Assert.Equal(["[0]"], table.Rows);

        await table.RestartAsync();
        table.Bed.Trade(0, 5, "a", 1, 120);
        Assert.Equal(["[1]"], await table.FlushAsync());
        Assert.Equal(1, (await table.Host.StateAsync("s")).Keys);
    }

    [Theory]
    [InlineData("select a.id from trades a join trades b using (id)", "\"ttl\"")]
    [InlineData("select max(n) from (select count(*) as n from trades group by tumble(time, '1m'))", "none of them closes")]
    [InlineData("select symbol, list(id) from trades group by symbol", "stores every value")]
    [InlineData("select id from trades where time < now()", "every event of 'trades'")]
    [InlineData($"with r as (from trades where {Recent}) select a.id from r a join r b using (id)", null)]
    [InlineData("select symbol, count(*) from trades group by symbol", null)]
    public async Task Plan_WhoseStateGrowsWithoutBound_WarnsWithTheRemedy(string query, string? warning)
    {
        await using var table = new TableBed();

        var (view, _) = await table.Host.Streams.PutAsync("s", BinaryData.FromString(StreamBed.Spec(query)), isTrial: true, default);

        if (warning is null) Assert.Null(view.Warnings);
        else Assert.Contains(warning, Assert.Single(view.Warnings!), StringComparison.Ordinal);
    }
}
