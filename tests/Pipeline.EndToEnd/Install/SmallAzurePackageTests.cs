using System.Net;
using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>The Azure package with <c>PIPELINE_TRAINING=false</c>.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class SmallAzurePackageTests(Packages packages, ITestOutputHelper output)
{
    private const long MaxBytes = 250_000_000;

    [Fact]
    public async Task Package_WithoutTraining_IsSmall_TrainsTrees_AndRejectsNetworksWithTheRemedy()
    {
        PublishedAzureApp.RequirePlatform();
        var project = Path.Combine(Repository.Root, "functions", "Pipeline.Azure", "Pipeline.Azure.csproj");

        var folder = await packages.PublishForAzureAsync(project, "-p:PIPELINE_TRAINING=false");

        var bytes = new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        output.WriteLine($"{bytes:N0} bytes");
        Assert.InRange(bytes, 1, MaxBytes);
        await using var app = await RunningApp.StartAsync(worker: folder);
        Assert.Equal("[42]", await app.QueryAsync("select 42"));
        using var response = await app.PostAsync(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples/digits/digits.json")));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("azd env set PIPELINE_TRAINING true", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        var report = JsonNode.Parse(await app.Http.GetStringAsync(new Uri("api/diagnostics/libraries", UriKind.Relative)))!;
        var working = report["libraries"]!.AsArray().Where(library => (bool)library!["works"]!).Select(library => $"{library!["name"]}");
        Assert.Equal(["DuckDB", "SkiaSharp", "LightGBM", "librdkafka", "posix_spawn"], working);

        Assert.Single(Directory.GetFiles(folder, "libgomp*.so.1"));
        await app.RunAsync("""
            { "kind": "batch", "name": "d", "query": "create table d as select i % 9 as x, i % 9 = 4 as y from range(300) r(i)" }
            """);
        await app.RunAsync("""{ "kind": "training", "name": "m", "data": { "dataset": "d", "label": "y" }, "model": "best" }""");
        await app.RunAsync("""{ "kind": "batch", "name": "s", "query": "select * from d", "score": "m", "output": { "dataset": "s" } }""");
        Assert.Equal("[300]", await app.QueryAsync("select count(*) from s where prediction = y::varchar"));
    }
}
