using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Jobs, as a person sees them.</summary>
[Collection(DashboardTests.Name)]
public sealed class JobsViewTests(DashboardSite site)
{
    [Fact]
    public async Task Jobs_SomeThere_ShowsNamesAndHowTheyStand()
    {
        await using var tab = await site.OpenAsync("/jobs");

        await tab.SeesAsync("sales-by-month");
        await tab.SeesAsync("bad-prices");
        await DashboardPage.SeesAsync(tab.Page.Locator(".list-row .pill.good").First);
        await DashboardPage.SeesAsync(tab.Page.Locator(".list-row .pill.bad").First);
        await tab.LooksRightAsync("jobs");
    }

    [Fact]
    public async Task Jobs_FilteredByStatus_ShowsThoseAlone()
    {
        await using var tab = await site.OpenAsync("/jobs");
        await tab.SeesAsync("sales-by-month");

        await tab.Page.GetByLabel("Status").SelectOptionAsync("Failed");

        await tab.Page.Locator(".list-row", new PageLocatorOptions { HasText = "sales-by-month" }).First.WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Detached });
        await tab.SeesAsync("bad-prices");
        Assert.Contains("status=Failed", tab.Page.Url, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Workflow_WithAFailedCheck_ShowsEachStepAndLinksItsJob()
    {
        var app = await site.AppAsync();
        var id = await app.SubmitAsync("""
            { "kind": "workflow", "name": "nightly", "steps": {
              "load": { "query": "select 1" },
              "no-duplicates": { "kind": "check", "query": "select 7 as id", "after": ["load"] },
              "export": { "forEach": { "n": [1, 2, 3] }, "query": "select $n", "after": ["load"] },
              "publish": { "query": "select 2", "after": ["load", "no-duplicates", "export"] } } }
            """);
        await app.EndAsync(id);
        await using (var tab = await site.OpenAsync($"/jobs/{id}"))
        {
            await DashboardPage.SeesAsync(tab.Page.Locator(".dag .node.bad .count", new PageLocatorOptions { HasText = "check · failed" }));
            Assert.Equal(
                ["batch · completed", "check · failed", "batch · completed · 3/3", "batch · skipped"],
                await tab.Page.Locator(".dag .count").AllTextContentsAsync());
            await tab.LooksRightAsync("workflow");

            await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "no-duplicates" }).ClickAsync();
            await tab.SeesAsync("1 row · 1 column");
        }
        // Other tests list the app's jobs.
        (await app.Http.DeleteAsync(new Uri($"api/jobs/{id}?purge=1", UriKind.Relative))).EnsureSuccessStatusCode();
    }

    [Fact]
    public async Task Schedules_OfTheApp_ArePausedAndDeletedThere()
    {
        var app = await site.AppAsync();
        var spec = (await app.Http.GetStringAsync(new Uri($"api/jobs/{(await site.DataAsync()).Batch}/spec", UriKind.Relative))).Trim();
        using var made = await app.PostAsync($$"""{ "schedule": "0 6 1 1 *", "timeZone": "Europe/Berlin", {{spec[1..]}}""", "api/jobs?id=new-year");
        Assert.Equal(System.Net.HttpStatusCode.Created, made.StatusCode);
        await using var tab = await site.OpenAsync("/jobs");
        var row = tab.Page.GetByRole(AriaRole.Region, new PageGetByRoleOptions { Name = "Schedules" }).GetByRole(AriaRole.Row).Last;
        await DashboardPage.SeesAsync(row.GetByText("0 6 1 1 *"));

        await row.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Pause" }).ClickAsync();
        await DashboardPage.SeesAsync(row.GetByText("Paused"));
        await tab.LooksRightAsync("schedules");
        await row.GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Delete" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = "Delete" }).ClickAsync();

        await row.WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Jobs_TenThousand_ScrollsWithNoMoreRowsThanAreInSight()
    {
        await using var tab = await site.OpenAsync("/jobs", prepare: page => page.RouteAsync("**/api/jobs?*", ManyJobs.AnswerAsync));
        await tab.SeesAsync("job 9999");
        var body = tab.Page.Locator(".list-body");

        await body.EvaluateAsync("""
            async body => {
              for (let i = 0; i < 5000 && !body.querySelector('[href$="many-00000"]'); i++) {
                body.scrollTop += 4500;
                await new Promise(requestAnimationFrame);
              }
            }
            """);

        await tab.SeesAsync("job 0");
        Assert.InRange(await tab.Page.Locator(".list-row").CountAsync(), 5, 60);
    }

    [Fact]
    public async Task Job_Completed_ShowsPlanWithItsTasksAndRows()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Batch}");

        await DashboardPage.SeesAsync(tab.Page.Locator(".head", new() { HasText = "query sales" }).GetByText("sales-by-month"));
        await DashboardPage.SeesAsync(tab.Page.Locator(".dag .node.good").Last);
        await tab.SeesAsync("2024-08");
        await tab.SeesAsync("Rows written");
        await tab.SeesAsync("Slowest tasks");
        await tab.LooksRightAsync("job");
    }

    [Fact]
    public async Task Job_DownloadAsCsv_GivesAllRows()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Batch}");

        var download = await tab.DownloadAsync("CSV");

        var lines = (await File.ReadAllLinesAsync(await download.PathAsync())).ToList();
        Assert.Equal("sales-by-month.csv", download.SuggestedFilename);
        Assert.Equal("month,sales,revenue", lines[0]);
        Assert.Equal(1 + DashboardData.Months, lines.Count);
    }

    [Fact]
    public async Task Job_NumbersOfManyDigits_KeepThemAll()
    {
        var app = await site.AppAsync();
        var id = await app.SubmitAsync("""{ "kind": "batch", "name": "digits", "tables": { "sales": "sales" }, "query": "select 9007199254740993 as id, 12345678901234567890.12::decimal(38,2) as exact, 0.1::double as tenth from sales limit 1" }""");
        await app.ResultAsync(id);
        await using var tab = await site.OpenAsync($"/jobs/{id}");
        await tab.SeesAsync("9007199254740993");

        var csv = await tab.DownloadAsync("CSV");
        var json = await tab.DownloadAsync("JSON lines");

        Assert.Equal("9007199254740993,12345678901234567890.12,0.1", (await File.ReadAllLinesAsync(await csv.PathAsync()))[1]);
        Assert.Contains("\"id\":9007199254740993,", await File.ReadAllTextAsync(await json.PathAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_ShownAsChart_DrawsTheRows()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Batch}");

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Chart" }).ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "sales by month" }));
        await tab.AccessibleAsync();
    }

    [Fact]
    public async Task Job_Failed_SaysWhyAndWhatToDo()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Failed}");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Alert).GetByText("a-shop").Or(tab.Page.GetByRole(AriaRole.Alert).GetByText("-shop")).First);
        await tab.LooksRightAsync("job-failed");
    }

    [Fact]
    public async Task Job_RunAgain_IsAnotherJobWithTheSameSpec()
    {
        var data = await site.DataAsync();
        await using var tab = await site.OpenAsync($"/jobs/{data.Batch}");

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Run again" }).ClickAsync();

        // WaitForURLAsync can miss a navigation: https://github.com/microsoft/playwright-dotnet/issues/3364
        await Poll.ValueAsync(() => tab.Page.Url.Split("#/jobs/")[1], id => id != data.Batch);
        await tab.SeesAsync("2024-08");
    }

    [Fact]
    public async Task Job_WhoseSpecHasComments_ShowsThemAndCanBeEditedAsNew()
    {
        var app = await site.AppAsync();
        var id = await app.SubmitAsync("""
            {
              "kind": "batch", "name": "commented", "tables": { "sales": "sales" },
              // No shop sells for less than nothing.
              "query": "select count(*) as n from sales where price > 0",
            }
            """);
        await using var tab = await site.OpenAsync($"/jobs/{id}");

        await tab.Page.GetByText("Submitted spec").ClickAsync();
        await tab.SeesAsync("// No shop sells for less than nothing.");
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "Edit as new" }).ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByText("Valid", new PageGetByTextOptions { Exact = true }));
        Assert.Contains("// No shop sells", await tab.Page.GetByLabel("Spec (JSON").InputValueAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task NewJob_TypedKeyByKey_KeepsTheFocusThroughValidation()
    {
        await using var tab = await site.OpenAsync("/jobs/new");
        var editor = tab.Page.GetByLabel("Spec (JSON");
        await editor.FillAsync("");

        await tab.Page.Keyboard.TypeAsync("""{ "query": """);
        await DashboardPage.SeesAsync(tab.Page.Locator("#verdict .fault"));
        await tab.Page.Keyboard.TypeAsync("\"select 1\" }");

        Assert.Equal("""{ "query": "select 1" }""", await editor.InputValueAsync());
    }

    [Fact]
    public async Task NewJob_TypedWhileAStoredSpecLoads_KeepsWhatWasTyped()
    {
        const string Typed = """{ "kind": "batch", "name": "typed", "query": "select 1" }""";
        var (data, held) = (await site.DataAsync(), new TaskCompletionSource<IRoute>());
        await using var tab = await site.OpenAsync(
            $"/jobs/new?from={data.Batch}", prepare: page => page.RouteAsync("**/spec", route => held.TrySetResult(route)));
        var editor = tab.Page.GetByLabel("Spec (JSON");
        await editor.FillAsync(Typed);
        await DashboardPage.SeesAsync(tab.Page.GetByText("Valid", new PageGetByTextOptions { Exact = true }));

        // The editor validates again once the stored spec has arrived.
        await tab.Page.RunAndWaitForRequestAsync(async () => await (await held.Task).ContinueAsync(), "**/api/jobs/plan");

        Assert.Equal(Typed, await editor.InputValueAsync());
    }

    [Fact]
    public async Task NewJob_StartedTwiceAtOnce_IsOneJob()
    {
        await using var tab = await site.OpenAsync("/jobs/new");
        var starts = 0;
        tab.Page.Request += (_, request) => starts += request.Method == "POST" && request.Url.EndsWith("/api/jobs", StringComparison.Ordinal) ? 1 : 0;
        var editor = tab.Page.GetByLabel("Spec (JSON");
        await editor.FillAsync("""{ "kind": "batch", "name": "once", "tables": { "sales": "sales" }, "query": "select count(*) as n from sales" }""");
        await DashboardPage.SeesAsync(tab.Page.GetByText("Valid", new PageGetByTextOptions { Exact = true }));

        await editor.EvaluateAsync("""
            editor => { for (let i = 0; i < 2; i++) editor.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', ctrlKey: true, bubbles: true, cancelable: true })); }
            """);

        await DashboardPage.SeesAsync(tab.Page.Locator(".head", new() { HasText = "query sales" }).GetByText("once"));
        Assert.Equal(1, starts);
    }

    [Theory]
    [InlineData("/jobs/%", "Job not found")] // no encoding of anything
    [InlineData("/jobs/constructor", "Job not found")] // a word that every object of JavaScript knows
    public async Task Job_AddressThatNothingHas_SaysSo(string address, string said)
    {
        await using var tab = await site.OpenAsync(address);

        await tab.SeesAsync(said);
    }

    [Fact]
    public async Task NewJob_TwoFaults_AreShownAtTheirPlacesAndOnceMendedTheJobStarts()
    {
        await using var tab = await site.OpenAsync("/jobs/new");
        var editor = tab.Page.GetByLabel("Spec (JSON");

        await editor.FillAsync("""
            {
              "kind": "batch",
              "name": "typed",
              "tables": { "sales": "salse" },
              "query": "select count(*) as n from sales",
              "optoins": {}
            }
            """);

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "/optoins · line 6" }));
        await tab.LooksRightAsync("new-job");
        Assert.True(await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Start job" }).IsDisabledAsync());

        await editor.FillAsync("""{ "kind": "batch", "name": "typed", "tables": { "sales": "sales" }, "query": "select count(*) as n from sales" }""");
        await DashboardPage.SeesAsync(tab.Page.GetByText("Valid", new PageGetByTextOptions { Exact = true }));
        await editor.PressAsync("Control+Enter");

        await DashboardPage.SeesAsync(tab.Page.Locator(".head", new() { HasText = "query sales" }).GetByText("typed"));
        await DashboardPage.SeesAsync(tab.Page.Locator(".pill.good").First);
    }
}
