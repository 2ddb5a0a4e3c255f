using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.DataLineage;
using Pipeline.Tests.InProcess;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>The file of a subscription or a schedule keeps its state and its download, however many jobs have run since.</summary>
[Trait("Tier", "Long")]
public sealed class StandingExportTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task Files_AfterMoreJobsThanTheLineageReads_AreStillStaleAndDownloadable()
    {
        var folder = new DeliveryFolder(_cluster, "sales");
        await folder.DeliverAsync("1.csv", "shop,amount\nn,10\n");
        await _session.RunAsync("create materialized view totals as select sum(amount) as total from sales");
        await folder.SubscribeAsync("book", "copy totals to 'lake:subscribed.xlsx'");
        await SendAsync(HttpMethod.Put, "subscriptions/flow", """
            { "kind": "workflow", "name": "flow", "steps": { "out": { "kind": "batch", "query": "copy totals to 'lake:step.csv'" } } }
            """);
        await RunSubscriptionAsync("totals");
        await SendAsync(HttpMethod.Post, "jobs", """
            { "kind": "batch", "name": "yearly", "query": "copy sales to 'lake:scheduled.csv'", "schedule": "0 0 1 1 *" }
            """);
        await SendAsync(HttpMethod.Post, "schedules/yearly/run", null);
        await _session.RunAsync("copy sales to 'lake:once.csv'", "insert into sales values ('s', 1)");
        await _session.RunAsync("create table codes as select '1' as code");
        await SendAsync(HttpMethod.Post, "jobs", """
            { "kind": "batch", "name": "codes", "schedule": "0 0 1 1 *",
              "query": "copy (select code::int from codes) to 'lake:then-failed.csv'" }
            """);
        await SendAsync(HttpMethod.Post, "schedules/codes/run", null);
        await _session.RunAsync("insert into codes values ('x')");
        _cluster.Clock.Advance(TimeSpan.FromMinutes(1));
        await _session.SendAsync(HttpMethod.Post, "schedules/codes/run");
        await _cluster.SettleAsync();
        // This run is rejected, and has no job.
        await _session.RunAsync("create table brief as select 1 as n");
        await folder.SubscribeAsync("brief", "copy (select n from brief) to 'lake:then-rejected.csv'");
        await RunSubscriptionAsync("brief");
        await _session.RunAsync("create or replace table brief as select 1 as renamed");
        await RunSubscriptionAsync("brief");
        var before = await FilesAsync();

        for (var i = 0; i < 200; i++) await _session.RunJobAsync("select 1");

        string[] expected =
        [
            "once.csv Stale", "scheduled.csv Stale", "step.csv Stale", "subscribed.xlsx Stale", "then-failed.csv Failed",
            "then-rejected.csv Stale",
        ];
        Assert.Equal(expected, before.Select(node => $"{node.Download!.Artifact} {node.State}"));
        // Once its job is old, only the schedule shows the failure.
        var after = await FilesAsync();
        Assert.True(after[3] is { State: LineageState.Stale, Download.Artifact: "then-failed.csv" });
        Assert.Equal(JsonSerializer.Serialize<LineageNode[]>([.. before[1..4], after[3], before[5]]), JsonSerializer.Serialize(after));

        var schedules = (await folder.SendAsync<LineageView>(HttpMethod.Get, "lineage")).Schedules;
        Assert.Equal(["codes Failed", "yearly Completed"], schedules.Select(schedule => $"{schedule.Name} {schedule.Last!.Status}"));

        var users = _cluster.Hosts[0].Services.GetRequiredService<UserKeys>();
        var (anna, ben) = (await users.AddAsync("anna", "analyst", null, default), await users.AddAsync("ben", "analyst", null, default));
        await _session.RunAsync("grant select on sales to anna", "grant select on totals to anna");
        _cluster.Clock.Advance(UserStore.KeptFor);
        // The schedule's file has the rows of a version from before the grant.
        Assert.Equal(
            ["step.csv", "subscribed.xlsx", "then-failed.csv", "then-rejected.csv"],
            (await FilesAsync(anna.Key)).Select(node => node.Download?.Artifact).OfType<string>());
        Assert.Equal("codes", Assert.Single((await folder.SendAsync<LineageView>(HttpMethod.Get, "lineage", key: ben.Key)).Schedules).Name);
        Assert.Equal(["lake:then-failed.csv", "lake:then-rejected.csv"], (await FilesAsync(ben.Key)).Select(node => node.File!.Path));

        async Task RunSubscriptionAsync(string table)
        {
            await ActivatorUtilities.CreateInstance<UploadManifests>(_cluster.Hosts[0].Services).WriteAsync(table, default);
            await folder.RunSubscriptionsAsync();
        }

        async Task<List<LineageNode>> FilesAsync(string? key = null) =>
            [.. (await folder.SendAsync<LineageView>(HttpMethod.Get, "lineage", key: key)).Nodes
            .Where(node => node.Kind == "external").OrderBy(node => node.Name, StringComparer.Ordinal)];
    }

    [Fact]
    public async Task SubscribedExport_ThatHasNeverSucceeded_StaysFailed_UntilItsFileIsWritten()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 1, hosts: 1);
        var (session, folder) = (new ClusterSession(cluster), new DeliveryFolder(cluster, "words"));
        await session.RunAsync("create table words as select 'x' as word");
        await folder.SubscribeAsync("numbers", "copy (select word::int from words) to 'lake:numbers.csv'");
        await ActivatorUtilities.CreateInstance<UploadManifests>(cluster.Hosts[0].Services).WriteAsync("words", default);
        await folder.RunSubscriptionsAsync();

        for (var i = 0; i < 200; i++) await session.RunJobAsync("select 1");

        Assert.Equal("Failed", await folder.LineageStateAsync("the file lake:numbers.csv"));
        await session.RunAsync("copy words to 'lake:numbers.csv'");
        Assert.Equal("Fresh", await folder.LineageStateAsync("the file lake:numbers.csv"));
    }

    private async Task SendAsync(HttpMethod method, string route, string? body)
    {
        Assert.Equal(new Reply.Done(), await _session.SendAsync(method, route, body));
        await _cluster.SettleAsync();
    }
}
