using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Photos in a dataset, among a training's mistakes, and on a model's page.</summary>
[Collection(DashboardTests.Name)]
public sealed class PhotoPageTests(DashboardSite site)
{
    private static readonly string s_photos = Path.Combine(Repository.Root, "samples", "photos");

    [Fact]
    public async Task Photos_AreShownAsPhotos_AndEachMistakeNamesItsOwnFile()
    {
        await site.AppAsync();
        await using var app = await RunningApp.StartAsync();
        await PipelineAsync(app, "upload", Path.Combine(s_photos, "arrows"), "arrows");
        // One step leaves many mistakes.
        var job = await app.EndAsync(await app.SubmitAsync("""
            { "kind": "training", "name": "arrows", "model": "lenet", "epochs": 1, "batchSize": 512,
              "data": { "dataset": "arrows", "label": "label", "validation": { "fraction": 0.5 },
                        "image": { "column": "image", "width": 32, "height": 32, "channels": 3 } } }
            """));
        var mistakes = await app.Http.GetFromJsonAsync<JsonElement[]>($"api/jobs/{job.Id}/artifacts/misread.json");
        Assert.NotEmpty(mistakes!);
        Assert.All(mistakes!, one =>
            Assert.StartsWith($"{one.GetProperty("actual")}/", one.GetProperty("file").GetString(), StringComparison.Ordinal));

        await using var tab = await site.OpenAsync("/datasets/arrows", app: app);
        await AssertDecodedAsync(tab.Labelled("Photos"));
        Assert.DoesNotContain("/9j/", await tab.Page.InnerTextAsync("main"), StringComparison.Ordinal);
        await tab.LooksRightAsync("photos");

        await tab.GoAsync($"/jobs/{job.Id}");
        await SeesAsync(tab.Labelled("Worst mistakes").GetByText(mistakes![0].GetProperty("file").GetString()!));
        await AssertDecodedAsync(tab.Labelled("Worst mistakes"));

        await tab.GoAsync("/training/arrows");
        await tab.Labelled("Photo").SetInputFilesAsync(Path.Combine(s_photos, "new", "a.jpg"));
        await SeesAsync(tab.Page.Locator("#verdict"));
        await AssertDecodedAsync(tab.Page.Locator(".drop"));
        await SeesAsync(tab.Labelled("Worst mistakes"));
        Assert.Equal(0, await tab.Page.Locator("canvas").CountAsync());
        await tab.LooksRightAsync("photo-model");

        await tab.Labelled("Photo").SetInputFilesAsync(Path.Combine(s_photos, "README.md"));
        await SeesAsync(tab.Page.Locator("main .fault[role=alert]"));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Gallery_OfMorePhotosThanAPage_ShowsTheRestOnRequest()
    {
        await site.AppAsync();
        await using var app = await RunningApp.StartAsync();
        await PipelineAsync(app, "upload", Path.Combine(s_photos, "arrows"), "arrows");
        await app.ExecuteAsync("create table many as select arrows.* from arrows, range(3) limit 250");
        await using var tab = await site.OpenAsync("/datasets/many", app: app);
        await Assertions.Expect(tab.Labelled("Photos").Locator("img")).ToHaveCountAsync(200);

        await tab.Button("Show more photos").ClickAsync();

        await Assertions.Expect(tab.Labelled("Photos").Locator("img")).ToHaveCountAsync(250);
        Assert.Equal(0, await tab.Button("Show more photos").CountAsync());
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Gallery_OfAJobsResult_GoesOnPastTheFirstPageOfRows()
    {
        await site.AppAsync();
        await using var app = await RunningApp.StartAsync();
        await PipelineAsync(app, "upload", Path.Combine(s_photos, "arrows"), "arrows");
        var job = await app.EndAsync(await app.SubmitAsync("""
            { "kind": "batch", "name": "many", "query": "select n, image from (from arrows limit 1), range(1050) t(n) order by n" }
            """));
        await using var tab = await site.OpenAsync($"/jobs/{job.Id}", app: app);

        for (var shown = 200; shown <= 1000; shown += 200)
        {
            await Assertions.Expect(tab.Labelled("Photos").Locator("img")).ToHaveCountAsync(shown);
            await tab.Button("Show more photos").ClickAsync();
        }

        var captions = tab.Labelled("Photos").Locator("figcaption");
        await Assertions.Expect(captions).ToHaveTextAsync(Enumerable.Range(0, 1050).Select(n => $"{n}"));
        Assert.Equal(0, await tab.Button("Show more photos").CountAsync());
    }

    /// <summary>Runs a command in the repository against an app.</summary>
    internal static async Task PipelineAsync(RunningApp app, params string[] arguments) => (await PipelineCommand.RunAsync(Repository.Root,
    [
        .. arguments, "--url", app.Http.BaseAddress!.AbsoluteUri, "--key",
            app.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single(),
    ])).Expect(0);

    private static async Task AssertDecodedAsync(ILocator place)
    {
        var image = place.Locator("img").First;
        await image.ScrollIntoViewIfNeededAsync();
        Assert.True(await image.EvaluateAsync<int>("image => image.decode().then(() => image.naturalWidth)") > 0);
    }
}
