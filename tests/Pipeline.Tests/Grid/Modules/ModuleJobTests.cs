using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>Modules from the spec to the rows, by volunteers in this process.</summary>
[Trait("Tier", "Full")]
public sealed class ModuleJobTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public ModuleJobTests() => Directory.CreateDirectory(_folder["data", "collatz"]);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Run_TheSample_FindsTheLongestWay()
    {
        File.Copy(Modules.Collatz, _folder["data", "collatz", "collatz.wasm"]);
        var spec = Repository.Read("samples/collatz/collatz.json").Replace("10000000", "1000000", StringComparison.Ordinal);
        var run = await RunAsync(spec);

        Assert.True(run.ExitCode == ExitCode.Ok, run.Error);
        using var result = JsonDocument.Parse(run.Out);
        var rows = result.RootElement.GetProperty("rows").EnumerateArray().Select(row => string.Join(' ', row.EnumerateArray().Select(value => value.ToString()))).Order(StringComparer.Ordinal);
        Assert.Equal(["u000000 410011 448 76778008", "u000001 837799 524 2974984576"], rows);
    }

    [Fact]
    public async Task Run_AModuleThatFailsEverywhere_EndsWithItsReason()
    {
        File.Move(Modules.File(_folder.Path, Modules.Writes("no such gene", file: 2, then: "unreachable")), _folder["data", "collatz", "faulty.wasm"]);
        var run = await RunAsync("""
            { "kind": "grid", "name": "faulty", "application": "wasm", "parameters": { "module": "collatz/faulty.wasm", "range": { "from": 1, "to": 3 } } }
            """);

        Assert.Equal(ExitCode.JobFailed, run.ExitCode);
        Assert.Contains("All 3 work units failed. One failed with: The module trapped: unreachable. Last output: no such gene", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_AFolderAndASharedFile_GivesAUnitPerFile()
    {
        Directory.CreateDirectory(_folder["data", "work", "in", "deep"]);
        File.Copy(Modules.Files, _folder["data", "work", "files.wasm"]);
        foreach (var name in (string[])["table.dat", "in/a.txt", "in/deep/b.dat"])
            await File.WriteAllTextAsync(_folder["data", "work", name], name);
        var run = await RunAsync("""
            { "kind": "grid", "name": "files", "application": "wasm", "parameters": { "module": "work/files.wasm",
              "folder": "work/in", "files": ["work/table.dat"], "arguments": ["cat {input}", "cat table.dat"] } }
            """);

        Assert.True(run.ExitCode == ExitCode.Ok, run.Error);
        using var result = JsonDocument.Parse(run.Out);
        Assert.Equal(
            ["u000000-a_txt in/a.txt ok", "u000000-a_txt table.dat ok",
                "u000001-deep_b_dat in/deep/b.dat ok", "u000001-deep_b_dat table.dat ok"],
            result.RootElement.GetProperty("rows").EnumerateArray().Select(row => $"{row[0]} {row[1]}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Run_WithAnOutputFolder_ReturnsItsFiles()
    {
        Directory.CreateDirectory(_folder["data", "work"]);
        File.Copy(Modules.Files, _folder["data", "work", "files.wasm"]);
        var run = await RunAsync("""
            { "kind": "grid", "name": "files", "id": "files", "application": "wasm", "parameters": { "module": "work/files.wasm",
              "range": { "from": 1, "to": 2 }, "outputFolder": "out",
              "arguments": ["mkdir out/d", "put out/d/a one", "grow out/d/a 5", "put out/b two", "put tmp/c three"] } }
            """);
        var saved = await CliRun.OfAsync("result", "files", "--files", _folder["saved"], "--root", _folder["root"]);

        Assert.True(run.ExitCode + saved.ExitCode == ExitCode.Ok, run.Error + saved.Error);
        Assert.Equal(6, Directory.GetFiles(_folder["saved"], "*", SearchOption.AllDirectories).Length);
        Assert.Equal("one\0\0", await File.ReadAllTextAsync(_folder["saved", "u000001", "out", "d", "a"]));
        Assert.Equal(5, (await File.ReadAllLinesAsync(_folder["saved", "u000000", "stdout.txt"])).Length);
    }

    private async Task<CliRun> RunAsync(string spec)
    {
        await File.WriteAllTextAsync(_folder["spec.json"], spec);
        return await CliRun.OfAsync(
            environment => environment with { WorkingFolder = _folder.Path }, ["run", "spec.json", "--volunteers", "2", "--root", _folder["root"], "--output", "json"]);
    }
}
