using System.Formats.Tar;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Commands;
using Pipeline.Embedded.Cli;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>Command jobs on Windows and macOS, with the shell of the system that runs the tests.</summary>
public sealed class PortableExecTests(PortableApp app) : IClassFixture<PortableApp>, IDisposable
{
    private readonly CommandBed _bed = new(app.Host);

    private IObjectStore Store => app.Host.Services.GetRequiredService<IObjectStore>();

    public void Dispose() => _bed.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_AProgramThatFails_ReturnsItsOutputChangesAndCode()
    {
        _bed.Write("deck", "cards");

        var run = await _bed.TryAsync(["exec", "--exit-code", "--",
            .. Shell("cat deck; mv deck done; exit 7", "type deck& ren deck done& exit 7")]);

        Assert.Equal((7, "cards"), (run.ExitCode, run.Out.Trim()));
        Assert.Equal(["done"], Directory.GetFileSystemEntries(_bed["."]).Select(Path.GetFileName));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_AnArrayOfAScript_GetsFileNamesAsText()
    {
        string[] names = ["plain", "a & b (1)"];
        foreach (var name in names)
            _bed.Write($"in/{name}.txt", "");
        var script = OperatingSystem.IsWindows() ? _bed.Write("show.cmd", "@echo \"%~1\"") : _bed.Write("show", "echo \"\\\"$1\\\"\"");

        await _bed.RunAsync("exec", "--each", Path.Combine("in", "*.txt"), "--stdout", Path.Combine("out", "{stem}"), "--",
            Path.Combine(".", Path.GetFileNameWithoutExtension(script)), "{file}");

        Assert.All(names, name => Assert.Equal($"\"in/{name}.txt\"", _bed.Read($"out/{name}").Trim()));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exec_AGang_IsRejectedBeforeAnyFileIsSent()
    {
        _bed.Write("deck", "of a gang");
        _bed.Write("gang.json", """
            { "kind": "command", "name": "gang", "command": ["solver"], "files": ["deck"], "gang": { "launcher": "mpi", "ranks": 2 } }
            """);
        var before = await CountSnapshotFilesAsync();

        foreach (var command in (string[][])[["exec", "--ranks", "2", "--mpi", "--", "solver"], ["submit", "gang.json"]])
        {
            var run = await _bed.TryAsync(command);
            Assert.Equal(ExitCode.InvalidInput, run.ExitCode);
            Assert.Contains($"A gang needs an app on Linux, and this app runs on {PortableApp.Platform.Name}", run.Error);
        }
        var ofTheApp = await Assert.ThrowsAsync<SpecException>(() =>
            app.Host.Services.GetRequiredService<JobService>().PlanAsync(File.ReadAllBytes(_bed["gang.json"]), default));

        Assert.Contains("A gang needs an app on Linux", ofTheApp.Message);
        Assert.Equal(before, await CountSnapshotFilesAsync());
    }

    [Fact]
    public async Task Exec_FilesThatDifferInCase_AreRejectedBeforeTheyAreSent()
    {
        _bed.Write("deck", "1");
        Assert.SkipWhen(File.Exists(_bed["DECK"]), "The temporary folder ignores case.");
        _bed.Write("DECK", "2");
        var before = await CountSnapshotFilesAsync();

        var run = await _bed.TryAsync("exec", "--", "solver");

        Assert.Contains("'DECK' and 'deck' are the same path", run.Error);
        Assert.Equal(before, await CountSnapshotFilesAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Submit_ABundleWithFilesThatDifferInCase_IsRejectedByTheApp()
    {
        using var content = new MemoryStream();
        await using (var tar = new TarWriter(content, leaveOpen: true))
        {
            foreach (var name in (string[])["In/a", "in/b"])
                await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name));
        }
        var path = $"twins/{Manifest.Hash(content.ToArray())}.dat";
        await Store.WriteAsync(DatasetFolders.Container, path, new MemoryStream(content.ToArray()), WriteCondition.None, default);

        var run = await _bed.TryAsync("submit", _bed.Write("twins.json",
            $$"""{ "kind": "command", "name": "twins", "command": ["solver"], "files": ["**"], "bundles": ["{{path}}"] }"""));

        Assert.Contains("'In' and 'in' are the same path", run.Error);
    }

    private static string[] Shell(string unix, string windows) => OperatingSystem.IsWindows() ? ["cmd", "/c", windows] : ["sh", "-c", unix];

    private async Task<int> CountSnapshotFilesAsync() =>
        await Store.ListAsync(JobFiles.Container, $"{JobFiles.Snapshots}/", default).CountAsync();
}
