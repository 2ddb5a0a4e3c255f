using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>The command as somebody gets it who has no clone: packed, installed and used in a folder with nothing but a file.</summary>
public sealed class ToolTests : IDisposable
{
    private const int LargestPackage = 100_000_000;

    // For the SDK, beside all other tests.
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-tool-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Tool_PackedAndInstalled_RunsAQueryInAnEmptyFolder()
    {
        var (packages, tools, empty) = (Path.Combine(_folder, "packages"), Path.Combine(_folder, "tools"), Directory.CreateDirectory(Path.Combine(_folder, "empty")).FullName);
        // What these tests were built with is packed as it is: to compile it ahead of time takes minutes.
        var configuration = Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "bin"), AppContext.BaseDirectory).Split(Path.DirectorySeparatorChar)[0];
        await DotnetAsync("pack", "functions/Pipeline.Tool", "--configuration", configuration, "--output", packages, "-p:BuildProjectReferences=false", "-p:PublishReadyToRun=false");
        Assert.All(Directory.GetFiles(packages, "*.nupkg"), package => Assert.InRange(new FileInfo(package).Length, 1, LargestPackage));
        await DotnetAsync("tool", "install", "Pipeline.Tool", "--tool-path", tools, "--source", packages);

        await File.WriteAllTextAsync(Path.Combine(empty, "sales.csv"), "region,amount\nnorth,5\nsouth,7\nnorth,1\n");
        var command = Path.Combine(tools, OperatingSystem.IsWindows() ? "pipeline.exe" : "pipeline");
        var answer = await RunAsync(command, empty, "query", "select region, sum(amount) as total from 'sales.csv' group by region order by region", "--output", "csv");
        Assert.Equal("region,total\nnorth,6\nsouth,7\n", answer.Out);
        // The completion asks the program that was installed.
        Assert.Contains(tools, (await RunAsync(command, empty, "completion", "bash")).Out, StringComparison.Ordinal);
    }

    private static Task<PipelineCommand.Outcome> DotnetAsync(params string[] args) => RunAsync("dotnet", Repository.Root, args);

    private static async Task<PipelineCommand.Outcome> RunAsync(string program, string folder, params string[] args)
    {
        var start = new ProcessStartInfo(program, args) { WorkingDirectory = folder };
        // The compiler that runs already is found through the usual folder.
        if (program == "dotnet")
            start.Environment.Remove("TMPDIR");
        await using var command = PipelineCommand.Start(start);
        return (await command.EndAsync(s_patience)).Expect(0);
    }
}
