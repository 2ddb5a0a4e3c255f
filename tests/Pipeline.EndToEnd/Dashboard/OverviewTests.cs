using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>The first page.</summary>
[Collection(DashboardTests.Name)]
public sealed class OverviewTests(DashboardSite site)
{
    private const string BadCast = """{ "kind": "batch", "name": "cast", "query": "select shop::int from receipts" }""";

    [Fact]
    public async Task EmptyApp_OffersFirstSteps_AndIsAllRightWithTheSample()
    {
        await using var app = await RunningApp.StartAsync();
        await using var tab = await site.OpenAsync("", app: app);
        await tab.SeesAsync("This app has no data yet.");
        await tab.LooksRightAsync("overview-empty");

        await tab.Button("Create sample data").ClickAsync();
        await SeesAsync(tab.Labelled("Rows of sample_deliveries"));
        await tab.Link("Overview").ClickAsync();

        await tab.SeesAsync("Everything is all right");
        await SeesAsync(tab.Labelled("Latest results").GetByText("create sample_deliveries"));
    }

    [Fact]
    public async Task Problems_AreListedOnceByTheirCause_WithARemedy_InFourRequests()
    {
        await using var app = await RunningApp.StartAsync();
        await Shops.CreateAsync(app, days: 3);
        await app.EndAsync(await app.SubmitAsync(BadCast));
        var requests = new ConcurrentQueue<string>();

        await using var tab = await site.OpenAsync("", app: app, prepare: page =>
        {
            page.Request += (_, request) => requests.Enqueue(new Uri(request.Url).AbsolutePath);
            return Task.CompletedTask;
        });

        await tab.SeesAsync("3 things need attention");
        Assert.Equal(["/api/datasets", "/api/jobs", "/api/lineage", "/api/me"], requests.Where(IsOfApi).Distinct().Order());
        Assert.Single(requests, "/api/lineage");
        var items = await tab.Labelled("Needs attention").Locator("> li").AllInnerTextsAsync();
        Assert.All(items, item => Assert.Contains("What to do: ", item, StringComparison.Ordinal));
        Assert.Matches(@"^Failed\s+query receipts", items[0]);
        Assert.Matches(@"(?s)^Degraded\s+receipts\b.*market/2026-11-03\.csv.*Also affects revenue_by_shop, revenue_total", items[1]);
        Assert.Matches(@"(?s)^Degraded\s+revenue_by_shop\b.*receipts >= 60.*Also affects revenue_total", items[2]);
        Assert.NotEqual(await ColourAsync(tab, "Failed"), await ColourAsync(tab, "Degraded"));
        await tab.LooksRightAsync("overview");

        static bool IsOfApi(string path) => path.StartsWith("/api/", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Table_ThatAJobFailedToCreate_IsListedAsThatJob_AndCannotBeDeleted()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync("create table words as select 'x' as word");
        await app.EndAsync(await app.SubmitAsync("""
            { "kind": "batch", "name": "bad", "query": "create table bad as select word::int n from words" }
            """));

        await using var overview = await site.OpenAsync("", app: app);
        await using var table = await site.OpenAsync("/datasets/bad", app: app);

        await SeesAsync(overview.Labelled("Needs attention").GetByText("create bad"));
        await SeesAsync(table.Link("Last job"));
        await Assertions.Expect(table.Button("Delete")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Files_AreListedWhenStale_AndRecurringOnesWhenEditedOrDeleted()
    {
        await site.AppAsync();
        var reports = Directory.CreateTempSubdirectory("pipeline-reports-");
        try
        {
            await using var app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
            {
                ["PipelineConnections:reports:directory"] = reports.FullName,
                ["PipelineConnections:reports:writable"] = "true",
            });
            await app.ExecuteAsync("create table sales as from range(3)", "create table stock as from range(3)");
            foreach (var name in new[] { "edited", "gone" })
            {
                var export = $"copy sales to 'reports:{name}.csv'";
                var spec = JsonSerializer.Serialize(new { kind = "batch", name, query = export, schedule = "0 0 1 1 *" });
                using var scheduled = await app.PostAsync(spec, "api/jobs");
                scheduled.EnsureSuccessStatusCode();
                await app.ExecuteAsync(export);
            }

            await app.ExecuteAsync([.. Enumerable.Range(1, 2).Select(day => $"copy stock to 'reports:day{day}.csv'")]);
            await app.ExecuteAsync("insert into stock values (7)");
            foreach (var name in new[] { "edited.csv", "day2.csv" })
                await File.WriteAllTextAsync(Path.Combine(reports.FullName, name), "x");
            foreach (var name in new[] { "gone.csv", "day1.csv" }) File.Delete(Path.Combine(reports.FullName, name));

            await using var tab = await site.OpenAsync("", app: app);

            await tab.SeesAsync("3 things need attention");
            var items = await tab.Labelled("Needs attention").Locator("> li").AllInnerTextsAsync();
            Assert.Matches(@"(?s)^Stale\s+the file reports:day2.*has changed.*modified.*has edits.*delete its job\.$", items[0]);
            Assert.Matches(@"(?s)^Missing\s+the file reports:gone.*deleted or moved.*What to do: Run its job again", items[1]);
            Assert.Matches(@"(?s)^Unknown\s+the file reports:edited.*modified or replaced.*What to do: If the file has edits", items[2]);
            await tab.LooksRightAsync("overview-files");
        }
        finally
        {
            reports.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Schedules_AreListedWithoutTheirJobs_AndAStaleSnapshotIsNot()
    {
        const string Lineage = """
            { "nodes": [
                { "id": "external/a", "kind": "external", "name": "old", "inputs": [], "state": "Stale",
                  "file": { "path": "lake:old.csv", "status": "Unchanged", "kind": "Snapshot" } },
                { "id": "datasets/v", "kind": "materialized view", "name": "v", "inputs": [], "state": "Stale", "schedules": ["resting"] },
                { "id": "datasets/t", "kind": "dataset", "name": "t", "inputs": [], "state": "Failed", "schedules": ["loads"] }],
              "schedules": [
                { "name": "checks", "status": "Active", "last": { "jobId": "long-ago", "status": "Failed", "error": "2 rows are bad." } },
                { "name": "loads", "status": "Active", "last": { "status": "Failed", "error": "No connection." } },
                { "name": "resting", "status": "Paused", "last": { "status": "Failed", "error": "Known." } }] }
            """;

        await using var tab = await site.OpenAsync("", prepare: async page =>
        {
            await page.RouteAsync("**/api/lineage", route => route.FulfillAsync(new() { Body = Lineage }));
            await page.RouteAsync("**/api/jobs?*", route => route.FulfillAsync(new() { Body = """{ "jobs": [] }""" }));
        });

        await tab.SeesAsync("3 things need attention");
        var items = await tab.Labelled("Needs attention").Locator("> li").AllInnerTextsAsync();
        Assert.Matches(@"(?s)^Failed\s+t\b.*Its schedule.*run its schedule loads now", items[0]);
        Assert.Matches(@"(?s)^Failed\s+checks\s+schedule.*2 rows are bad", items[1]);
        Assert.Matches(@"(?s)^Stale\s+v\b.*Resume its schedule resting", items[2]);
    }

    [Fact]
    public async Task Reader_SeesNothingOfClosedTables_NorOfTheirJobs()
    {
        await using var app = await RunningApp.StartAsync();
        using var added = await app.PostAsync("""{ "role": "reader" }""", "api/users/anna");
        using var other = await app.PostAsync("""{ "role": "analyst" }""", "api/users/ben");
        var key = (await added.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("key").GetString();
        await Shops.CreateAsync(app, days: 2);
        await app.ExecuteAsync("grant select on receipts to ben", "create table holidays as select 1 as n");
        await app.EndAsync(await app.SubmitAsync(BadCast));

        await using var tab = await site.OpenAsync(
            "", withKey: false, page => page.AddInitScriptAsync($"localStorage.setItem('pipeline-key', '{key}')"), app);

        await tab.SeesAsync("Everything is all right");
        await tab.SeesAsync("create holidays");
        Assert.DoesNotMatch("receipts|revenue|market", await tab.Page.InnerTextAsync("main"));

        await tab.Link("create holidays").ClickAsync();
        await SeesAsync(tab.Labelled("Progress"));
        Assert.DoesNotMatch("Run again|Delete|Edit as new", await tab.Page.InnerTextAsync("main"));
        await tab.Page.RouteAsync("**/api/lineage", route => route.FulfillAsync(new() { Body = """{ "nodes": [] }""" }));
        await tab.GoAsync("/lineage");
        await tab.SeesAsync("Nothing here is visible to you yet");
    }

    [Fact]
    public async Task StatesThatCannotBeRead_AreNeverAllRight()
    {
        var failure = new RouteFulfillOptions { Status = 503, Json = new { detail = "Storage does not respond." } };

        await using var tab =
            await site.OpenAsync("", prepare: page => page.RouteAsync("**/api/lineage", route => route.FulfillAsync(failure)));

        await tab.SeesAsync("Storage does not respond.");
        await SeesAsync(tab.Labelled("Running").GetByText("compute reads"));
        Assert.DoesNotContain("all right", await tab.Page.InnerTextAsync("main"), StringComparison.Ordinal);
    }

    private static Task<string> ColourAsync(DashboardPage tab, string state) =>
        tab.Page.Locator(".pill", new() { HasText = state }).First.EvaluateAsync<string>("pill => getComputedStyle(pill).color");
}
