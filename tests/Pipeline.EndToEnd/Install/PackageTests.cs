using System.Text.Json.Nodes;
using System.Xml.Linq;
using Pipeline.EndToEnd.Documentation;
using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Install.Packages;

namespace Pipeline.EndToEnd.Install;

/// <summary>The tool and the template as somebody without a clone gets them: packed, installed and used in an empty folder.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class PackageTests(Packages packages) : IAsyncLifetime
{
    private const int MaxPackageBytes = 100_000_000;

    public async ValueTask InitializeAsync() => await packages.EnsurePackedAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Tool_Installed_RunsAQueryAndAStarterSpec()
    {
        var (tools, empty) = (packages.Folder("tools"), packages.Folder("empty"));
        Assert.All(Directory.GetFiles(packages.Source, "*.nupkg"), package => Assert.InRange(new FileInfo(package).Length, 1, MaxPackageBytes));
        await RunAsync("dotnet", Repository.Root, "tool", "install", "Pipeline.Tool", "--tool-path", tools, "--source", packages.Source);
        var command = Path.Combine(tools, OperatingSystem.IsWindows() ? "pipeline.exe" : "pipeline");

        await File.WriteAllTextAsync(Path.Combine(empty, "sales.csv"), "region,amount\nnorth,5\nsouth,7\nnorth,1\n");
        var query = "select region, sum(amount) as total from 'sales.csv' group by region order by region";
        Assert.Equal("region,total\nnorth,6\nsouth,7\n", (await RunAsync(command, empty, "query", query, "--output", "csv")).Out);

        await RunAsync(command, empty, "new", "batch", "my.json");
        var rows = await RunAsync(command, empty, "run", "my.json", "--output", "csv");
        Assert.StartsWith("state,airports,cities\nAK,263,", rows.Out, StringComparison.Ordinal);

        // PyTorch is not in the package, but comes from NuGet's folder or sources.
        Assert.Empty(Directory.GetFiles(tools, "*torch_cpu*", SearchOption.AllDirectories));
        Assert.Matches("ok +PyTorch .*downloaded on first use", (await packages.RunWithoutCacheAsync(command, empty, "doctor")).Out);
        await TinyTable.TrainAndPredictAsync(empty, async args => (await RunAsync(command, empty, args)).Out);

        // Completion calls the installed program.
        Assert.Contains(tools, (await RunAsync(command, empty, "completion", "bash")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Template_Instantiated_PassesItsTestsAndRunsLocallyAndAsPublished()
    {
        var (app, hive) = (packages.Folder("my-app"), packages.Folder("hive"));
        var template = Directory.GetFiles(packages.Source, "Pipeline.Templates.*.nupkg").Single();
        await RunAsync("dotnet", app, "new", "install", template, "--debug:custom-hive", hive);
        await RunAsync("dotnet", app, "new", "pipeline-app", "--name", "Heat", "--output", app, "--debug:custom-hive", hive);

        // Pipeline's packages go to a folder of their own, so that the machine's cache never holds a stale build of this version.
        var assets = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "functions/shared/Pipeline.Core/obj/project.assets.json")))!;
        // As command-line properties, these would also reach the project of the host's extensions, which fails with fallback folders.
        var props = XDocument.Load(Path.Combine(app, "Directory.Build.props"));
        props.Root!.Element("PropertyGroup")!.Add(
            new XElement("RestoreAdditionalProjectSources", packages.Source), new XElement("RestorePackagesPath", packages.Folder("cache")),
            new XElement("RestoreAdditionalProjectFallbackFolders", (string?)assets["project"]!["restore"]!["packagesPath"]));
        props.Save(Path.Combine(app, "Directory.Build.props"));
        // Skips the Functions host's extensions, which only a deployment needs.
        await RunAsync("dotnet", app, "build", "-p:_FunctionsBuildEnabled=false");

        Assert.Matches(@"Failed:\s+0, Passed:\s+4,", (await RunAsync("dotnet", app, "test", "--no-build")).Out);
        var job = await RunAsync("dotnet", app, "run", "--no-build", "--project", "src/Heat.Local", "--", "run", "jobs/rod.json", "--output", "csv");
        ShownOutput.FirstOf("functions/docs/guides/simulation-programs.md").AssertMatches(job.Out);
        string[] local = ["run", "--no-build", "--project", "src/Heat.Local", "--"];
        await RunAsync("dotnet", app, [.. local, "run", "jobs/fares.json"]);
        var tariffs = await RunAsync("dotnet", app, [.. local, "query", "from tariffs order by zone", "--output", "csv"]);
        ShownOutput.FirstOf("functions/docs/guides/csharp-functions.md").AssertMatches(tariffs.Out);
        // The OpenAPI document needs the modules' XML documentation.
        Assert.True(File.Exists(Path.Combine(app, "src/Heat.Local/bin/Debug/net11.0/Pipeline.Jobs.xml")));

        PublishedAzureApp.RequirePlatform();
        // Compiling ahead of time is set in a file that the app's own package shares, and is tested there.
        var project = Path.Combine(app, "src/Heat.Azure");
        var published = await packages.PublishForAzureAsync(project, "-p:PublishReadyToRun=false");
        AzurePackage.AssertComplete(published);
        await using var azure = await RunningApp.StartAsync(worker: published);
        Assert.NotEmpty((await azure.RunAsync(await File.ReadAllTextAsync(Path.Combine(app, "jobs/rod.json")))).Rows);
        Assert.Equal(2, (await azure.RunAsync(await File.ReadAllTextAsync(Path.Combine(app, "jobs/fares.json")))).Rows.Count);
        var libraries = JsonNode.Parse(await azure.Http.GetStringAsync(new Uri("api/diagnostics/libraries", UriKind.Relative)))!;
        Assert.All(libraries["libraries"]!.AsArray(), library => Assert.True((bool)library!["works"]!, library.ToJsonString()));
    }
}
