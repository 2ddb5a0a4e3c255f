using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Runtime.Versioning;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Migrations;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Released;

/// <summary>The store of each release opens whole, and its work continues. See <c>Stores/README.md</c>.</summary>
[Trait("Tier", "Long")]
[UnsupportedOSPlatform("windows")]
public sealed class ReleaseScriptTests : IDisposable
{
    private static readonly string s_stores = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Released", "Stores");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-released-");

    public static TheoryData<string> Releases =>
        [.. Directory.GetFiles(s_stores, "*.tar.gz").Select(path => Path.GetFileName(path)[..^".tar.gz".Length])];

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Store_OfARelease_IsMigratedAndGivesTheRecordedResults(string release)
    {
        var clients = Path.Combine(Environment.GetEnvironmentVariable("PIPELINE_TEST_CLIENTS") ?? "", "bin");
        Requires.That(File.Exists(Path.Combine(clients, "psql")), "This test needs psql in PIPELINE_TEST_CLIENTS: see .ci/tools.txt.");
        var (app, bin) = (_folder.CreateSubdirectory("app").FullName, _folder.CreateSubdirectory("bin").FullName);
        await RunAsync(new ProcessStartInfo("tar", ["-xzf", Path.Combine(s_stores, $"{release}.tar.gz"), "-C", app]));
        var program = Path.Combine(AppContext.BaseDirectory, "Pipeline.Embedded.dll");
        await File.WriteAllTextAsync(Path.Combine(bin, "pipeline"), $"#!/bin/sh\nexec dotnet exec '{program}' \"$@\"\n");
        File.SetUnixFileMode(Path.Combine(bin, "pipeline"), UnixFileMode.UserRead | UnixFileMode.UserExecute);

        var script = new ProcessStartInfo("bash", [Path.Combine(s_stores, $"{release}.sh")]) { WorkingDirectory = app };
        script.Environment["PATH"] = $"{bin}:{clients}:{script.Environment["PATH"]}";
        script.Environment["PORT"] = script.Environment["SQL_PORT"] = $"{FreePort()}";
        await RunAsync(script);

        var (format, _) = await StoreFormat.ReadAsync(new DirectoryObjectStore(Path.Combine(app, ".pipeline", "store")), default);
        Assert.Equal(StoreFormat.Current, format.Number);
    }

    // It lies below the ephemeral range, so no other test's connection takes it meanwhile.
    private static int FreePort() => Enumerable.Range(Random.Shared.Next(18_000, 19_000), 1_000)
        .Except(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port)).First();

    private static async Task RunAsync(ProcessStartInfo start)
    {
        await using var command = PipelineCommand.Start(start);
        (await command.EndAsync(TimeSpan.FromMinutes(10))).Expect(0);
    }
}
