using ClosedXML.Excel;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.DataLineage;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>Subscribed views and workbooks follow their deliveries, and a workbook says what it was made from.</summary>
[Trait("Tier", "Full")]
public sealed class SubscribedReportTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task Workbook_IsRenewedOnceForARejectedFile_AndNamesItsFolder()
    {
        var folder = new DeliveryFolder(_cluster, "shops");
        await folder.DeliverAsync("north/1.csv", "shop,amount\nn,10\n");
        await _session.RunAsync("create materialized view totals as select shop, sum(amount) as total from shops group by all");
        await folder.SubscribeAsync("book", "copy totals to 'lake:book.xlsx' (widths (shop 100))");
        await folder.DeliverAsync("north/2.csv", "shop,amount\nn,5\n");
        await _session.RunAsync("refresh materialized view totals");
        await Create<UploadManifests>(0).WriteAsync("totals", default);
        await folder.RunSubscriptionsAsync();
        var export = Assert.Single(await JobsAsync("book"));
        Assert.Equal(new Dictionary<string, long> { ["totals"] = 1 }, (await _cluster.GetJobAsync(export.Id)).Output!.VersionsRead);
        Assert.Equal("Fresh", await folder.LineageStateAsync("the file lake:book.xlsx"));

        await folder.CopyAsync("south/1.csv", "shop,total\ns,1\n");
        await folder.DeliverAsync("south/2.csv", "shop,total\ns,2\n");
        await folder.RunSubscriptionsAsync();
        await folder.RunSubscriptionsAsync();

        Assert.Equal(2, (await JobsAsync("book")).Count);
        Assert.Equal("Degraded", await folder.LineageStateAsync("shops"));
        Assert.Equal("Degraded", await folder.LineageStateAsync("the file lake:book.xlsx"));
        using var workbook = new XLWorkbook(Path.Combine(_cluster.Lake, "book.xlsx"));
        Assert.Equal(["Warnings", "Result", "Sources"], workbook.Worksheets.Select(sheet => sheet.Name));
        var rows = workbook.Worksheet("Sources").RowsUsed().Select(row => string.Join('|', row.Cells(1, 4).Select(one => one.GetString())));
        Assert.Equal(
            ["totals|1|this workbook|", "shops|1|totals|", "table|files|folder|names", "shops|2|south|1.csv, 2.csv"], rows.Skip(1));
        var result = workbook.Worksheet("Result");
        Assert.Equal(XLAlignmentHorizontalValues.Right, result.Cell("B1").Style.Alignment.Horizontal);
        Assert.Equal((1, 0, 15), (result.PageSetup.PagesWide, result.PageSetup.PagesTall, result.Cell("B2").GetValue<int>()));
    }

    [Fact]
    public async Task Workbook_OfAWorkflowsStep_IsRenewedOnceForARejectedFile()
    {
        var folder = new DeliveryFolder(_cluster, "kiosks");
        await folder.DeliverAsync("1.csv", "shop,amount\nn,10\n");
        await _session.RunAsync("create materialized view takings as select sum(amount) as total from kiosks");
        Assert.Equal(new Reply.Done(), await _session.SendAsync(HttpMethod.Put, "subscriptions/flow", """
            { "kind": "workflow", "name": "flow", "steps": { "out": { "kind": "batch", "query": "copy takings to 'lake:step.xlsx'" } } }
            """));
        await Create<UploadManifests>(0).WriteAsync("takings", default);
        await folder.RunSubscriptionsAsync();
        Assert.Single(await JobsAsync("flow"));

        await folder.DeliverAsync("2.csv", "shop,total\ns,2\n");
        for (var round = 0; round < 3; round++) await folder.RunSubscriptionsAsync();

        Assert.Equal(2, (await JobsAsync("flow")).Count);
        using var workbook = new XLWorkbook(Path.Combine(_cluster.Lake, "step.xlsx"));
        Assert.Equal("Warnings", workbook.Worksheets.First().Name);
    }

    [Fact]
    public async Task File_ThatIsStaleAndDegraded_SaysBoth()
    {
        var folder = new DeliveryFolder(_cluster, "tills");
        await folder.DeliverAsync("1.csv", "shop,amount\nn,1\n");
        await _session.RunAsync("copy tills to 'lake:tills.csv'");
        await folder.DeliverAsync("2.csv", "shop,amount\nn,2\n");
        await folder.DeliverAsync("3.csv", "shop,total\nn,3\n");
        _cluster.Clock.Advance(TableHealth.CachedFor);

        var lineage = await folder.SendAsync<LineageView>(HttpMethod.Get, "lineage");

        var file = lineage.Nodes.Single(node => node.Name == "the file lake:tills.csv");
        Assert.Equal(LineageState.Degraded, file.State);
        Assert.Matches("^A source has changed since the export.*not loaded", file.Detail);
    }

    [Fact]
    public async Task Refresh_WhileAnotherRuns_StartsAfterIt()
    {
        var folder = new DeliveryFolder(_cluster, "feed");
        await folder.DeliverAsync("1.csv", "shop,amount\nn,1\n");
        await _session.RunAsync("create materialized view fed as select sum(amount) as total from feed");
        await folder.SubscribeAsync("fed", "refresh materialized view fed");
        await _session.RunAsync("insert into feed values ('n', 2)");
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.Path == DeltaPath.Commit("fed", 1));
        await Task.WhenAll(TickAsync(0), TickAsync(1));
        await held.Sent;

        await _session.RunAsync("insert into feed values ('n', 4)");
        await Create<UploadManifests>(0).WriteAsync("feed", default);
        await Create<JobSweep>(0).RunAsync(_cluster.Hub.Client, DateTimeOffset.UnixEpoch, default);
        Assert.Single(await JobsAsync("fed"));
        held.Release();
        await _cluster.SettleAsync();
        await folder.RunSubscriptionsAsync();

        Assert.Equal("7", await _session.RunAsync("from fed"));
        Assert.Equal([JobStatus.Completed, JobStatus.Completed], (await JobsAsync("fed")).Select(job => job.Status));
    }

    [Theory]
    [InlineData("level", "gauge", true)]
    [InlineData("speed", "dial", false)]
    public async Task Change_DuringTheJobOfAnEarlierOne_WaitsAndHasTheLastWord(string source, string report, bool hasStarted)
    {
        await _session.RunAsync($"create table {source} as select 0 n");
        await new DeliveryFolder(_cluster, source).SubscribeAsync(report, $"create or replace table {report} as from {source}");
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT"
            && (hasStarted ? request.Path == DeltaPath.Commit(report, 0) : request.Path.StartsWith("sub-", StringComparison.Ordinal)));
        var first = ChangeAsync(1);
        await held.Sent;
        if (hasStarted) await first;

        await ChangeAsync(2);
        Assert.Equal(hasStarted ? 1 : 0, (await JobsAsync(report)).Count);
        held.Release();
        await first;
        await _cluster.SettleAsync();
        await TickAsync(1);
        await _cluster.SettleAsync();

        Assert.Equal("2", await _session.RunAsync($"from {report}"));

        async Task ChangeAsync(int n)
        {
            _cluster.Clock.Advance(TimeSpan.FromSeconds(2));
            await _session.RunAsync($"update {source} set n = {n}");
            await Create<UploadManifests>(0).WriteAsync(source, default);
            await Create<JobSweep>(0).RunAsync(_cluster.Hub.Client, DateTimeOffset.UnixEpoch, default);
        }
    }

    private T Create<T>(int host) => ActivatorUtilities.CreateInstance<T>(_cluster.Hosts[host].Services);

    private Task TickAsync(int host) => Create<ViewSubscriptions>(host).RunAsync(new TimerInfo(), _cluster.Hub.Client, default);

    private async Task<List<JobView>> JobsAsync(string name)
    {
        var page = await new DeliveryFolder(_cluster, "").SendAsync<JobPage>(HttpMethod.Get, "jobs");
        return [.. page.Jobs.Where(job => job.Name == name)];
    }
}
