using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>A job shows no more than the table that it writes.</summary>
[Trait("Tier", "Full")]
public sealed class JobDataAccessTests(TeamApp app) : IClassFixture<TeamApp>
{
    private const string Email = "zoe@example.org";

    [Fact]
    public async Task Job_ThatWritesPseudonyms_ShowsRealValuesOnlyToItsOwnerAndOperators()
    {
        await app.AddUserAsync("other", "submitter");
        await RunAsync("before", $"select '{Email}' as email", """, "output": { "dataset": "safe" }""");
        await app.CliAsync("operator", "datasets", "pseudonyms", "safe", "email");
        await RunAsync("insert", $"insert into safe values ('{Email}')");
        await RunAsync("script", $"insert into safe values ('{Email}'); select 1");

        foreach (var route in new[] { "before/result", "before/result?format=csv", "before/spec", "insert/spec", "script/spec" })
        {
            Assert.Contains(Email, await app.SendAsync("submitter", $"GET jobs/{route}", OK), StringComparison.Ordinal);
            await app.SendAsync("operator", $"GET jobs/{route}", OK);
            await app.SendAsync("other", $"GET jobs/{route}", Forbidden);
        }

        await app.SendAsync("reader", "GET jobs/insert/result", OK);
        Assert.DoesNotContain(Email, await app.SendAsync("reader", "GET jobs/script/steps", OK), StringComparison.Ordinal);
        Assert.DoesNotContain(Email, await app.SendAsync("reader", "GET jobs", OK), StringComparison.Ordinal);
        await app.SendAsync("other", "POST jobs/insert/restart", Forbidden);
        await app.RunAsync("operator", "drop table safe");
        await app.SendAsync("reader", "GET jobs/insert/spec", Forbidden);
    }

    [Theory]
    [InlineData("inserting", "insert into inserting (email, n) select e, e::int from (select '{0}' e)")]
    [InlineData("updating", "update updating set n = ('{0}' || n)::int")]
    [InlineData("checked", "insert into checked values ('{0}', -1, '{0}')")]
    [InlineData("keyed", "insert into keyed values ('{0}', 2, '{0}'), ('b', 3, '{0}')")]
    public async Task Error_OfAJobThatWritesPseudonyms_ShowsRealValuesOnlyToItsOwner(string table, string sql)
    {
        await app.RunAsync("submitter", $"create table {table} (email varchar, n int, login varchar unique, check (n > 0 or login = ''))");
        await app.RunAsync("submitter", $"insert into {table} values ('a', 1, 'a')");
        await app.CliAsync("operator", "datasets", "pseudonyms", table, "email");
        var query = sql.Replace("{0}", Email, StringComparison.Ordinal);
        await app.SendAsync("submitter", $"POST jobs?id={table}", Accepted, $$"""{ "kind": "batch", "name": "j", "query": "{{query}}" }""");

        var own = await Poll.UntilAsync(() => app.SendAsync("submitter", $"GET jobs/{table}", OK), job => job.Contains("\"Failed\""));

        Assert.Contains(Email, own, StringComparison.Ordinal);
        Assert.DoesNotContain(Email, await app.SendAsync("reader", "GET jobs", OK), StringComparison.Ordinal);
        Assert.DoesNotContain(Email, await app.SendAsync("reader", $"GET jobs/{table}", OK), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Result_ThatIsADatasetsRows_GivesAReaderOnlyTheFirst()
    {
        const string Rows = "select unnest(range(3000)) as n";
        await RunAsync("written", Rows, """, "output": { "dataset": "numbers" }""");
        await RunAsync("report", Rows);

        await app.SendAsync("reader", "GET jobs/written/result", OK);
        await app.SendAsync("reader", "GET jobs/written/spec", OK);
        foreach (var more in new[] { "format=csv", "top=1001", "continuationToken=1000" })
        {
            await app.SendAsync("reader", $"GET jobs/written/result?{more}", Forbidden);
            await app.SendAsync("analyst", $"GET jobs/written/result?{more}", OK);
            await app.SendAsync("reader", $"GET jobs/report/result?{more}", OK);
        }
    }

    private async Task RunAsync(string id, string sql, string more = "")
    {
        var spec = $$"""{ "kind": "batch", "id": "{{id}}", "name": "{{id}}", "query": "{{sql}}" {{more}} }""";
        await app.SendAsync("submitter", "POST jobs", Accepted, spec);
        await app.CompletedAsync(id);
    }
}
