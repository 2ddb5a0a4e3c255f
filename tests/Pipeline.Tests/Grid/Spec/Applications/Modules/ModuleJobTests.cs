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
    public async Task Run_UnitsWithTheirOwnClocks_ShowsFailures_LimitsThem_AndLeavesOutDeletedInputs()
    {
        // Writes the last bits of the clock's seconds as a letter, and fails if its input starts with x.
        var module = Modules.File(_folder.Path, """
            (import "wasi_snapshot_preview1" "clock_time_get" (func $time (param i32 i64 i32) (result i32)))
            (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
            (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
            (func (export "_start")
              (i32.store (i32.const 0) (i32.const 100))
              (i32.store (i32.const 4) (i32.const 1))
              (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))
              (if (i32.eq (i32.load8_u (i32.const 100)) (i32.const 120)) (then unreachable))
              (drop (call $time (i32.const 0) (i64.const 0) (i32.const 200)))
              (i64.store8 (i32.const 100)
                (i64.add (i64.const 65) (i64.and (i64.div_u (i64.load (i32.const 200)) (i64.const 1000000000)) (i64.const 15))))
              (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))))
            """);
        Directory.CreateDirectory(_folder["data", "work", "in"]);
        File.Move(module, _folder["data", "work", "m.wasm"]);
        foreach (var name in (string[])["a.txt", "b.txt", "x.txt"]) await File.WriteAllTextAsync(_folder["data", "work", "in", name], name);
        const string Fields = """
            "kind": "grid", "name": "g", "application": "wasm", "parameters": { "module": "work/m.wasm", "folder": "work/in" }
            """;

        var partial = await RunAsync($$"""{ {{Fields}}, "maxFailedUnits": 1 }""");
        var limited = await RunAsync($$"""{ {{Fields}} }""");
        File.Delete(_folder["data", "work", "in", "x.txt"]);
        var clean = await RunAsync($$"""{ {{Fields}}, "maxFailedUnits": 0 }""");

        Assert.Equal([ExitCode.Ok, ExitCode.JobFailed, ExitCode.Ok], [partial.ExitCode, limited.ExitCode, clean.ExitCode]);
        Assert.All([partial, limited], run => Assert.Contains("1 of 3 work units failed. One failed with: The module trapped", run.Error));
        Assert.Contains("deleted here: x.txt", clean.Error);
        using var result = JsonDocument.Parse(clean.Out);
        Assert.Equal(2, result.RootElement.GetProperty("rows").EnumerateArray().DistinctBy(row => row[1].GetString()).Count());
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
