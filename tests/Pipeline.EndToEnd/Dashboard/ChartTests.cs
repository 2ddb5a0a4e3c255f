using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Charts of query results.</summary>
[Collection(DashboardTests.Name)]
public sealed class ChartTests(DashboardSite site)
{
    private const string CountColouredPixels = """
        async png => {
          const image = await createImageBitmap(new Blob([Uint8Array.from(atob(png), c => c.charCodeAt(0))]));
          const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
          context.drawImage(image, 0, 0);
          const { data } = context.getImageData(0, 0, image.width, image.height);
          return data.filter((red, i) => i % 4 === 0 && Math.abs(red - data[i + 2]) > 60).length;
        }
        """;

    [Fact]
    public async Task Chart_IsSplitByDefault_AndReturnsWithItsSavedQuery()
    {
        await using var tab = await ChartAsync("select range // 2 as year, ['S', 'L'][range % 2 + 1] as size, range as n from range(6000)");
        await SeesChartAsync(tab, "n by year. S: from 0 to 5998, min 0, max 5998; L: from 1 to 5999");
        await tab.Page.GetByLabel("Type").SelectOptionAsync("histogram");
        await tab.Button("Save").ClickAsync();
        await tab.Labelled("Name").FillAsync("Sizes");
        await tab.Page.Keyboard.PressAsync("Enter");

        await tab.Page.ReloadAsync();
        await SeesChartAsync(tab, "Rows by n: S, 0 to under 200: 100, L, 0 to under 200: 100");
        await tab.Button("Table").ClickAsync();
        await tab.Button("Saved").ClickAsync();
        await tab.Button("Sizes").ClickAsync();

        await SeesChartAsync(tab, "Rows by n");
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("select range % 10 as x, range as y from range(50)", "scatter", "y by x")]
    [InlineData("select range // 2 as x, range % 2 as k, range as y from range(50)", "line", "y by x. 0: from 0 to 48")]
    [InlineData("select 's' || range % 2 as s, date '2026-01-01' + (range // 2)::int as d, 1 as n from range(8)", "line", "n by d. s0:")]
    [InlineData("select 5 as n, 'a' as shop", "bars", "n by shop: a 5")]
    [InlineData("select unnest([0.1, 0.3, 0.3]) as x", "histogram", "0.1 to under 0.2: 1, 0.3 to under 0.4: 2")]
    [InlineData("select 7 as x", "histogram", "7 to under 8: 1")]
    public async Task Type_ByDefault_SuitsTheResult(string sql, string type, string description)
    {
        await using var tab = await ChartAsync(sql);

        await SeesChartAsync(tab, description);
        Assert.Equal(type, await tab.Page.GetByLabel("Type").InputValueAsync());
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("select nullif(range, 3) as x, if(range = 5, 'nan'::double, 1) as y from range(20)", "Not drawn: 2 points")]
    [InlineData("select 'c' || range as x, 1 as y from range(501)", "only the first 500 of 501 rows")]
    public async Task WhatIsNotDrawn_IsCounted(string sql, string note)
    {
        await using var tab = await ChartAsync(sql);

        await tab.SeesAsync(note);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Chart_OfAJob_LoadsAllPagesOfItsResult()
    {
        await using var app = await Fixtures.RunningApp.StartAsync();
        var id = await app.SubmitAsync("""{ "kind": "batch", "name": "pages", "query": "select range x, range y from range(25000)" }""");
        await using var tab = await site.OpenAsync($"/jobs/{id}", app: app);

        await tab.Button("Chart").ClickAsync();

        await SeesChartAsync(tab, "from 0 to 24999");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Bars_WithLongLabels_HaveThemAll()
    {
        await using var tab = await ChartAsync("select 'International airport ' || range as name, range - 5 as n from range(29)");
        await SeesChartAsync(tab, "n by name");

        var labels = await tab.Page.Locator(".bar-list > span").AllInnerTextsAsync();

        Assert.Equal(Enumerable.Range(0, 29).Select(i => $"International airport {i}"), labels);
        await tab.LooksRightAsync("bars");
    }

    [Fact]
    public async Task Chart_OfMonths_HasALinkAndAnImage()
    {
        await using var tab =
            await ChartAsync("select make_date(2026, 10 + i % 2, 1) as month, 's' || i // 2 as shop, i from range(4) r(i)");
        await tab.SeesAsync("Nov 2026");
        var image = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download image").ClickAsync());
        var png = await File.ReadAllBytesAsync(await image.PathAsync());
        Assert.InRange(await tab.Page.EvaluateAsync<int>(CountColouredPixels, Convert.ToBase64String(png)), 5_000, 100_000);
        await tab.Page.GetByLabel("Type").SelectOptionAsync("scatter");

        await using var other = await site.OpenAsync((await tab.Link("Link to this chart").GetAttributeAsync("href"))![1..]);
        await other.SeesAsync("Check the SQL of this link");
        await other.Button("Run").ClickAsync();

        await SeesChartAsync(other, "i by month. s0:");
        Assert.Equal("scatter", await other.Page.GetByLabel("Type").InputValueAsync());
    }

    private static Task SeesChartAsync(DashboardPage tab, string description) =>
        DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Img, new() { Name = description }));

    private async Task<DashboardPage> ChartAsync(string sql)
    {
        var tab = await site.OpenAsync("/query");
        await tab.Labelled("SQL").FillAsync(sql);
        await tab.Labelled("SQL").PressAsync("Control+Enter");
        await tab.Button("Chart").ClickAsync();
        return tab;
    }
}
