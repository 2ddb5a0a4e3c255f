using System.Net;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>The Azure package with <c>PIPELINE_TRAINING=false</c>.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class SmallAzurePackageTests(Packages packages, Xunit.Abstractions.ITestOutputHelper output)
{
    private const long MaxBytes = 250_000_000;

    [SkippableFact]
    public async Task Package_WithoutTraining_IsSmall_RunsQueries_AndRejectsTrainingWithTheRemedy()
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
    }
}
