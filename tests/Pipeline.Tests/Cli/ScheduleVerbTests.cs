using System.Text.Json;
using Pipeline.Tests.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>Schedules from the command line to the app and back.</summary>
public sealed class ScheduleVerbTests(WholeApp app) : IClassFixture<WholeApp>, IDisposable
{
    // The first of January comes seldom enough.
    private const string Spec = """
        { "kind": "simulation", "name": "waves", "program": "shallow-water", "parameters": { "case": 5, "rows": 16, "columns": 32 }, "steps": 1,
          "schedule": "0 6 1 1 *", "timeZone": "Europe/Berlin" }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Schedule_FromSubmissionToDeletion_DoesWhatTheVerbsSay()
    {
        await File.WriteAllTextAsync(_folder["waves.json"], Spec);

        Assert.StartsWith("schedule  waves: simulation jobs at 0 6 1 1 *, Europe/Berlin\n", (await RunAsync("submit", "waves.json")).Out, StringComparison.Ordinal);
        Assert.Equal("0 6 1 1 *", JsonElement.Parse((await RunAsync("schedules", "waves", "--output", "json")).Out).GetProperty("spec").GetProperty("schedule").GetString());
        Assert.Equal("Schedule waves was paused.\n", (await RunAsync("schedules", "pause", "waves")).Error);
        Assert.Contains(",Paused,,,,,,0", (await RunAsync("schedules", "--output", "csv")).Out, StringComparison.Ordinal);
        Assert.Equal("Schedule waves was resumed.\n", (await RunAsync("schedules", "resume", "waves")).Error);
        var id = (await RunAsync("schedules", "run", "waves")).Out.Trim();
        Assert.Contains($"job {id}", (await RunAsync("schedules", "waves")).Out, StringComparison.Ordinal);
        Assert.DoesNotContain("schedule", (await app.Client(app.Host.FunctionKey).GetStringAsync(new Uri($"api/jobs/{id}/spec", UriKind.Relative))), StringComparison.Ordinal);
        Assert.Equal("Schedule waves was deleted.\n", (await RunAsync("schedules", "delete", "waves")).Error);
        Assert.StartsWith("There are no schedules yet", (await RunAsync("schedules")).Error, StringComparison.Ordinal);

        Assert.Equal(5, (await TryAsync("schedules", "waves")).ExitCode);
        Assert.Equal(2, (await TryAsync("submit", "waves.json", "--wait")).ExitCode);
    }

    private async Task<CliRun> RunAsync(params string[] args)
    {
        var run = await TryAsync(args);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }

    private Task<CliRun> TryAsync(params string[] args) =>
        CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, [.. args, "--url", app.Host.BaseAddress.ToString(), "--key", app.Host.FunctionKey]);
}
