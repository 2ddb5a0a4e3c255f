using System.Text;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Browsers;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Spec;
using Pipeline.Grid.State;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;
using Wasmtime;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>Which work a browser gets.</summary>
public sealed class BrowserRulesTests
{
    [Theory]
    [InlineData("(func (param v128) (drop (f32x4.relaxed_min (local.get 0) (local.get 0))))", "relaxed SIMD")]
    [InlineData("(memory 1) (func (drop (i32.atomic.load (i32.const 0))))", "atomic")]
    [InlineData("(memory 1 1 shared)", "memories")]
    [InlineData("(memory i64 1)", "memories")]
    [InlineData("(memory 1) (memory 1)", "memories")]
    [InlineData("(func $f (return_call $f))", "tail calls")]
    [InlineData("(func (local externref))", "references")]
    [InlineData("(table 1 funcref) (func (drop (table.size 0)))", "0xFC 16")]
    [InlineData("(type (struct))", "garbage collection")]
    [InlineData("(tag)", "exception")]
    [InlineData("(func $f) (start $f)", "start section")]
    [InlineData("""(import "env" "fetch" (func))""", "imports")]
    public void Obstacle_AFeatureThatMayDiffer_IsNamed(string fields, string named) =>
        Assert.Contains(named, PortableModule.Obstacle(Module.ConvertText($"(module {fields})")), StringComparison.Ordinal);

    [Fact]
    public void Obstacle_TruncatedModule_IsReported() =>
        Assert.Equal("the module is corrupt", PortableModule.Obstacle(File.ReadAllBytes(Modules.Collatz).AsMemory(0, 5_000)));

    [Theory]
    [InlineData("collatz/collatz.json", "", null)]
    [InlineData("collatz/collatz.json", "\"checkpoint\": \"state\",", "a tab cannot resume from a checkpoint")]
    [InlineData("gene-search/lambda.json", "", "the application is not a WebAssembly module")]
    public async Task Obstacle_OfAJob_FollowsItsSpec(string sample, string parameter, string? obstacle)
    {
        using var folder = new TemporaryFolder();
        var store = new DirectoryObjectStore(folder.Path);
        await using var module = File.OpenRead(Modules.Collatz);
        await store.WriteAsync(DatasetFolders.Container, "collatz/collatz.wasm", module, WriteCondition.None, default);
        var json = Repository.Read($"samples/{sample}").Replace("\"module\"", $"{parameter}\"module\"", StringComparison.Ordinal);
        var spec = GridSpec.Read(JobSpec.Parse(Encoding.UTF8.GetBytes(json), ["grid"]), GridApplications.BuiltIn(new WasmSandbox()));

        Assert.Equal(obstacle, await BrowserRules.ObstacleAsync(spec, store, default));
    }

    [Theory]
    [InlineData("true", true, "browser", 1)]
    [InlineData("true", false, "browser", 0)]
    [InlineData(null, true, "browser", 0)]
    [InlineData(null, false, "linux-x64", 1)]
    public void Request_OfABrowser_NeedsTheSettingAndAPortableJob(string? setting, bool isPortable, string platform, int tasks)
    {
        var hosts = new HostCommands(new Dispatcher(Settings(setting)));

        Assert.Equal(tasks, hosts.Request(Open(isPortable, platform), GridRuns.Host(0), GridRuns.Ask()).Count);
    }

    [Fact]
    public void Standstill_OnlyBrowsersThatCannotRunTheJob_SaysSo()
    {
        var grid = Open(isPortable: false, "browser");

        Assert.StartsWith(
            "only browsers", Standstill.Reason(grid.State, grid.State.Jobs.Find("job")!, new(new()), grid.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_NoBoolean_IsRejected() =>
        Assert.Contains("true or false", Assert.Throws<InvalidOperationException>(() => Settings("on")).Message, StringComparison.Ordinal);

    private static GridSettings Settings(string? browsers) =>
        GridSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new("PipelineGridBrowsers", browsers)]).Build());

    private static GridTransaction Open(bool isPortable, string platform)
    {
        var grid = new GridTransaction(new GridState(), GridRuns.Start);
        JobCommands.OpenJob(grid, GridRuns.Job() with { RunsInBrowsers = isPortable });
        JobCommands.AddUnits(grid, "job", "r1", 0, [], [GridRuns.Unit(0)]);
        HostCommands.Register(grid, GridRuns.Host(0), GridRuns.Facts with { Platform = platform });
        return grid;
    }
}
