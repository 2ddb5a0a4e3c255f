namespace Pipeline.EndToEnd.Gateway;

/// <summary>Statements of several MB mean what short ones do.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class LongStatementTests(GatewaySite site)
{
    [Theory]
    [InlineData(true, 5_000)]
    [LongData(true, 70_000)]
    [LongData(false, 70_000)]
    public async Task InsertAndLists_OfManyValues_AreExact(bool isPostgres, int count)
    {
        await using var connection = await site.OpenAsync(isPostgres ? site.PostgresServer : site.Server, "submitter");
        await connection.ExecuteAsync("create temp table many (id bigint, name text, x float8, day date)");
        var rows = Enumerable.Range(0, count).Select(i => $"({i}, 'it''s |^1 {i}', {i}.125, '2026-01-{(i % 28) + 1:D2}'::date)");
        var evens = Enumerable.Range(0, 4 * count).Select(i => 2 * i).ToArray();
        var numbers = string.Join(", ", evens);
        var names = string.Join(", ", evens.Take(2 * count).Select(i => $"'it''s |^1 {i}'"));

        Assert.Equal(count + 2, await connection.ExecuteAsync($"""
            insert into many values {string.Join(", ", rows)},
              (-9007199254740993, null, 1234567.891, date '2026-02-01'), (-1e3, upper(''), 'NaN'::real, null)
            """));

        Assert.Equal(
            "-9007199254740993|null|1234567.891|2026-02-01; -1000||NaN|; 0|it's |^1 0|0.125|2026-01-01",
            await connection.TextAsync("select id, coalesce(name, 'null'), x, day from many order by id limit 3"));
        Assert.Equal(count / 2L, await connection.ScalarAsync($"select count(*) from many where id in ({numbers}) and x = id + 0.125"));
        Assert.Equal(0L, await connection.ScalarAsync($"select count(*) from many where id not in ({numbers}, null)"));
        Assert.Equal(5L, await connection.ScalarAsync("select count(*) from sales where id = any($1)", evens[..count]));
        Assert.Equal(count / 2, await connection.ExecuteAsync($"delete from many where name in (null, {names})"));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Values_OfLocalTimesAndInAQuery_AreThoseOfShortLists()
    {
        await using var connection = await site.OpenPostgresAsync("submitter", "Timezone=Asia/Tokyo");
        var rows = string.Join(", ", Enumerable.Range(0, 40_000).Select(i => $"({i}.5, '{DateTime.UnixEpoch.AddSeconds(i):s}')"));

        await connection.ExecuteAsync($"create temp table times (n numeric(9, 1), seen timestamptz); insert into times values {rows}");

        Assert.Equal("800000000.0|1970-01-01 00:00:00+09", await connection.TextAsync($"""
            select sum(v.n), min(seen) from times join (values {rows}) v(n, t) on v.n = times.n and v.t::timestamptz = seen
            """));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Statement_BeyondTheLimit_IsRejectedAndTheConnectionStays()
    {
        await using var connection = await site.OpenAsync();

        Assert.Equal(1_200_000L, await connection.ScalarAsync($"select length('{new string('x', 1_200_000)}') as n"));
        Assert.Equal("54000", (await connection.FailsAsync($"select '{new string('x', 9 << 20)}'")).SqlState);
        Assert.Equal(1, await connection.ScalarAsync("select 1"));
    }
}
