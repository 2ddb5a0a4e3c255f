using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>The solution's NuGet packages, packed once into a temporary folder.</summary>
public sealed class Packages : IAsyncLifetime
{
    // The SDK competes with all other tests for the cores.
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    private readonly string _root = Directory.CreateTempSubdirectory("pipeline-packages-").FullName;

    /// <summary>The folder of the packages.</summary>
    public string Source => Folder("packages");

    /// <summary>A folder that is deleted with the packages.</summary>
    public string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root, name)).FullName;

    /// <inheritdoc/>
    public Task InitializeAsync()
    {
        // Packs what these tests were built with: compiling it ahead of time takes minutes.
        var output = Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "bin"), AppContext.BaseDirectory);
        return RunAsync(
            "dotnet", Repository.Root, "pack", "Pipeline.sln", "--configuration", output.Split(Path.DirectorySeparatorChar)[0], "--output", Source,
            "-p:BuildProjectReferences=false", "-p:PublishReadyToRun=false", "-p:RunAnalyzers=false");
    }

    /// <inheritdoc/>
    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>Runs a program, which must succeed.</summary>
    internal static async Task<PipelineCommand.Outcome> RunAsync(string program, string folder, params string[] args)
    {
        var start = new ProcessStartInfo(program, args) { WorkingDirectory = folder };
        // The running compiler server is found through the default temporary folder.
        if (program == "dotnet")
            start.Environment.Remove("TMPDIR");
        await using var command = PipelineCommand.Start(start);
        return (await command.EndAsync(s_timeout)).Expect(0);
    }
}
