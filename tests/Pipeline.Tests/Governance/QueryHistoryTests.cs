using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Governance;
using Pipeline.Tests.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

[Trait("Tier", "Full")]
public sealed class QueryHistoryTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task History_OfEachOutcome_IsShownToItsUserAndOperators()
    {
        await app.AddUserAsync("anna", "submitter");
        await app.SendAsync("anna", "POST query?describe=1", OK, "from staff");
        await app.SendAsync("anna", "POST query?format=arrow", OK, "select unnest([1, 2, 3])");
        await app.RunAsync("anna", "from staff");
        await app.SendAsync("anna", "POST query", BadRequest, "select nothing from staff");
        await app.SendAsync("anna", "POST query", Forbidden, "drop table staff");
        await app.RunAsync("anna", "create table own as from staff");
        var job = (await ListAsync("anna"))[0].JobId;
        await app.SendAsync("anna", $"DELETE jobs/{job}?purge=1", NoContent);

        Assert.Equal(
            [
                ("create table own as from staff", "job", null), ("drop table staff", "denied", null),
                ("select nothing from staff", "failed", null), ("from staff", "completed", 1), ("select unnest([1, 2, 3])", "completed", 3),
            ],
            (await ListAsync("anna")).Select(query => (query.Sql!, query.Outcome, query.Rows)));
        Assert.Contains($"job {job}", await app.CliAsync("operator", "queries"), StringComparison.Ordinal);
        Assert.Equal(5, (await app.ReadAsync<QueryPage>("queries?user=anna")).Queries.Count);
        Assert.DoesNotContain(await ListAsync("submitter"), query => query.User == "user:anna");
        await app.SendAsync("submitter", "GET queries?user=anna", Forbidden);
        await app.SendAsync("anna", "GET queries?continuationToken=x", BadRequest);
    }

    [Fact]
    public async Task Erasure_OfAPerson_RemovesAllValuesOfHerQueries()
    {
        var padding = new string('x', QueryHistory.MaxSqlLength);
        await app.SendAsync("analyst", "POST query", OK, "select 'zoe@example.org', 'asthma'");
        await app.SendAsync("analyst", "POST query", BadRequest, "select 'asthma zoe@example.org");
        await app.SendAsync("analyst", "POST query", OK, $"select 'asthma', $$asthma {padding}$$ as x, 'zoe@example.org'");
        await app.SendAsync(
            "analyst", "POST query", OK, """{ "query": "select $e, 'asthma'", "parameters": { "e": "zoe@example.org" } }""");
        await app.SendAsync("analyst", "POST query", OK, "select 'bob@example.org'");

        await app.CliAsync("operator", "subject", "forget", "email=zoe@example.org");

        var queries = await ListAsync("analyst");
        Assert.Equal(5, queries.Count);
        Assert.Equal("select 'bob@example.org'", queries[0].Sql);
        Assert.All(queries, query => Assert.DoesNotMatch("zoe|asthma", query.Sql!));
    }

    [Fact]
    public async Task Sql_OverDataThatMayNotBeReadHere_IsWithheld()
    {
        await app.RunAsync("operator", "create table moved as select 1 as id");
        await app.SendAsync("submitter", "POST query", OK, "from moved");
        await app.SendAsync("submitter", "POST query", OK, "explain from moved");
        await app.SendAsync("submitter", "POST query", OK, "from staff");

        await app.SendAsync("operator", "PUT datasets/moved/policy", OK, """{ "regions": ["eastus"] }""");

        var queries = await ListAsync("submitter");
        Assert.Equal(["from staff", null, null], queries.Select(query => query.Sql));
        Assert.Null((await app.Get<QueryHistory>().ApplyPoliciesAsync(queries[0] with { Region = "eastus" }, default)).Sql);
    }

    [Fact]
    public async Task Records_OfSeveralInstances_ArePagedInOrderAndExpire()
    {
        var time = new FakeTimeProvider();
        var store = new MemoryStore();
        using var own = new QueryBuffer(new ErasureFence(store, time), time, NullLogger<QueryBuffer>.Instance);
        using var other = new QueryBuffer(new ErasureFence(store, time), time, NullLogger<QueryBuffer>.Instance);
        var history = new QueryHistory(store, own, app.Get<ResidencyJudge>(), app.Get<AppRegion>(), time);
        for (var age = 0; age < 20; age++)
        {
            var at = time.GetUtcNow().AddSeconds(-age);
            (age % 3 == 0 ? own : other).Add(new QueryRecord(QuerySegment.NewId(at), at, $"user:{age % 2}", "completed", age, []));
        }

        time.Advance(QueryBuffer.Delay);
        await Poll.UntilAsync(() => history.ListAsync(null, 50, null, default), all => all.Queries.Count == 20);
        await history.SweepAsync(default);
        var ages = new List<int>();
        for (var token = ""; token is not null;)
        {
            var page = await history.ListAsync(null, 3, token, default);
            ages.AddRange(page.Queries.Select(query => (int)query.DurationMs));
            token = page.ContinuationToken;
        }

        Assert.Equal(Enumerable.Range(0, 20), ages);
        time.Advance(QueryHistory.Retention + TimeSpan.FromSeconds(1));
        Assert.Empty((await history.ListAsync(null, 3, null, default)).Queries);
        await history.SweepAsync(default);
        Assert.Empty(await store.ListAsync(QuerySegment.Container, "", default).ToListAsync());
    }

    private async Task<IReadOnlyList<QueryRecord>> ListAsync(string user) =>
        JsonSerializer.Deserialize<QueryPage>(await app.SendAsync(user, "GET queries", OK), Responses.Json)!.Queries;
}
