using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.DataLineage;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>The graph of a large lineage, and the download of an export.</summary>
[Collection(DashboardTests.Name)]
[Trait("Tier", "Long")]
public sealed class LineageViewTests(DashboardSite site)
{
    [Fact]
    public async Task Graph_OfSixtyTablesWithACycle_HasNoEdgeBehindANode()
    {
        await using var tab = await OpenAsync(60, i => i == 0 ? [40] : [i / 2, i / 7]);
        await DashboardPage.SeesAsync(tab.Link("t59: dataset, Failed"));

        var hiddenPoints = await tab.Page.EvaluateAsync<int[]>("""
            () => {
              const boxes = [...document.querySelectorAll('.box')].map(box => box.getBoundingClientRect());
              const isHidden = ({ x, y }) => boxes.some(box => x > box.left + 2 && x < box.right - 2 && y > box.top && y < box.bottom);
              return [...document.querySelectorAll('.edge')].map(edge => Array.from({ length: 50 }, (_, i) =>
                edge.getPointAtLength(edge.getTotalLength() * i / 50).matrixTransform(edge.getScreenCTM())).filter(isHidden).length);
            }
            """);

        Assert.Equal(new int[118], hiddenPoints);
        await tab.LooksRightAsync("lineage-large");
    }

    [Fact]
    public async Task Graph_IsSearchedZoomedAndFocused()
    {
        await using var tab = await OpenAsync(60, i => i == 0 ? [] : [i / 2]);
        var node = tab.Link("t20: dataset, Fresh");
        var width = (await node.BoundingBoxAsync())!.Width;

        await tab.Button("Zoom in").ClickAsync();
        Assert.True((await node.BoundingBoxAsync())!.Width > 1.2 * width);
        await tab.Button("Fit").ClickAsync();
        Assert.True(await tab.Labelled("Lineage graph").EvaluateAsync<bool>("graph => graph.scrollHeight <= graph.clientHeight"));
        await tab.Labelled("Search").FillAsync("failed");
        Assert.Equal(["t59"], await tab.Page.Locator(".node.marked .title").AllTextContentsAsync());
        await node.ClickAsync();

        await tab.SeesAsync("What feeds t20");
        Assert.Equal(["t0", "t1", "t2", "t5", "t10", "t20", "t40", "t41"], await tab.Page.Locator(".node .title").AllTextContentsAsync());
    }

    [Fact]
    public async Task Graph_TooLargeToDraw_IsDrawnInFocus()
    {
        await using var tab = await OpenAsync(700, i => i == 0 ? [] : [i / 2]);
        await tab.SeesAsync("699 connections are too many");

        await tab.Labelled("Focus on t400").ClickAsync();

        await DashboardPage.SeesAsync(tab.Link("t200: dataset, Fresh"));
    }

    [Fact]
    public async Task Workbook_IsDownloadedWhereverItsNodeIs_UntilSomebodyEditsIt()
    {
        await site.AppAsync();
        var reports = Directory.CreateTempSubdirectory("pipeline-reports-");
        var workbook = Path.Combine(reports.FullName, "März #1.xlsx");
        try
        {
            await using var app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
            {
                ["PipelineConnections:reports:directory"] = reports.FullName,
                ["PipelineConnections:reports:writable"] = "true",
            });
            const string Export = "copy sales to 'reports:März #1.xlsx'", Button = "Download the file reports:März #1.xlsx";
            await app.ExecuteAsync("create table sales as from range(3)", Export, "copy sales to 'reports:a/long/way/down/to/other.csv'");
            await using var tab = await site.OpenAsync("/datasets/sales", app: app);
            await AssertDownloadAsync();

            await tab.GoAsync("/");
            await tab.SeesAsync("Latest results");
            await AssertDownloadAsync();
            await tab.Link("export sales").Last.ClickAsync();
            await tab.SeesAsync("Exported file");
            await AssertDownloadAsync();
            Assert.Equal(0, await tab.Labelled("Download all rows").CountAsync());
            await tab.LooksRightAsync("job-export");

            await tab.GoAsync("/lineage");
            await Assertions.Expect(tab.Page.Locator(".node .title").Filter(new() { HasText = "to/other.csv" })).ToHaveCountAsync(1);
            // The page still has the first job's download.
            await app.ExecuteAsync("insert into sales values (7)", Export);
            await AssertDownloadAsync();
            await tab.LooksRightAsync("lineage-export");

            await File.WriteAllTextAsync(workbook, "edited");
            await tab.GoAsync("/datasets/sales");
            await DashboardPage.SeesAsync(tab.Labelled("Feeds").GetByText("Unknown"));
            Assert.Equal(0, await tab.Button(Button).CountAsync());

            async Task AssertDownloadAsync()
            {
                var download = await tab.DownloadAsync(Button);
                Assert.Equal("März #1.xlsx", download.SuggestedFilename);
                Assert.Equal(await File.ReadAllBytesAsync(workbook), await File.ReadAllBytesAsync(await download.PathAsync()));
            }
        }
        finally
        {
            reports.Delete(recursive: true);
        }
    }

    private Task<DashboardPage> OpenAsync(int count, Func<int, int[]> inputsOf)
    {
        var nodes = Enumerable.Range(0, count).Select(i => new LineageNode($"datasets/t{i}", "dataset", $"t{i}")
        {
            Inputs = [.. inputsOf(i).Distinct().Select(input => $"datasets/t{input}")],
            State = i == count - 1 ? LineageState.Failed : LineageState.Fresh,
            Detail = i == count - 1 ? new string('x', 600) : null,
        });
        var json = JsonSerializer.Serialize(new LineageView([.. nodes]), Responses.Json);
        return site.OpenAsync("/lineage", prepare: page =>
            page.RouteAsync("**/api/lineage", route => route.FulfillAsync(new() { ContentType = "application/json", Body = json })));
    }
}
