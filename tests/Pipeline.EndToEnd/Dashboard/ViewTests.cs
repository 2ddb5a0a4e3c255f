using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Playwright;
using Pipeline.Grid;
using Pipeline.Grid.State;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Datasets, streams, training, simulation and grid, as a person sees them.</summary>
[Collection(DashboardTests.Name)]
public sealed class ViewTests(DashboardSite site)
{
    [Fact]
    public async Task Datasets_SomeThere_ListsThemWithTheirSizes()
    {
        await using var tab = await site.OpenAsync("/datasets");

        await DashboardPage.SeesAsync(Row(tab, "sales").GetByText("month"));
        await DashboardPage.SeesAsync(Row(tab, "sales").GetByText("214,000"));
        await DashboardPage.SeesAsync(Row(tab, "shapes"));
        await tab.LooksRightAsync("datasets");
    }

    [Fact]
    public async Task Dataset_Partitioned_ShowsColumnsPartitionsAndRows()
    {
        await using var tab = await site.OpenAsync("/datasets/sales");

        await tab.SeesAsync("b-shop");
        await Button(tab, "Profile").ClickAsync();
        await DashboardPage.SeesAsync(tab.Labelled("Columns").Locator("tr", new() { HasText = "sold_at" }).GetByText("TIMESTAMP"));
        await tab.LooksRightAsync("dataset");
        await Button(tab, "Files").First.ClickAsync();
        await DashboardPage.SeesAsync(Row(tab, "month=2024-08").GetByText("32,000"));
        await Button(tab, "Files").Last.ClickAsync();
        await tab.SeesAsync("month=2024-01/part-0.parquet");
    }

