using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Schedules and their runs.</summary>
[Collection(DashboardTests.Name)]
[Trait("Tier", "Long")]
public sealed class SchedulePageTests(DashboardSite site)
{
    [Fact]
    public async Task Schedule_WithALongError_KeepsItsButtonsInSight()
    {
        var json = $$"""
            { "schedules": [{ "name": "nightly", "kind": "batch", "schedule": "0 6 * * *", "timeZone": "UTC", "status": "Active",
              "last": { "time": "2026-01-01T06:00:00Z", "jobId": "j", "status": "Failed", "error": "{{new string('x', 900)}}" } }] }
            """;
        await using var tab = await site.OpenAsync("/jobs", prepare: page =>
            page.RouteAsync("**/api/schedules", route => route.FulfillAsync(new() { ContentType = "application/json", Body = json })));

        foreach (var width in new[] { 1280, 800, 390 })
        {
            await tab.Page.SetViewportSizeAsync(width, 800);
            var button = (await tab.Button("Delete nightly").BoundingBoxAsync())!;
            Assert.InRange(button.X + button.Width, 0, width);
        }
    }

    [Fact]
    public async Task Schedule_ThatFails_IsEditedAndListsBothRuns()
    {
        await using var app = await RunningApp.StartAsync();
        using var created = await app.PostAsync("""
            { "kind": "batch", "name": "Every leap year", "schedule": "0 0 29 2 *", "parameters": { "id": 9007199254740993 },
              "query": "select $id as id, ('oops' || range)::int as n from range(1)" }
            """, "api/jobs?id=leap");
        await using var tab = await site.OpenAsync("/jobs", app: app);
        await tab.Link("leap").ClickAsync();
        await tab.SeesAsync("No runs yet.");
        await tab.Button("Run now leap").ClickAsync();
        await SeesAsync(tab.Labelled("Runs of leap").GetByText("oops0"));

        await tab.Link("Edit").ClickAsync();
        await SeesAsync(tab.Page.GetByText("Valid", new() { Exact = true }));
        var spec = await tab.Page.InputValueAsync("#spec");
        Assert.Contains("\"id\": 9007199254740993", spec, StringComparison.Ordinal);
        await tab.Page.FillAsync("#spec", spec.Replace("oops", "1", StringComparison.Ordinal));
        await tab.Button("Save schedule").ClickAsync();
        await tab.Button("Run now leap").ClickAsync();

        await SeesAsync(tab.Labelled("Runs of leap").GetByText("Completed"));
        Assert.Equal(["Completed", "Failed"], await tab.Labelled("Runs of leap").Locator(".pill").AllInnerTextsAsync());
        await tab.LooksRightAsync("schedule");
    }

    [Fact]
    public async Task View_ThatIsEdited_KeepsItsScheduleRunsAndFreshnessTarget()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(
            "create table raw as from range(3)", "create materialized view total schedule '0 0 29 2 *' freshness '2h' as from raw",
            "insert into raw values (7)");
        await using var tab = await site.OpenAsync("/datasets/total", app: app);
        await tab.Link("refresh-total").ClickAsync();
        await tab.Button("Run now refresh-total").ClickAsync();
        await tab.SeesAsync("1 row written");
        await tab.Link("Edit").ClickAsync();
        await tab.Labelled("Time zone").FillAsync("Asia/Tokyo");
        await tab.LooksRightAsync("table-schedule");
        await tab.Button("Save schedule").ClickAsync();

        await tab.Link("Edit").ClickAsync();
        await SeesAsync(tab.Labelled("Statement"));
        await tab.LooksRightAsync("edit-view");
        await tab.Button("Save view").ClickAsync();

        await SeesAsync(tab.Labelled("Overview").GetByText("2h"));
        await tab.SeesAsync("0 0 29 2 * Asia/Tokyo");
        await SeesAsync(tab.Labelled("Runs of refresh-total").GetByRole(AriaRole.Link));
        await tab.LooksRightAsync("view-schedule");
    }
}
