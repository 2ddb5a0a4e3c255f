using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Storage;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>What a table's page begins with: its rows, checks and deliveries.</summary>
[Collection(DashboardTests.Name)]
public sealed class TableRowsTests(DashboardSite site)
{
    [Fact]
    public async Task Report_BeginsWithReadableRows_AndItsChecksHaveResults()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync("""
            create materialized view report check (net > 0) check (built > 2025) on violation warn as
            from (values (2026, 10038.110::decimal(12,3), 1234567, 2 / 3), (2025, 9.5, 12, 1234.5678)) t(built, net, units, share)
            """);
        await using var tab = await site.OpenAsync("/datasets/report", app: app);

        await tab.Button("net").ClickAsync();
        await SeesAsync(tab.Page.Locator("th[aria-sort=descending]"));
        Assert.Equal(["2026", "10,038.11", "1,234,567", "0.67"], await RowAsync(tab, 0));
        Assert.Equal(["2025", "9.50", "12", "1,234.57"], await RowAsync(tab, 1));
        await tab.Labelled("All digits").CheckAsync();
        Assert.Equal(["2025", "9.500", "12", "1234.5678"], await RowAsync(tab, 1));

        Assert.Equal(["Rows", "Checks"], await tab.Page.Locator("main .card").EvaluateAllAsync<string[]>(
            "cards => cards.slice(0, 2).map(card => card.ariaLabel ?? card.querySelector('h2').textContent)"));
        Assert.Matches(@"(?s)net > 0\s+Passed.*built > 2025\s+1 violation", await tab.Labelled("Checks").InnerTextAsync());
        Assert.StartsWith("built\tnet\tunits\tshare\n", await File.ReadAllTextAsync(await (await tab.DownloadAsync("TSV")).PathAsync()),
            StringComparison.Ordinal);
        await tab.LooksRightAsync("report");
    }

    [Fact]
    public async Task History_OfDeliveries_HasNoRemovedFiles()
    {
        await using var app = await RunningApp.StartAsync();
        await Shops.CreateAsync(app, days: 2);

        var versions = (await app.Services.GetRequiredService<DatasetCatalog>().HistoryAsync("receipts", 20, default)).ToList();

        Assert.Equal((7, 0), (versions.Sum(version => version.FilesAdded), versions.Sum(version => version.FilesRemoved)));
    }

    [Fact]
    public async Task Sort_OfMoreRowsThanAreShown_OrdersTheWholeTable()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync("create table many as select nullif(n, 7) as \"the \"\"n\" from range(5000) t(n)");
        await using var tab = await site.OpenAsync("/datasets/many", app: app);

        await tab.Button("the \"n").ClickAsync();
        await SeesAsync(tab.Page.Locator("th[aria-sort=descending]"));
        Assert.Equal(["4,999"], await RowAsync(tab, 0));
        await tab.Page.Keyboard.PressAsync("Enter");

        await SeesAsync(tab.Page.Locator("th[aria-sort=ascending]"));
        Assert.Equal(["0"], await RowAsync(tab, 0));
        await tab.SeesAsync("the first 1,000 of 5,000 rows");
    }

    [Fact]
    public async Task Numbers_OfRandomColumns_KeepTheirValues_AndNeverBecomeZero()
    {
        await using var tab = await site.OpenAsync("/query");
        var random = new Random(TestTier.Seed(117));
        for (var round = 0; round < TestTier.Count(30, 1_000); round++)
        {
            var scale = random.Next(0, 9);
            var exact = Enumerable.Range(0, 20).Select(_ => new decimal(random.Next(), random.Next(2), 0, random.Next(2) == 0, (byte)scale)
                * (random.Next(2) == 0 ? 1 : 100_000_000_000)).ToList();
            var floats = Enumerable.Range(0, 20).Select(_ => (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-9, 18))).ToList();

            var decimals =
                await FormatAsync(tab, $"DECIMAL(38,{scale})", exact.Select(value => value.ToString(CultureInfo.InvariantCulture)));
            var doubles = await FormatAsync(tab, "DOUBLE", floats.Select(value => value.ToString("R", CultureInfo.InvariantCulture)));

            Assert.Equal(exact, decimals.Select(text => decimal.Parse(text, CultureInfo.InvariantCulture)));
            Assert.All(floats.Zip(doubles, (value, text) => (value, Shown: double.Parse(text, CultureInfo.InvariantCulture))), one =>
            {
                Assert.Equal(Math.Sign(one.value), Math.Sign(one.Shown));
                Assert.InRange(Math.Abs(one.value - one.Shown), 0, Math.Max(0.005, 0.005 * Math.Abs(one.value)));
            });
        }
    }

    [Fact]
    public async Task Deliveries_ShowAGapAndAFlaggedFile_ByShopAndDay()
    {
        await using var app = await RunningApp.StartAsync();
        await Shops.CreateAsync(app, days: 3);
        await using var tab = await site.OpenAsync("/datasets/receipts", app: app);

        await SeesAsync(tab.Labelled("Deliveries"));

        Assert.Equal(
            ["harbour: loaded, no file, loaded", "market: loaded, loaded, flagged", "airport: loaded, loaded, loaded",
                "station: loaded, loaded, loaded"],
            await tab.Labelled("Deliveries").Locator("tbody tr").EvaluateAllAsync<string[]>("""
                rows => rows.map(row => `${row.cells[0].textContent}: `
                  + [...row.querySelectorAll(".visually-hidden")].map(cell => cell.textContent).join(", "))
                """));
        await SeesAsync(tab.Labelled("Exceptions").GetByText("market, 2026-11-03: flagged, market/2026-11-03.csv"));
        await tab.LooksRightAsync("deliveries");
    }

    // As the page reads them: a number with many digits stays a string.
    private static Task<string[]> FormatAsync(DashboardPage tab, string type, IEnumerable<string> values) =>
        tab.Page.EvaluateAsync<string[]>("""
        async ([type, json]) => {
          const [{ readable }, { parse }] = await Promise.all([import("/script/parts/readable.js"), import("/script/api.js")]);
          const values = parse(json);
          return values.map(readable({ name: "amount", type }, values.map(value => [value]), 0));
        }
        """, new[] { type, $"[{string.Join(',', values)}]" });

    private static async Task<IReadOnlyList<string>> RowAsync(DashboardPage tab, int index)
    {
        var row = tab.Labelled("Rows").Locator($"tr[aria-rowindex='{index + 2}']");
        await SeesAsync(row);
        return await row.GetByRole(AriaRole.Cell).AllInnerTextsAsync();
    }
}
