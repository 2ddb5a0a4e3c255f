using System.Text.Json;
using ClosedXML.Excel;
using Pipeline.Jobs;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Everything that shows a report shows the same health.</summary>
[Trait("Tier", "Full")]
public sealed class TableHealthTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task RejectedFile_ShowsDownstream_WithoutNamesThatTheReaderMayNotSee()
    {
        var folder = new DeliveryFolder(_cluster, "secret");
        var key = await _cluster.AddUserAsync("manager", "analyst");
        await folder.DeliverAsync("a.csv", "shop,amount\n1,10\n");
        await _session.RunAsync(
            "revoke all on secret from public", "create materialized view daily as from secret", "create table monthly as from daily",
            "create view shown as from monthly", "grant select on monthly to manager");

        await folder.DeliverAsync("secret.csv", "shop,total\n2,20\n");

        Assert.Contains("'secret.csv'", Assert.Single((await folder.QueryAsync("from shown")).Warnings!), StringComparison.Ordinal);
        var warning = Assert.Single((await folder.QueryAsync("from monthly", key)).Warnings!);
        Assert.StartsWith("Rows may be missing: a source has", warning, StringComparison.Ordinal);
        foreach (var route in (string[])["datasets", "datasets/monthly", "lineage"])
        {
            var seen = $"{await folder.SendAsync<JsonElement>(HttpMethod.Get, route, key: key)}";
            Assert.Contains("a source has", seen, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", seen, StringComparison.Ordinal);
        }

        Assert.Empty((await folder.QueryAsync("from information_schema.files where table_name = 'secret'", key)).Rows);
        Assert.Equal(HealthCause.UnloadedFiles, Assert.Single((await Health().FindWatchedAsync(default))["daily"]).Cause);
        await _session.RunAsync("copy monthly to 'lake:monthly.xlsx'");
        using var workbook = new XLWorkbook(Path.Combine(_cluster.Lake, "monthly.xlsx"));
        Assert.Equal(warning, workbook.Worksheet(1).Cell("A2").GetText());
        Assert.Equal(["table", "monthly"], workbook.Worksheet("Sources").Column(1).CellsUsed().Select(cell => cell.GetText()));
    }

    [Fact]
    public async Task Query_OfATableWithALongLineage_MakesNoRequestsForItsSources()
    {
        var session = new ClusterSession(_cluster) { Host = _cluster.Hosts[0] };
        await session.RunAsync("create table step0 as select 1 as n");
        for (var i = 1; i <= 3; i++) await session.RunAsync($"create table step{i} as from step{i - 1}");
        await _cluster.SettleAsync();
        await session.RunAsync("from step3");
        _cluster.Storage.TakeRequests();

        await session.RunAsync("from step3 where n > 0");

        Assert.DoesNotContain(_cluster.Storage.TakeRequests(), request => request.Path.Contains("step0/_delta", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Subscription_RunsAfterADeletedFile_AndFailsVisiblyIfItCannotStart()
    {
        var folder = new DeliveryFolder(_cluster, "tills");
        await folder.DeliverAsync("a.csv", "shop,amount\n1,10\n");
        await folder.SubscribeAsync("till-total", "create or replace table till_total as select sum(amount)::int as n from tills");
        await folder.DeliverAsync("wrong.csv", "shop,amount\n2,1000000\n");
        await folder.RunSubscriptionsAsync();
        Assert.Equal("1000010", await _session.RunAsync("from till_total"));

        await folder.DeleteFileAsync("wrong.csv");
        await folder.LoadAsync();
        await folder.RunSubscriptionsAsync();
        Assert.Equal("10", await _session.RunAsync("from till_total"));

        await _session.RunAsync("alter table tills rename column amount to total");
        await folder.DeliverAsync("b.csv", "shop,total\n3,5\n");
        await folder.RunSubscriptionsAsync();
        Assert.Equal("Failed", (await folder.DescribeAsync("till_total")).Health);
        Assert.Contains((await folder.SendAsync<JobPage>(HttpMethod.Get, "jobs?status=Failed")).Jobs, job => job.Name == "till-total");
    }

    [Fact]
    public async Task Checks_WarnAndSetRowsAside_AndKeepTheirCounts()
    {
        const string Counts = "select action, violations from information_schema.check_results where table_name = 'clean'";
        var folder = new DeliveryFolder(_cluster, "clean");
        await _session.RunAsync(
            "create table raw as from (values (1, 5), (2, -5), (3, null)) t(shop, n)", "revoke all on raw from public", """
            create materialized view clean partitioned by (shop) check (n > 0) on violation quarantine
            check (count(distinct shop) = 3) on violation warn check (max(n) < 9) as from raw
            """);
        Assert.Equal("1 3", await _session.RunAsync("select shop from clean"));
        Assert.Equal("2:-5:n > 0", await _session.RunAsync("select shop, n, failed_check from clean_quarantine"));
        Assert.Equal("fail:0 quarantine:1 warn:1", await _session.RunAsync(Counts));
        Assert.Equal(2, (await folder.DescribeAsync()).Warnings!.Count);
        _cluster.ExpireCaches();
        await shared.Analyst.FailAsync("from clean_quarantine");

        await _session.RunAsync("update raw set n = 10 where shop = 2");
        await _session.FailAsync("refresh materialized view clean");
        await _session.RunAsync("update raw set n = 1 where shop = 2", "refresh materialized view clean");

        Assert.Equal("fail:0 quarantine:0 warn:0", await _session.RunAsync(Counts));
        Assert.Equal("", await _session.RunAsync("from clean_quarantine"));
        Assert.Null((await folder.DescribeAsync()).Health);
    }

    [Fact]
    public async Task Check_OverTheRecordOfFiles_AsksWhetherAllShopsHaveDelivered()
    {
        const string Spec = """
            { "kind": "batch", "name": "all", "query": "from information_schema.files where table_name = 'arrived' and state = 'loaded'",
              "checks": ["count(*) = 2"], "output": { "dataset": "arrivals" } }
            """;
        var folder = new DeliveryFolder(_cluster, "arrived");
        await folder.DeliverAsync("1.csv", "shop,n\n1,1\n");
        Assert.Contains("the table as a whole", $"{await _session.SendAsync(HttpMethod.Post, "jobs", Spec)}", StringComparison.Ordinal);

        await folder.DeliverAsync("2.csv", "shop,n\n2,1\n");

        Assert.Equal(new Reply.Done(), await _session.SendAsync(HttpMethod.Post, "jobs", Spec));
    }

    private TableHealth Health() => new(_cluster.AnyHost().Get<Pipeline.Storage.DatasetCatalog>());
}
