using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Whole tasks in the dashboard of an empty app, without writing a spec.</summary>
[Collection(DashboardTests.Name)]
public sealed class NewcomerTests(DashboardSite site)
{
    [Fact]
    public async Task Starters_InAnEmptyApp_AreValid()
    {
        await using var app = await RunningApp.StartAsync();
        await using var tab = await site.OpenAsync("/jobs/new", app: app);

        foreach (var view in new[] { "/jobs/new", "/streams/+" })
        {
            await tab.GoAsync(view);
            await DashboardPage.SeesAsync(Button(tab, view == "/jobs/new" ? "grid" : "alerts"));
            await DashboardPage.SeesAsync(Text(tab, "Valid"));
            foreach (var starter in await tab.Page.GetByRole(AriaRole.Group, new() { Name = "Examples" })
                .GetByRole(AriaRole.Button).AllAsync())
            {
                var check = await tab.Page.RunAndWaitForResponseAsync(
                    () => starter.ClickAsync(), response => response.Request.Method != "GET");
                Assert.True(check.Ok, $"{await starter.InnerTextAsync()}: {await check.TextAsync()}");
            }
        }
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Query_SavedAsAScheduledView_IsInTheLineage()
    {
        await using var app = await RunningApp.StartAsync();
        await using var tab = await site.OpenAsync("/lineage", app: app);
        await Button(tab, "Create sample data").ClickAsync();
        await tab.SeesAsync("sample_deliveries");
        await tab.GoAsync("/query");
        await Field(tab, "SQL").FillAsync("select depot, count(*) as trips from sample_deliveries where depot <> 'x' group by depot;");

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Save as view" }).ClickAsync();
        await Field(tab, "Name").FillAsync("By depot");
        await Field(tab, "Kind").SelectOptionAsync("materialized view");
        await Field(tab, "Refresh").SelectOptionAsync("0 6 * * *");
        await tab.SeesAsync("pipeline query 'create materialized view \"By depot\" schedule ");
        await tab.SeesAsync("schedule '0 6 * * *' at time zone");
        await tab.LooksRightAsync("save-view");
        await Button(tab, "Save view").ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new() { Name = "By depot: materialized view, Fresh" }));
        var schedule = Assert.Single((await app.Http.GetFromJsonAsync<ScheduleList>("api/schedules", Responses.Json))!.Schedules);
        Assert.Equal(("0 6 * * *", "[3]"), (schedule.Schedule, await app.QueryAsync("select count(*) from \"By depot\"")));
        await app.ExecuteAsync("create view busy as from \"By depot\" where trips > 333", "delete from sample_deliveries where id = 0");
        await app.QueryAsync("create table broken as select depot::int as n from sample_deliveries");
        await tab.Page.ReloadAsync();
        await tab.SeesAsync("4 items, 2 stale, 1 failed");
        await tab.LooksRightAsync("lineage");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Models_TrainedAndUsedThroughForms_HaveChartsByLabel()
    {
        await using var app = await RunningApp.StartAsync();
        await using var tab = await site.OpenAsync("/training", app: app);
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "New training job" }).ClickAsync();
        await Button(tab, "Create sample data").ClickAsync();

        await Field(tab, "Label").SelectOptionAsync("minutes");
        await Field(tab, "id").UncheckAsync();
        await tab.SeesAsync("pipeline train sample_deliveries --label minutes --name sample-deliveries --model best --exclude id");
        await tab.LooksRightAsync("train");
        await Button(tab, "Train").ClickAsync();
        await tab.Page.WaitForURLAsync("**/#/jobs/*");
        await app.ResultAsync(tab.Page.Url.Split('/')[^1]);
        await app.RunAsync(
            """{ "kind": "training", "name": "d", "data": { "dataset": "sample_deliveries", "label": "depot" }, "epochs": 2 }""");

        await tab.GoAsync("/training");
        foreach (var (label, run) in new[] { ("minutes", "r2"), ("depot", "accuracy") })
            await DashboardPage.SeesAsync(Field(tab, $"Label: {label}").GetByRole(AriaRole.Img, new() { Name = $"{run} by epoch" }));
        await tab.LooksRightAsync("training-labels");

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Score a dataset" }).ClickAsync();
        await Field(tab, "Model").SelectOptionAsync("sample-deliveries");
        await Field(tab, "Dataset").SelectOptionAsync("sample_deliveries");
        await tab.SeesAsync("pipeline submit score-predictions.json");
        await tab.LooksRightAsync("score");
        await Button(tab, "Score").ClickAsync();
        await tab.Page.WaitForURLAsync("**/#/jobs/*");
        await app.ResultAsync(tab.Page.Url.Split('/')[^1]);

        Assert.Equal("[1000,true]", await app.QueryAsync("select count(*), corr(prediction, minutes) > 0.9 from predictions"));

        await tab.GoAsync("/training/sample-deliveries");
        await DashboardPage.SeesAsync(Field(tab, "Importance: km"));
        var depot = await Field(tab, "depot (VARCHAR)").SelectOptionAsync(new SelectOptionValue { Index = 1 });
        await Field(tab, "km (BIGINT)").FillAsync("9000");
        await Button(tab, "Predict").ClickAsync();
        await tab.SeesAsync("The row had a value of 'km' outside the training range");
        await DashboardPage.SeesAsync(Field(tab, "Effect: km"));
        Assert.Equal(depot[0], await Field(tab, "depot (VARCHAR)").InputValueAsync());
        await tab.LooksRightAsync("model-table");
    }

    [Fact]
    public async Task Chart_SeveralColumnsOrSplitByOne_HasASeriesForEach()
    {
        await using var tab = await site.OpenAsync("/query");
        await Field(tab, "SQL")
            .FillAsync("from (values ('a', 'x', 1, 5), ('a', 'y', 2, 6), ('b', 'x', 3, 7)) t(shop, kind, sold, left_over)");
        await Button(tab, "Run").ClickAsync();
        await Button(tab, "Chart").ClickAsync();

        await tab.Page.GetByLabel("Split by").SelectOptionAsync("kind");
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new() { Name = "sold by shop: x, a 1, x, b 3, y, a 2" }));
        await Field(tab, "left_over").CheckAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new() { Name = "sold, left_over by shop" }));
        Assert.Equal(["sold, x", "left_over, x", "sold, y", "left_over, y"], await tab.Page.Locator(".legend span").AllInnerTextsAsync());
        await tab.LooksRightAsync("series");
    }

    private static ILocator Button(DashboardPage tab, string name) =>
        tab.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private static ILocator Field(DashboardPage tab, string label) => tab.Page.GetByLabel(label, new() { Exact = true });

    private static ILocator Text(DashboardPage tab, string text) => tab.Page.GetByText(text, new() { Exact = true });
}
