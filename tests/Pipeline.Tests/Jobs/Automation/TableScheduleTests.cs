using System.Text.Json;
using Pipeline.DataLineage;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Governance;
using Pipeline.Tests.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Jobs;

/// <summary>The schedule that a statement gives a table runs as its user, and follows the table.</summary>
[Trait("Tier", "Full")]
public sealed class TableScheduleTests(TeamApp app) : IClassFixture<TeamApp>
{
    private const string Yearly = "schedule '0 0 1 1 *'";

    [Fact]
    public async Task Schedule_FromCreateToDrop_FollowsItsView()
    {
        Assert.StartsWith("CREATE TABLE raw\n", await SqlAsync("create table raw (n int)"), StringComparison.Ordinal);
        await SqlAsync($"create materialized view v {Yearly} freshness '2 days' as from raw");
        await SqlAsync("insert into raw values (1), (2)");

        var job = (await RunDueAsync("refresh-v"))[0];
        Assert.Equal(("user:submitter", 1, 2), (job.Owner, job.Output!.Rows, job.Output.RowsAffected));
        await app.CliAsync("submitter", "schedules", "run", "refresh-v", "--wait");
        await SqlAsync("alter materialized view v set schedule cron '0 6 2 1 *' at time zone 'Europe/Berlin'");
        await app.RunAsync("operator", "alter materialized view v rename to w");

        await app.SendAsync("operator", "GET schedules/refresh-v", NotFound);
        Assert.True(await app.ReadAsync<ScheduleView>("schedules/refresh-w") is { Table: "w", Owner: "user:submitter" });
        Assert.Matches(
            @"nothing written.*\n.*,Completed,\d+,2 rows written \(append refresh\)",
            await app.CliAsync("reader", "schedules", "refresh-w", "--runs", "--output", "csv"));
        Assert.Contains(
            """
            ALTER MATERIALIZED VIEW "w" SET SCHEDULE '0 6 2 1 *' AT TIME ZONE 'Europe/Berlin';
            ALTER MATERIALIZED VIEW "w" SET FRESHNESS '2d';
            """,
            await SqlAsync("show create view w"), StringComparison.Ordinal);
        Assert.Contains(
            (await app.ReadAsync<LineageView>("lineage")).Nodes, node => node is { Schedules: ["refresh-w"], Freshness.Target: "2d" });

        await app.RunAsync("operator", "drop materialized view w");
        Assert.DoesNotMatch("refresh-[vw].json|_freshness/[vw]/", await StoredAsync());
    }

