using System.Globalization;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Commands;

namespace Pipeline.Tests.Scheduling;

/// <summary>Jobs beside each other in one app, from the command line.</summary>
public sealed class SharedMachineTests : IClassFixture<CommandApp>, IDisposable
{
    private readonly CommandBed _bed;

    public SharedMachineTests(CommandApp app)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Its programs are those of Linux.");
        _bed = new CommandBed(app.App);
    }

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task QueryAndProgram_BesideADayLongArrayJob_Complete()
    {
        var array = await StartSleepersAsync(""" "each": { "count": 1000 }, "parallel": 1000 """);

        var rows = await _bed.RowsAsync("run", _bed.Write("q.json", """{ "kind": "batch", "name": "q", "query": "select 1 as n" }"""));
        await _bed.RunAsync("exec", "--", "true");
        await _bed.RunAsync("cancel", array);

        Assert.Equal(["1"], rows);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Jobs_ThatNeedAllCores_SayThatTheyWait_AndRunByPriority()
    {
        var cores = Environment.ProcessorCount;
        var holder = await StartSleepersAsync($"\"cpus\": {cores}");
        var waiting = new List<string>();
        foreach (var priority in (int[])[-50, 50])
        {
            var id = await SubmitAsync(
                $"echo {priority} $OMP_NUM_THREADS >> {_bed["order"]}", $"\"cpus\": {cores}, \"priority\": {priority}");
            await Poll.UntilAsync(() => _bed.RunAsync("job", id), job => job.Out.Contains($"waiting for {cores} core"));
            waiting.Add(id);
        }

        await _bed.RunAsync("cancel", holder);
        await _bed.RunAsync("job", waiting[0], "--watch");

        Assert.Equal($"50 {cores}\n-50 {cores}\n", _bed.Read("order"));
        var result = (await _bed.RunAsync("result", waiting[0], "--output", "csv")).Out.Split('\n');
        var seconds = result[1].Split(',')[Array.IndexOf(result[0].Split(','), "cpu_seconds")];
        Assert.InRange(double.Parse(seconds, CultureInfo.InvariantCulture), 0, 60);
    }

    [Theory]
    [InlineData("--cpus", "4096", "Lower 'cpus'")]
    [InlineData("--memory", "60TB", "Lower 'memory'")]
    [InlineData("--priority", "-101", "-100")]
    public async Task Exec_MoreThanThereIs_IsRejected(string option, string value, string says)
    {
        var run = await _bed.TryAsync("exec", option, value, "--", "true");

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(says, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Commands_ThatOnlyLook_StartNoProgram_UntilTheJobIsWatched()
    {
        var id = (await AloneAsync("submit", WriteSpec($"echo start >> {_bed["starts"]}", "\"retries\": 0"))).Trim();

        await Poll.UntilAsync(() => AloneAsync("job", id), job => job.Contains("waiting for an app that runs programs"));
        await AloneAsync("jobs");
        Assert.False(File.Exists(_bed["starts"]));

        await AloneAsync("job", id, "--watch");
        Assert.Equal("start\n", _bed.Read("starts"));
    }

    private async Task<string> AloneAsync(params string[] arguments)
    {
        var run = await CliRun.OfAsync([.. arguments, "--root", _bed[".pipeline"]]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out;
    }

    private string WriteSpec(string script, string fields) =>
        _bed[_bed.Write("job.json", $$"""{ "kind": "command", "name": "job", "command": ["sh", "-c", "{{script}}"], {{fields}} }""")];

    private async Task<string> SubmitAsync(string script, string fields) =>
        (await _bed.RunAsync("submit", WriteSpec(script, fields))).Out.Trim();

    private async Task<string> StartSleepersAsync(string fields)
    {
        var id = await SubmitAsync($"touch {_bed["started"]}; exec sleep 86400", fields);
        await Poll.ValueAsync(() => File.Exists(_bed["started"]), exists => exists);
        return id;
    }
}
