using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Batch;

/// <summary>A row whose time is null matches nothing. The oracle is a join with a subquery that finds the nearest time.</summary>
public sealed class AsofJoinTests : IDisposable
{
    private const string Rates = "from (values ('a', 1, 10), ('a', 9, 20), ('a', null, 30), ('b', 7, 40), ('c', null, 50)) v(k, t, rate)";

    private static readonly object s_shuffled = new { options = new { taskSize = "1KB", shufflePartitions = 2 } };

    private readonly BatchBed _bed = new();

    public AsofJoinTests()
    {
        _bed.Add("l/a.parquet", "from (values (1, 'a', 5), (2, 'a', null), (3, 'b', null), (4, 'b', 7)) v(id, k, t)");
        _bed.Add("l/b.parquet", "from (values (5, 'c', null), (6, 'c', 3), (7, 'a', 20), (8, 'a', 0)) v(id, k, t)");
        _bed.Add("r/a.parquet", Rates);
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("left", ">=")]
    [InlineData("left", ">")]
    [InlineData("left", "<=")]
    [InlineData("left", "<")]
    [InlineData("inner", ">")]
    [InlineData("right", ">=")]
    [InlineData("full", "<")]
    public async Task Join_WithNullTimes_MatchesNoneOfThem(string kind, string comparison)
    {
        var nearest = $"select {(comparison[0] == '>' ? "max" : "min")}(n.t) from r n where n.k = l.k and l.t {comparison} n.t";
        var expected = await _bed.SqlAsync(
            $"select id, rate from (select *, ({nearest}) as nearest from l) l {kind} join r on l.k = r.k and l.nearest = r.t");
        var sql = $"select id, rate from l asof {kind} join r on l.k = r.k and l.t {comparison} r.t";

        Assert.Equal(expected, await _bed.SqlAsync(sql));
        Assert.Equal(expected, await _bed.SqlAsync(sql, s_shuffled));
    }

    [Theory]
    [InlineData("select id, rate from l asof left join r using (k, t)")]
    [InlineData("select * exclude (k, t) from l asof left join r using (k, t)")]
    [InlineData("select columns('id|rate') from l asof left join r using (k, t)")]
    [InlineData("select id, b.rate from l asof left join r a using (k, t) asof left join r b using (k, t)")]
    [InlineData("select id, rate from l asof left join r on r.t + 0 <= l.t and l.k = r.k where random() < 2")]
    [InlineData("with recursive c as (select id, rate from l asof left join r using (k, t) union from c) from c")]
    public async Task Join_InOtherForms_MatchesNoNullTime(string sql)
    {
        const string Expected = "1,10 2,- 3,- 4,40 5,- 6,- 7,20 8,-";

        Assert.Equal(Expected, await _bed.SqlAsync(sql));
        Assert.Equal(Expected, await _bed.SqlAsync(sql, s_shuffled));
    }

    // Without a bound that the optimizer can derive from statistics, no filter removes the nulls before an inner join.
    [Theory]
    [InlineData("a asof join b on a.k = b.k and a.j = b.j and a.t >= b.t")]
    [InlineData("a asof left join b on a.k = b.k and a.j = b.j and a.t >= b.t where rate > 0")]
    [InlineData("a asof join b using (k, j, t)")]
    public async Task Join_WithNullsInAnyKey_MatchesNoneOfThem(string from)
    {
        _bed.Add("a/a.parquet", "from (values (1, 1, 1, 5), (2, null, 1, 5), (3, 1, null, 5), (4, 1, 1, null)) v(id, k, j, t)");
        _bed.Add("b/a.parquet", "from (values (1, 1, 5, 10), (null, 1, 5, 20), (1, null, 5, 30)) v(k, j, t, rate)");

        Assert.Equal("1,10", await _bed.SqlAsync($"select id, rate from {from}"));
        Assert.Equal("1,10", await _bed.SqlAsync($"select id, rate from {from}", s_shuffled));
    }

    [Theory]
    [InlineData("view")]
    [InlineData("materialized view")]
    public async Task View_WithAnAsofJoin_MatchesNoNullTime(string kind)
    {
        await _bed.SqlAsync($"create {kind} v as from l asof left join r using (k, t)");

        Assert.Equal("2,a,-,- 3,b,-,- 5,c,-,-", await _bed.SqlAsync("from v where t is null"));
    }

    [Theory]
    [InlineData("select id, rate from (select id, symbol as k, nullif(id, 2) as t from trades) e asof left join r using (k, t)")]
    [InlineData("select id, rate from trades e asof left join r on e.symbol = r.k and nullif(e.id, 2) >= r.t")]
    [InlineData("select id, rate from (select id, symbol, lag(id) over (partition by symbol order by time) from trades) e "
        + "asof left join r on e.symbol = r.k and nullif(e.id, 2) >= r.t")]
    public async Task Stream_WithAnAsofJoinOfAReferenceTable_MatchesNoNullTime(string sql)
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await bed.WriteDatasetAsync("r", Rates);
        await host.PutAsync("rates", StreamBed.Spec(sql, """ "tables": { "r": "r" } """));
        bed.Trade(0, 1, "a", 1, 0);
        bed.Trade(0, 2, "a", 1, 1);
        bed.Flush();

        await host.DeliverAsync(0, 0, 3);
        await host.TickAsync();

        Assert.Equal(["[1,10]", "[2,null]"], bed.Sink.Rows().Where(row => !row.StartsWith("[-1,", StringComparison.Ordinal)));
    }
}