    [Fact]
    public async Task Stream_WithEvents_ShowsWindowsAlertsAndDeadLetters()
    {
        await using var tab = await site.OpenAsync("/streams");
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = DashboardData.Stream }).ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "mean_price by window" }));
        await DashboardPage.SeesAsync(tab.Page.Locator(".pill.warn", new PageLocatorOptions { HasText = "dear" }).First);
        await tab.SeesAsync("no JSON at all");
        await tab.LooksRightAsync("stream");
        await Button(tab, "Table").ClickAsync();
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Columnheader, new PageGetByRoleOptions { Name = "mean_price" }));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Audit_OfThisApp_ShowsWhoDidWhatAndFindsIt()
    {
        await using var tab = await site.OpenAsync("/audit");
        var rows = tab.Page.Locator("tbody tr");

        await tab.SeesAsync("none modified or missing");
        await DashboardPage.SeesAsync(rows.Filter(new LocatorFilterOptions { HasText = "datasets/sales" }).First);
        await tab.LooksRightAsync("audit");
        await tab.Page.GetByLabel("Search these records").FillAsync("datasets/SHAPES");
        await DashboardPage.SeesAsync(rows.Filter(new LocatorFilterOptions { HasText = "datasets/shapes" }).First);
        Assert.Equal(0, await rows.Filter(new LocatorFilterOptions { HasText = "datasets/sales" }).CountAsync());
    }

    [Fact]
    public async Task Streams_SomeThere_ListsThem()
    {
        await using var tab = await site.OpenAsync("/streams");

        await DashboardPage.SeesAsync(Row(tab, DashboardData.Stream).GetByText("Running"));
        await tab.LooksRightAsync("streams");
    }

    [Fact]
    public async Task Training_TwoRuns_DrawsTheirCurvesTogether()
    {
        await using var tab = await site.OpenAsync("/training");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "accuracy by epoch" }));
        Assert.Equal(2, await tab.Page.Locator(".chart").First.Locator(".series").CountAsync());
        await tab.LooksRightAsync("training");
    }

    [Fact]
    public async Task Training_Job_ShowsLossAndConfusionMatrix()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Training}");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "Loss by epoch" }));
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Region, new PageGetByRoleOptions { Name = "Confusion matrix" }).GetByRole(AriaRole.Rowheader, new LocatorGetByRoleOptions { Name = "upright" }));
        await tab.SeesAsync("kept from epoch");
        await tab.LooksRightAsync("training-job");
    }

    [Fact]
    public async Task Model_DrawnAt_ReadsTheDrawing()
    {
        await using var tab = await site.OpenAsync("/training/shapes");
        var pad = (await tab.Page.Locator("canvas").BoundingBoxAsync())!;

        await tab.Page.Mouse.MoveAsync(pad.X + (pad.Width / 2), pad.Y + 20);
        await tab.Page.Mouse.DownAsync();
        await tab.Page.Mouse.MoveAsync(pad.X + (pad.Width / 2), pad.Y + pad.Height - 20, new MouseMoveOptions { Steps = 12 });
        await tab.Page.Mouse.UpAsync();

        await DashboardPage.SeesAsync(tab.Page.Locator("#verdict", new PageLocatorOptions { HasText = "upright" }));
        await tab.LooksRightAsync("model");
    }

    [Fact]
    public async Task Simulation_WithFrames_PlaysThemAndShowsItsFigures()
    {
        await using var tab = await site.OpenAsync("/simulation");
        var range = tab.Page.GetByRole(AriaRole.Slider, new PageGetByRoleOptions { Name = "Frame" });
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "fastest by step" }));
        await tab.Page.WaitForFunctionAsync("() => document.querySelector('.player img')?.naturalWidth > 0");
        Assert.Equal("20", await range.GetAttributeAsync("max"));

        await range.FillAsync("3");
        await tab.SeesAsync("4 / 21");
        await Button(tab, "Play").ClickAsync();

        // A frame is in sight for a twelfth of a second: looked at whenever the page is drawn, none is missed.
        await tab.Page.WaitForFunctionAsync("() => document.querySelector('.player .hint').textContent.startsWith('9 / 21')");
        await Button(tab, "Pause").ClickAsync();
        await tab.LooksRightAsync("simulation");
    }

    [Fact]
    public async Task Grid_NoVolunteersYet_SaysHowToBegin()
    {
        await using var tab = await site.OpenAsync("/grid", prepare: async page =>
        {
            await Answer(page, "statistics", """
                { "jobs": 0, "units": 0, "unitsDone": 0, "unitsAssimilated": 0, "unitsFailed": 0, "unsent": 0, "inProgress": 0, "valid": 0, "invalid": 0, "inconclusive": 0,
                  "tooLate": 0, "errors": 0, "noReply": 0, "abandoned": 0, "hosts": 0, "hostsActive": 0, "volunteers": 0, "credit": 0, "versions": [] }
                """);
            await Answer(page, "leaderboard", """{ "rows": [] }""");
            await Answer(page, "hosts", """{ "hosts": [] }""");
            await page.RouteAsync("**/api/jobs?*", route => route.FulfillAsync(new RouteFulfillOptions { ContentType = "application/json", Body = """{ "jobs": [] }""" }));
        });

        await tab.SeesAsync("No volunteers yet");
        await tab.LooksRightAsync("grid-empty");
    }

    [Fact]
    public async Task Grid_WithVolunteers_ShowsUnitsHostsAndLeaderboard()
    {
        await using var tab = await site.OpenAsync("/grid");

        await tab.SeesAsync("Ada");
        await DashboardPage.SeesAsync(Row(tab, "Bob"));
        await DashboardPage.SeesAsync(Row(tab, "linux-x64"));
        var valid = JsonElement.Parse(await (await site.AppAsync()).Http.GetStringAsync(new Uri("api/grid/statistics", UriKind.Relative))).GetProperty("valid").GetInt64();
        Assert.Equal(44, valid);
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = $"{valid} valid" }));
        await tab.LooksRightAsync("grid");
    }

    [Fact]
    public async Task Grid_JobsThatHaveEnded_AreShownWithWhatTheyDid()
    {
        var did = GridProgress.Statistics(Tally.None with { Units = 1_200, Done = 1_198, Failed = 2, Valid = 2_396, Errors = 7 });
        var ended = new JobView("signals-1", "grid", "signals", JobStatus.Completed, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow, null, new JobOutput([], "results", [], 1, 53_210, 1, did), null);
        await using var tab = await site.OpenAsync("/grid", prepare: page => page.RouteAsync("**/api/jobs?kind=grid*", route =>
            route.FulfillAsync(new RouteFulfillOptions { ContentType = "application/json", Body = JsonSerializer.Serialize(new JobPage([ended], null), Responses.Json) })));

        await DashboardPage.SeesAsync(Row(tab, "signals").GetByText("1,198 / 1,200"));
        await DashboardPage.SeesAsync(Row(tab, "signals").GetByText("53.2K"));
    }

    private static Task Answer(IPage page, string what, string json) =>
        page.RouteAsync($"**/api/grid/{what}*", route => route.FulfillAsync(new RouteFulfillOptions { ContentType = "application/json", Body = json }));

    [Fact]
    public async Task Stream_WatchedForLong_KeepsNothingThatItShowsNoMore()
    {
        await using var tab = await site.OpenAsync($"/streams/{DashboardData.Stream}", prepare: page => page.Clock.InstallAsync());
        await tab.SeesAsync("Throughput");
        var browser = await tab.Context.NewCDPSessionAsync(tab.Page);
        await browser.SendAsync("Performance.enable");
        var states = StateResponses(tab);
        await LookAsync(tab, states, 5);
        var before = await ElementsAsync(browser);

        await LookAsync(tab, states, 60);

        // Three charts of some forty elements are drawn anew at each look.
        Assert.InRange(await ElementsAsync(browser), 1, before + 1_000);
    }

    // One handler for all responses: Playwright removes a wait's handler on another thread, which can drop that of the next wait.
    private static ChannelReader<IResponse> StateResponses(DashboardPage tab)
    {
        var responses = Channel.CreateUnbounded<IResponse>();
        tab.Page.Response += (_, response) =>
        {
            if (response.Url.EndsWith("/state", StringComparison.Ordinal))
                responses.Writer.TryWrite(response);
        };
        return responses.Reader;
    }

    private static async Task LookAsync(DashboardPage tab, ChannelReader<IResponse> states, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await tab.Page.Clock.RunForAsync(1_000);
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            await states.ReadAsync(timeout.Token);
        }
    }

    // All that the browser holds for the page, whether it is shown or not.
    private static async Task<double> ElementsAsync(ICDPSession browser)
    {
        // If the page draws between a collection and its count, that has a second copy of the page.
        return Math.Min(await CountAsync(), Math.Min(await CountAsync(), await CountAsync()));

        async Task<double> CountAsync()
        {
            await browser.SendAsync("HeapProfiler.collectGarbage");
            var metrics = (await browser.SendAsync("Performance.getMetrics"))!.Value.GetProperty("metrics").EnumerateArray();
            return metrics.First(metric => metric.GetProperty("name").GetString() == "Nodes").GetProperty("value").GetDouble();
        }
    }

    private static ILocator Row(DashboardPage tab, string text) => tab.Page.Locator("tbody tr", new PageLocatorOptions { HasText = text }).First;

    private static ILocator Button(DashboardPage tab, string name) => tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = name, Exact = true });
}
