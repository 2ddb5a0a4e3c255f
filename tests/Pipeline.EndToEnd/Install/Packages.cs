using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>What users get, made in a temporary folder: the NuGet packages, packed once, and published folders.</summary>
public sealed class Packages : IAsyncLifetime
{
    /// <summary>The collection of the tests that run the SDK. They run in turn, as each restore rewrites files in the projects.</summary>
    public const string Collection = "Published";

    // The SDK competes with all other tests for the cores.
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(15);

    private readonly string _root = Directory.CreateTempSubdirectory("pipeline-packages-").FullName;
    private readonly AzurePublisher _azure = new(Repository.Root);
    private Task? _packed;
    private Task<string>? _forWindows;

    /// <summary>The options that make a package of what these tests were built with: compiling it ahead of time takes minutes.</summary>
    public static string[] AsBuilt =>
    [
        $"-p:Configuration={Path.GetFileName(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)))}",
        "-p:BuildProjectReferences=false", "-p:PublishReadyToRun=false",
    ];

    /// <summary>The folder of the packages.</summary>
    public string Source => Folder("packages");

    /// <summary>A folder that is deleted with the packages.</summary>
    public string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root, name)).FullName;

    /// <summary>Publishes an Azure project as azd does, and returns the folder.</summary>
    public async Task<string> PublishForAzureAsync(string project, params string[] options)
    {
        var folder = Folder(Path.GetRandomFileName());
        using var timeout = new CancellationTokenSource(s_timeout);
        await _azure.PublishAsync(project, folder, options, timeout.Token);
        return folder;
    }

    /// <summary>Publishes a project of <c>functions</c> as the manual says, and returns the folder.</summary>
    public async Task<string> PublishAsync(string project, params string[] options)
    {
        var folder = Folder(project);
        await RunAsync(
            "dotnet", Repository.Root, ["publish", $"functions/{project}", "--output", folder, "-p:RunAnalyzers=false", .. options]);
        return folder;
    }

    /// <summary>Packs the solution into <see cref="Source"/> at the first call.</summary>
    public Task EnsurePackedAsync() => _packed ??= PackAsync();

    /// <summary>Publishes the command for Windows at the first call, and returns its folder.</summary>
    public Task<string> EnsurePublishedForWindowsAsync() => _forWindows ??= PublishForWindowsAsync();

    /// <inheritdoc/>
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    private async Task<string> PublishForWindowsAsync()
    {
        var folder = Folder("windows");
        string[] publish = ["publish", "functions/Pipeline.Embedded", "--runtime", "win-x64", "--output", folder];
        await RunAsync("dotnet", Repository.Root, [.. publish, "-p:RunAnalyzers=false", .. AsBuilt]);
        return folder;
    }

    private Task<PipelineCommand.Outcome> PackAsync() =>
        RunAsync("dotnet", Repository.Root, ["pack", "Pipeline.sln", "--output", Source, "-p:RunAnalyzers=false", .. AsBuilt]);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Runs a program, which must succeed.</summary>
    internal static Task<PipelineCommand.Outcome> RunAsync(string program, string folder, params string[] args) =>
        RunAsync(new ProcessStartInfo(program, args) { WorkingDirectory = folder });

    /// <summary>Runs a program, which must succeed, where it cannot find the native libraries that the build has downloaded.</summary>
    internal Task<PipelineCommand.Outcome> RunWithoutCacheAsync(string program, string folder, params string[] args) => RunAsync(
        new ProcessStartInfo(program, args) { WorkingDirectory = folder, Environment = { ["NUGET_PACKAGES"] = Folder("no-packages") } });

    private static async Task<PipelineCommand.Outcome> RunAsync(ProcessStartInfo start)
    {
        // The running compiler server is found through the default temporary folder.
        if (start.FileName == "dotnet")
            start.Environment.Remove("TMPDIR");
        await using var command = PipelineCommand.Start(start);
        return (await command.EndAsync(s_timeout)).Expect(0);
    }
}

[CollectionDefinition(Packages.Collection)]
public sealed class PublishedTests : ICollectionFixture<Packages>;
