using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;
using static Pipeline.EndToEnd.Dashboard.PhotoPageTests;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>The pages with the data of the README's five examples. With <c>UPDATE_SCREENSHOTS=1</c>, the test writes the manual's
/// screenshots.</summary>
[Collection(DashboardTests.Name)]
[Trait("Tier", "Long")]
public sealed class ScreenshotTests(DashboardSite site)
{
    private const string Query = """
        select origin, count(*) as flights, round(avg(delay), 1) as mean_delay
        from flights
        group by origin
        order by flights desc
        limit 12
        """;

    private static readonly string s_folder = Path.Combine(Repository.Root, "samples", "screenshots");

    private readonly List<string> _taken = [];

    [Fact]
    public async Task Pages_WithTheSamples_LookRight_AndAreThoseOfTheManual()
    {
        await site.AppAsync();
        await using var app = await RunningApp.StartAsync();
        await RunSamplesAsync(app);
        var jobs = (await app.Http.GetFromJsonAsync<JobPage>("api/jobs", Responses.Json))!.Jobs;
        await using var tab = await site.OpenAsync("", app: app);

        await TakeAsync(tab, "overview", "/overview", tab.Labelled("Needs attention"));
        await TakeAsync(tab, "table", $"/datasets/{Shops.Report}", tab.Labelled("Definition"));
        await TakeAsync(tab, "deliveries", "/datasets/receipts", tab.Labelled("Deliveries"), scrolls: true);
        await TakeAsync(tab, "job", $"/jobs/{jobs.Single(job => job.Name == "flights-by-month").Id}", tab.Page.Locator("table.rows"));
        await TakeAsync(tab, "stream", "/streams/vwap", tab.Page.Locator(".chart svg").First);
        await TakeAsync(tab, "training", "/training", tab.Page.Locator(".chart svg").First);
        await TakeAsync(tab, "simulation", "/simulation", tab.Page.Locator(".player img[src]"));
        await TakeAsync(tab, "grid", "/grid", tab.Labelled("Hosts"));
        await TakeAsync(tab, "photos", "/datasets/arrows", tab.Labelled("Photos"));
        await TakeAsync(tab, "model", "/training/digits", tab.Labelled("Worst mistakes"), DrawASevenAsync);
        await TakeAsync(tab, "query", "/query", tab.Page.Locator("table.rows"), RunQueryAsync);
        await TakeAsync(tab, "upload", "/datasets", tab.Button("Upload"), ChooseFileAsync);
        foreach (var view in (string[])["jobs", "lineage", "streams"])
        {
            await tab.GoAsync($"/{view}");
            await tab.SeesAsync(view == "streams" ? "vwap" : Shops.Report);
            await tab.LooksRightAsync($"samples-{view}");
        }

        Assert.Equal(_taken.Order(), Directory.GetFiles(s_folder).Select(Path.GetFileNameWithoutExtension).Order());
    }

    private static async Task RunSamplesAsync(RunningApp app)
    {
        await PipelineAsync(app, "upload", "samples/photos/arrows", "arrows");
        await PipelineAsync(app, "run", "samples/digits/digits.json");
        await PipelineAsync(app, "run", "samples/climate/mountain.json");
        await PipelineAsync(app, "run", "samples/gene-search/lambda.json", "--volunteers", "2");
        await PipelineAsync(app, "stream", "apply", "samples/trading/vwap.json");
        await PipelineAsync(app, "send", "trades", "--generate", "trades", "--count", "200000", "--connection", app.EventHubs);
        await Shops.CreateAsync(app, days: 24);
        await PipelineAsync(app, "run", "samples/batch/flights-by-month.json");
    }

    private static async Task DrawASevenAsync(DashboardPage tab)
    {
        var (pad, mouse) = ((await tab.Page.Locator("canvas").BoundingBoxAsync())!, tab.Page.Mouse);
        await mouse.MoveAsync(pad.X + 70, pad.Y + 60);
        await mouse.DownAsync();
        await mouse.MoveAsync(pad.X + 210, pad.Y + 60, new MouseMoveOptions { Steps = 8 });
        await mouse.MoveAsync(pad.X + 120, pad.Y + 230, new MouseMoveOptions { Steps = 8 });
        await mouse.UpAsync();
        await SeesAsync(tab.Page.Locator("#verdict .verdict", new() { HasText = "7" }));
    }

    private static async Task RunQueryAsync(DashboardPage tab)
    {
        await tab.Labelled("SQL").FillAsync(Query);
        await tab.Labelled("SQL").PressAsync("Control+Enter");
    }

    private static async Task ChooseFileAsync(DashboardPage tab)
    {
        var chooser = await tab.Page.RunAndWaitForFileChooserAsync(() => tab.Button("Choose files").ClickAsync());
        var rows = """
            day;route;tickets;fare
            23.11.2026;harbour;212;3,50
            24.11.2026;island;148;12,90
            25.11.2026;harbour;230;3,50
            """u8.ToArray();
        await chooser.SetFilesAsync(new FilePayload { Name = "fares.csv", MimeType = "text/csv", Buffer = rows });
    }

    private async Task TakeAsync(
        DashboardPage tab, string name, string view, ILocator loaded, Func<DashboardPage, Task>? act = null, bool scrolls = false)
    {
        await tab.Page.SetViewportSizeAsync(1280, 800);
        await tab.Page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Light });
        await tab.GoAsync(view);
        // The previous page may still show the element that this page is recognised by.
        await tab.Page.ReloadAsync();
        await (act?.Invoke(tab) ?? Task.CompletedTask);
        await SeesAsync(loaded);
        if (scrolls)
            await loaded.EvaluateAsync("element => element.scrollIntoView({ block: 'center' })");
        if (Environment.GetEnvironmentVariable("UPDATE_SCREENSHOTS") == "1")
            await tab.Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(s_folder, $"{name}.png") });
        _taken.Add(name);
        await tab.LooksRightAsync($"samples-{name}");
    }
}
