using System.Text.Json;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>The cache gives what running the query would give, to those who could run it.</summary>
public sealed class QueryCacheTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Result_AfterRandomChangesOfTablesViewsAndGroups_EqualsThatWithoutTheCache()
    {
        string[] queries = ["from t order by n", "select count(*) from t", "select sum(n) from v", "select sum(n) from m"];
        string[] changes =
        [
            "insert into t values ({0})", "create or replace view v as select n + {0} as n from t where is_member('few') or n > 0",
            "refresh materialized view m", "delete from t where n % 2 = {0} % 2", "create or replace table t as select {0} as n",
            "update t set n = n + {0}", "optimize t",
        ];
        var random = new Random(TestTier.Seed(1));
        await app.RunAsync("operator", "create table t as select 1 as n; create view v as from t; create materialized view m as from t");
        for (var step = 0; step < TestTier.Count(6, 60); step++)
        {
            foreach (var sql in queries)
            {
                var expected = await QueryAsync("analyst", $"from ({sql})", "?cache=0");
                Assert.False(expected.IsCached);
                Assert.Equal(expected.Rows, (await QueryAsync("analyst", sql)).Rows);
                Assert.Equal((expected.Rows, true), await QueryAsync("analyst", sql));
            }

            await app.RunAsync("operator", string.Format(null, changes[step < 5 ? step : random.Next(changes.Length)], random.Next(-9, 9)));
            await app.SendAsync("operator", "POST groups/few", OK, $$"""{ "{{(step % 2 == 0 ? "add" : "remove")}}": ["analyst"] }""");
        }
    }

    [Theory]
    [InlineData("select random()")]
    [InlineData("select current_date")]
    [InlineData("select ago(interval 1 day)")]
    [InlineData("select uuid() from staff")]
    [InlineData("from staff using sample 1")]
    public async Task Query_ThatIsNotDeterministic_RunsEachTime(string sql)
    {
        await QueryAsync("analyst", sql);

        Assert.False((await QueryAsync("analyst", sql)).IsCached);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Hit_IsAudited_IsItsUsersAlone_AndEndsWithTheGrant()
    {
        await app.RunAsync("operator", "create table closed as select 7 as n; grant select on closed to analyst, submitter");
        await QueryAsync("analyst", "from closed");

        var records = await app.RecordsOfAsync(async () => Assert.True((await QueryAsync("analyst", "from closed")).IsCached));

        Assert.Single(records, entry => entry is { Who: "user:analyst", Action: "SELECT", Reads: ["datasets/closed"] });
        Assert.False((await QueryAsync("submitter", "from closed")).IsCached);
        await app.RunAsync("operator", "revoke select on closed from analyst");
        await app.SendAsync("analyst", "POST query", Forbidden, "from closed");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Query_ThatBecameAJob_IsAnsweredByItsResultUntilItsTableChanges()
    {
        const string Spec = """
            { "kind": "batch", "name": "q", "query": "select n % 2, count(*) from many group by 1 order by 1",
              "options": { "shufflePartitions": 2 } }
            """;
        await app.RunAsync("operator", "create table many as from range(10) r(n)");
        var accepted = JsonElement.Parse(await app.SendAsync("analyst", "POST query", Accepted, Spec));
        await app.CompletedAsync(accepted.GetProperty("id").GetString()!);

        Assert.Equal(("[[0,5],[1,5]]", true), await QueryAsync("analyst", Spec));
        await app.RunAsync("operator", "insert into many values (0)");
        await app.SendAsync("analyst", "POST query", Accepted, Spec);
    }

    private async Task<(string Rows, bool IsCached)> QueryAsync(string user, string body, string options = "")
    {
        var result = JsonElement.Parse(await app.SendAsync(user, $"POST query{options}", OK, body));
        return (result.GetProperty("rows").GetRawText(), result.TryGetProperty("cached", out _));
    }
}
