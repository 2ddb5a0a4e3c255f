using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Grid.Browsers;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>What the author of a module does before volunteers get it: <c>upload --raw</c>, <c>try</c> and <c>plan</c>.</summary>
[Trait("Tier", "Full")]
public sealed class ModuleCommandTests : IDisposable
{
    private const string Range = """ "range": { "from": 1, "to": 5, "perUnit": 1 } """;

    private readonly TemporaryFolder _folder = new();

    public ModuleCommandTests()
    {
        Directory.CreateDirectory(_folder["data", "m"]);
        File.Copy(Modules.Files, _folder["data", "m", "files.wasm"]);
        File.Copy(Modules.Collatz, _folder["data", "m", "collatz.wasm"]);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Try_ShowsRowsTimeAndMemory_OfTheChosenUnits()
    {
        Spec("collatz",
            """ "range": { "from": 1, "to": 50, "perUnit": 10 }, "columns": { "n": "integer", "steps": "integer", "max": "integer" } """);

        var shown = await RunAsync(ExitCode.Ok, "try", "spec.json");
        var chosen = await RunAsync(ExitCode.Ok, "try", "spec.json", "--unit", "u000004", "--output", "tsv");
        var missing = await RunAsync(ExitCode.InvalidInput, "try", "spec.json", "--unit", "u000005");

        Assert.Matches(@"^u000000: 1 row, [0-9.]+ s, 8\.1 MB of memory\n(.*\n){3}│ 9 │ +19 │ +52 │", shown.Out);
        Assert.Equal(3, shown.Out.Split("of memory").Length - 1);
        Assert.DoesNotContain("stack", shown.Error, StringComparison.Ordinal);
        Assert.Equal("unit\tn\tsteps\tmax\nu000004\t41\t109\t9232\n", chosen.Out);
        Assert.Contains("no work unit 'u000005'. Its last is 'u000004'", missing.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Try_AModuleThatFails_ShowsItsErrorOutput_AndFails()
    {
        File.Move(Modules.File(_folder.Path, Modules.Writes("progress 0.5\\nno gene\\n", file: 2, then: "unreachable")),
            _folder["data", "m", "bad.wasm"]);
        Spec("bad", Range);

        var run = await RunAsync(ExitCode.JobFailed, "try", "spec.json", "--units", "1");

        Assert.EndsWith("of memory\n  The module trapped: unreachable.\n  Error output:\n    no gene\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("1 of 1 work unit failed", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Try_NamesTheFilesThatAModuleMissed_AndAStackThatCannotTrap()
    {
        Spec("files", $$"""{{Range}}, "arguments": ["cat {input}", "cat genome.fa", "put tmp/a 1", "put a.out 1"] """);

        var run = await RunAsync(ExitCode.Ok, "try", "spec.json", "--units", "1", "--output", "json");

        var unit = Assert.Single(JsonElement.Parse(run.Out).EnumerateArray());
        Assert.Equal("1 1", unit.GetProperty("rows")[0][0].GetString());
        Assert.Equal("genome.fa", Assert.Single(unit.GetProperty("missingFiles").EnumerateArray()).GetString());
        Assert.Equal("a.out", Assert.Single(unit.GetProperty("discardedFiles").EnumerateArray()).GetString());
        Assert.Contains("--stack-first", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_FilesOfAnyType_ReachTheModuleUnchanged_UnderTheirOwnNames()
    {
        Directory.CreateDirectory(_folder["own"]);
        Directory.CreateDirectory(_folder["data", "m", "in"]);
        await File.WriteAllTextAsync(_folder["own", "genome.fa.fai"], "index");
        await File.WriteAllTextAsync(_folder["own", "sites.csv"], "a;\"b");
        await File.WriteAllTextAsync(_folder["data", "m", "in", "calls.vcf"], "calls");
        Spec("files", """
            "folder": "m/in", "files": ["ref/genome.fa.fai", "ref/sites.csv"],
            "arguments": ["cat genome.fa.fai", "cat sites.csv", "ls input", "cat {input}"]
            """);

        var refused = await RunAsync(ExitCode.InvalidInput, "upload", "own/genome.fa.fai", "ref");
        var uploaded = await RunAsync(ExitCode.Ok, "upload", "own", "ref", "--raw");
        var run = await RunAsync(ExitCode.Ok, "run", "spec.json", "--volunteers", "2", "--output", "tsv", "--no-header");

        Assert.Contains("upload --raw", refused.Error, StringComparison.Ordinal);
        Assert.Equal("ref/genome.fa.fai\nref/sites.csv\n", uploaded.Out);
        Assert.Equal(
            ["index ok", "a;\"b ok", "calls.vcf ok", "calls ok"],
            run.Out.TrimEnd().Split('\n').Select(line => line.Split('\t')[^1]));
        Assert.StartsWith("u000000-calls_vcf\t", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Table_WithRowNumbers_GivesTheProgramsOutputInOrder_AlsoFromItsOutputFile()
    {
        await File.WriteAllTextAsync(_folder["data", "m", "in.txt"], "d\nc\nb\na\ne\n");
        Spec("files", """ "arguments": ["stdin", "put {output} x\ty"], "recordsPerUnit": 3, "rowNumber": "position" """,
            """ "input": { "file": "m/in.txt" }, "output": "lines", """);
        await RunAsync(ExitCode.Ok, "run", "spec.json", "--volunteers", "2");

        var saved =
            await RunAsync(ExitCode.Ok, "query", "select line from lines order by unit, position", "--output", "tsv", "--no-header");

        Assert.Equal("d\nc\nb\n ok\nok\nx\ty\na\ne\n ok\nok\nx\ty\n", saved.Out);
    }

    [Fact]
    public async Task Result_OfAJobThatLacksAUnit_WarnsInEveryFormat()
    {
        await File.WriteAllTextAsync(_folder["data", "m", "in.txt"], "1 10\n9223372036854775807 9223372036854775808\n");
        Spec("collatz", """ "recordsPerUnit": 1 """, """ "id": "partly", "maxFailedUnits": 1, "input": { "file": "m/in.txt" }, """);
        await RunAsync(ExitCode.Ok, "run", "spec.json", "--volunteers", "2");

        foreach (var format in (string[])["table", "csv", "jsonl"])
            Assert.Contains("1 of 2", (await RunAsync(ExitCode.Ok, "result", "partly", "--output", format)).Error,
                StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "browsers get none of its work until PipelineGridBrowsers is true")]
    [InlineData("", "native clients can run it if they have version 1 of wasm")]
    [InlineData(""" "memoryBound": "1025MB", """, "browsers get none of its work: a unit needs 1.0 GB of memory")]
    [InlineData(""" "diskBound": "1GB", """, "browsers get none of its work: a unit needs 1.0 GB of disk")]
    public async Task Plan_SaysWhoCanRunTheJob(string fields, string said)
    {
        Spec("collatz", Range, fields);

        Assert.Contains(said, (await RunAsync(ExitCode.Ok, "plan", "spec.json")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("(import \"env\" \"gzopen\" (func))\n(func (export \"_start\"))", 1, "imports 'env.gzopen'")]
    [InlineData("(func (export \"main\"))", 1, "no function '_start'")]
    [InlineData(Modules.Nothing, 5_000, "Raise memoryBound")]
    public async Task Plan_AModuleThatNoHostCanRun_IsRefused(string body, int pages, string said)
    {
        File.Move(Modules.File(_folder.Path, body, pages), _folder["data", "m", "bad.wasm"]);
        Spec("bad", Range);

        Assert.Contains(said, (await RunAsync(ExitCode.InvalidInput, "plan", "spec.json")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_HasTheLimitsOfThePage()
    {
        var script = Repository.Read("functions/app/Pipeline.Functions/Dashboard/Pages/script/join/device.js");

        Assert.Contains($"MAX_MEMORY_BOUND = {BrowserRules.MaxMemoryBytes >> 20} * MB", script, StringComparison.Ordinal);
        Assert.Contains($"MAX_DISK_BOUND = {BrowserRules.MaxDiskBytes >> 20} * MB", script, StringComparison.Ordinal);
    }

    private void Spec(string module, string parameters, string fields = "") => File.WriteAllText(_folder["spec.json"], $$"""
        { "kind": "grid", "name": "g", "application": "wasm", {{fields}} "parameters": { "module": "m/{{module}}.wasm", {{parameters}} } }
        """);

    private async Task<CliRun> RunAsync(int exitCode, params string[] args)
    {
        var run = await CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, args);
        Assert.True(run.ExitCode == exitCode, $"{run.ExitCode}: {run.Out}{run.Error}");
        return run;
    }
}