    [Fact]
    public async Task Schedule_OfAClosedView_IsChangedOnlyByItsOwner_AndPausesWithoutThem()
    {
        const string Define = $"create or refresh materialized view pay {Yearly} as from staff";
        await app.AddUserAsync("anna", "submitter");
        await app.RunAsync("anna", Define);
        await app.RunAsync("anna", "grant select, modify on pay to submitter");

        foreach (var action in (string[])["drop schedule", "set schedule every 1 hour", "set freshness '9 days'"])
            await app.SendAsync("submitter", "POST query", Forbidden, $"alter materialized view pay {action}");
        await app.SendAsync("reader", "GET schedules/refresh-pay/runs", Forbidden);
        await app.RunAsync("operator", Define);
        await app.CliAsync("operator", "users", "remove", "anna");
        await app.SendAsync("nobody", "POST tick", OK);
        Assert.Equal("Its owner user:anna was removed.", (await app.ReadAsync<ScheduleView>("schedules/refresh-pay")).PauseReason);

        await app.RunAsync("operator", Define);
        Assert.Equal("user:operator", (await RunDueAsync("refresh-pay"))[0].Owner);
        await app.RunAsync("operator", "alter materialized view pay unset schedule");
        await app.SendAsync("operator", "GET schedules/refresh-pay", NotFound);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Load_InPostgresDialectAndASchema_TakesNewFiles_UntilItsDatasetIsDeleted()
    {
        var name = TableSchedules.NameOf("shop.orders", isView: false);
        await SqlAsync("create schema shop; create table shop.orders (id int); copy staff to 'lake:in/a.csv'");
        string[] statements = ["copy into shop.orders from 'lake:in' schedule '0 0 2 1 *'", $"alter table shop.orders set {Yearly}"];
        foreach (var query in statements)
        {
            var body = JsonSerializer.Serialize(new { query, dialect = "postgres" });
            using var accepted = JsonDocument.Parse(await app.SendAsync("submitter", "POST query", Accepted, body));
            await app.CompletedAsync(accepted.RootElement.GetProperty("id").GetString()!);
        }
        await SqlAsync("copy (select 2 as id) to 'lake:in/b.csv'");

        Assert.Equal("1 row loaded from 1 file", (await RunDueAsync(name))[0].Output!.Summary);
        Assert.Contains("FROM 'lake:in' SCHEDULE '0 0 1 1 *';", await SqlAsync("show create table shop.orders"), StringComparison.Ordinal);

        await app.Get<TableCommitter>().DeleteAsync("shop.orders", default);
        await SqlAsync("create table shop.orders (id int)");
        await app.SendAsync("operator", $"GET schedules/{name}", NotFound);
        await app.SendAsync("nobody", "POST tick", OK);
        Assert.DoesNotContain(name, await StoredAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Schedules_OfStackedViewsInAFolder_TakeTurns()
    {
        const string Define = "create or refresh materialized view";
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["silver.sql"], $"{Define} silver {Yearly} as select random() as r from range(77)");
        await File.WriteAllTextAsync(folder["gold.sql"], $"{Define} gold {Yearly} as from silver");
        Assert.Contains(" 77 ", await app.CliAsync("submitter", "run", folder.Path), StringComparison.Ordinal);

        var jobs = await RunDueAsync("refresh-gold", "refresh-silver");

        Assert.True(jobs[0].UpdatedAt <= jobs[1].CreatedAt);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Schedules_OfASpecAndOfAView_NeverReplaceEachOther()
    {
        const string Spec = """{ "kind": "batch", "name": "refresh-x", "schedule": "0 0 1 1 *", "query": "select 1" }""";
        const string Define = $"create materialized view x {Yearly} as from staff";
        await app.SendAsync("submitter", "POST jobs", Created, Spec);
        await app.SendAsync("submitter", "POST query", BadRequest, Define);
        await app.SendAsync("submitter", "DELETE schedules/refresh-x", NoContent);
        await SqlAsync(Define);
        await app.SendAsync("submitter", "POST jobs", BadRequest, Spec);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Schedule_InheritsTheResidencyOfItsSources()
    {
        await SqlAsync("create table patients as from staff");
        await app.SendAsync("operator", "PUT datasets/patients/policy", OK, """{ "regions": ["westeurope"] }""");

        await SqlAsync($"create materialized view ward {Yearly} freshness '1d' as from patients");

        Assert.Contains("refresh-ward/_policy.json", await StoredAsync(), StringComparison.Ordinal);
        await RunDueAsync("refresh-ward");
    }

    private Task<string> SqlAsync(string sql) => app.CliAsync("submitter", "query", sql);

    private async Task<string> StoredAsync() =>
        string.Join(' ', await app.Get<IObjectStore>().ListAsync("schedules", "", default).Select(file => file.Path).ToListAsync());

    private async Task<List<JobView>> RunDueAsync(params string[] names)
    {
        foreach (var name in names)
            await app.Get<ScheduleStore>().ChangeAsync(name, old => old! with { Through = old.Through.AddYears(-3) }, default);
        var jobs = new List<JobView>();
        foreach (var name in names)
        {
            await app.SendAsync("nobody", "POST tick", OK);
            jobs.Add(await app.CompletedAsync(Assert.Single((await app.ReadAsync<ScheduleRuns>($"schedules/{name}/runs")).Runs).JobId!));
        }
        return jobs;
    }
}
