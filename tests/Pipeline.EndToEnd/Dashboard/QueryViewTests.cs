using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>SQL in the page, as a person writes it.</summary>
[Collection(DashboardTests.Name)]
public sealed class QueryViewTests(DashboardSite site)
{
    [Fact]
    public async Task Query_WrittenWithCompletion_GivesRowsAChartAndItsPlan()
    {
        await using var tab = await site.OpenAsync("/query");
        await DashboardPage.SeesAsync(tab.Page.Locator("summary", new PageLocatorOptions { HasText = "sales" }));
        await Editor(tab).ClickAsync();

        await tab.Page.Keyboard.TypeAsync("select month, count(*) as n from sa");
        await DashboardPage.SeesAsync(Completion(tab, "sales"));
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.TypeAsync(" where pri");
        await DashboardPage.SeesAsync(Completion(tab, "price"));
        await tab.Page.Keyboard.PressAsync("ArrowDown");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.Page.Keyboard.TypeAsync(" > 0\ngroup by month order by month");
        Assert.Equal("select month, count(*) as n from sales where price > 0\ngroup by month order by month", await Editor(tab).InputValueAsync());
        await tab.Page.Keyboard.PressAsync("Control+Enter");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Cell, new PageGetByRoleOptions { Name = "2024-08" }));
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Show plan" }).ClickAsync();
        await tab.SeesAsync("One task reads");
        await tab.LooksRightAsync("query");
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Chart" }).ClickAsync();
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "n by month" }));
    }

    [Fact]
    public async Task History_OfAQuery_OpensItInTheEditor()
    {
        const string Sql = "select '<b>recorded</b>' as word";
        await using var tab = await site.OpenAsync("/query");
        await Editor(tab).FillAsync(Sql);
        await Editor(tab).PressAsync("Control+Enter");
        await tab.SeesAsync("1 row ·");
        await Editor(tab).FillAsync("");

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "History" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = Sql }).ClickAsync();

        Assert.Equal(Sql, await Editor(tab).InputValueAsync());
        await tab.LooksRightAsync("query-history");
    }

    [Fact]
    public async Task Query_ChartOverDays_NamesThem()
    {
        await using var tab = await site.OpenAsync("/query");
        await Editor(tab).FillAsync("select sold_at::date as day, count(*) as n from sales where month = '2024-02' group by day order by day");
        await Editor(tab).PressAsync("Control+Enter");

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Chart" }).ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.Locator(".chart .axis").GetByText("Feb").First);
    }

    [Theory]
    [InlineData("\n\nselect shop,\n  prise from sales", "prise", "line 2, column 3")]
    [InlineData("select * from salse", "salse", "Did you mean 'sales'?")]
    public async Task Query_WrongWord_IsUnderlinedAndExplained(string sql, string word, string said)
    {
        await using var tab = await site.OpenAsync("/query");

        await Editor(tab).FillAsync(sql);
        await Editor(tab).PressAsync("Control+Enter");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Alert).GetByText(said));
        Assert.Equal(word, await tab.Page.Locator(".sql-fault").InnerTextAsync());
        Assert.Equal(sql.IndexOf(word, StringComparison.Ordinal), await Editor(tab).EvaluateAsync<int>("editor => editor.selectionStart"));
    }

    [Fact]
    public async Task Query_SavedByName_IsOpenedAgainAfterAReload()
    {
        await using var tab = await site.OpenAsync("/query");
        await Editor(tab).FillAsync("select count(*) from sales");
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Save", Exact = true }).ClickAsync();
        await tab.Page.GetByLabel("Name").FillAsync("All <b>sales</b>");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Editor(tab).FillAsync("select 1 as one");
        await tab.Page.ReloadAsync();
        Assert.Equal("select 1 as one", await Editor(tab).InputValueAsync());

        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Saved" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "All <b>sales</b>", Exact = true }).ClickAsync();

        Assert.Equal("select count(*) from sales", await Editor(tab).InputValueAsync());
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Delete query" }).ClickAsync();
        await tab.SeesAsync("Saved queries are stored in this browser.");
    }

    [Fact]
    public async Task Query_AHundredThousandRows_ScrollsWithNoMoreRowsThanAreInSight()
    {
        await using var tab = await site.OpenAsync("/query");
        await Editor(tab).FillAsync("select row_number() over () as line, * from sales limit 100000");
        await Editor(tab).PressAsync("Control+Enter");
        await tab.SeesAsync("100,000 rows");

        await tab.Page.GetByRole(AriaRole.Region, new PageGetByRoleOptions { Name = "Rows" }).EvaluateAsync("rows => { rows.scrollTop = rows.scrollHeight; }");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Cell, new PageGetByRoleOptions { Name = "100000", Exact = true }));
        Assert.InRange(await tab.Page.Locator(".rows tr").CountAsync(), 5, 60);
    }

    [Fact]
    public async Task Query_Downloaded_IsTheWholeResultInEachFormat()
    {
        await using var tab = await site.OpenAsync("/query");
        await Editor(tab).FillAsync("select '=Köln' as sum, count(*) as n from sales");
        await Editor(tab).PressAsync("Control+Enter");
        await tab.SeesAsync("1 row ·");

        foreach (var (format, name, begin) in new[] { ("CSV", "query.csv", "sum,n\r\n'=Köln,"), ("Excel", "query.xlsx", "PK"), ("JSON lines", "query.jsonl", "{\"sum\":\"=Köln\""), ("Parquet", "query.parquet", "PAR1"), ("Arrow", "query.arrow", "ARROW1") })
        {
            var file = await tab.DownloadAsync(format);

            Assert.Equal(name, file.SuggestedFilename);
            Assert.StartsWith(begin, System.Text.Encoding.UTF8.GetString(await File.ReadAllBytesAsync(await file.PathAsync())), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Query_ThatBecomesAJob_IsFollowedToItsRows()
    {
        var job = (await site.DataAsync()).Batch;
        await using var tab = await site.OpenAsync("/query", prepare: page => page.RouteAsync("**/api/query?*", route =>
            route.FulfillAsync(new RouteFulfillOptions { Status = 202, ContentType = "application/json", Body = $$"""{ "id": "{{job}}", "kind": "batch" }""" })));

        await Editor(tab).FillAsync("select * from sales");
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Run" }).ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Cell, new PageGetByRoleOptions { Name = "2024-08" }));
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "Show tasks" }).ClickAsync();
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Heading, new PageGetByRoleOptions { Name = "query sales" }));
    }

    private static ILocator Editor(DashboardPage tab) => tab.Page.GetByLabel("SQL", new PageGetByLabelOptions { Exact = true });

    private static ILocator Completion(DashboardPage tab, string text) => tab.Page.GetByRole(AriaRole.Option, new PageGetByRoleOptions { Name = text });
}
