using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;

namespace Pipeline.Tests.Durable;

/// <summary>What the official host refuses is refused; what only this one does is done, with a warning.</summary>
public sealed class AzureDifferenceTests : DurableTest
{
    private IEnumerable<string> Warnings => Log.Lines.Where(line => line.Level == LogLevel.Warning).Select(line => line.Text);

    [Theory]
    [InlineData("2026/03", "contains '/'")]
    [InlineData("a\\b", "contains '\\'")]
    [InlineData("sales#eu", "contains '#'")]
    [InlineData("what?", "contains '?'")]
    [InlineData("a\tb", "contains the control character U+0009")]
    [InlineData("a\0b", "contains the control character U+0000")]
    public async Task Start_IdThatDurableFunctionsForbids_IsRefusedAndSaysWhy(string id, string reason)
    {
        Functions.Orchestrator("Any", _ => Task.CompletedTask);
        var error = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync("Any", id: id));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.Contains("use another character, for example '-'", error.Message, StringComparison.Ordinal);
        Assert.Null(await Client.GetInstanceAsync(id, Limit));
    }

    [Fact]
    public async Task Start_IdOf256Characters_IsTakenAndOneMoreIsRefused()
    {
        Functions.Orchestrator("Any", _ => Task.CompletedTask);
        await StartAsync("Any", id: new string('a', 256));
        var error = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync("Any", id: new string('a', 257)));

        Assert.StartsWith("The instance ID has 257 characters. Durable Functions allows 256.", error.Message, StringComparison.Ordinal);
        Assert.Contains("the Durable Task Scheduler rejects it", Assert.Single(Warnings), StringComparison.Ordinal);
    }

    // A store of an earlier version may have them. A child's id is not looked at by the official host either, so it leads there.
    [Fact]
    public async Task Instance_ThatHasSuchAnId_IsFoundSteeredAndRunsOnAfterARestart()
    {
        Functions.Orchestrator("Wait", context => context.WaitForExternalEvent<string>("go"));
        Functions.Orchestrator("Parent", context =>
            context.CallSubOrchestratorAsync<string>("Wait", options: new SubOrchestrationOptions { InstanceId = "sales/eu#1" }));
        var parent = await StartAsync("Parent");
        await SettleAsync();
        await RestartAsync();

        Assert.Equal(OrchestrationRuntimeStatus.Running, (await GetAsync("sales/eu#1")).RuntimeStatus);
        await Client.RaiseEventAsync("sales/eu#1", "go", "now", Limit);
        Assert.Equal("now", Result<string>(await EndAsync(parent)));
        Assert.Equal("sales/eu#1", await Client.RestartAsync("sales/eu#1", restartWithNewInstanceId: false, Limit));
    }

    [Fact]
    public async Task ScheduledInstance_TerminatedOrSentAnEvent_WarnsOnceForEach()
    {
        Functions.Orchestrator("Later", context => context.WaitForExternalEvent<string>("go"));
        var start = new StartOrchestrationOptions(null, Time.GetUtcNow().AddHours(1));
        var first = await Client.ScheduleNewOrchestrationInstanceAsync("Later", start, Limit);
        var second = await Client.ScheduleNewOrchestrationInstanceAsync("Later", start, Limit);
        await Client.RaiseEventAsync(first, "go", "early", Limit);
        await Client.RaiseEventAsync(second, "go", "early", Limit);
        await Client.TerminateInstanceAsync(second, cancellation: Limit);
        await AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal("early", Result<string>(await EndAsync(first)));
        Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync(second)).RuntimeStatus);
        Assert.Equal(
            [
                $"Orchestration 'Later' with id '{first}' was sent an event before its scheduled start. On Azure that event is lost. " +
                "Send events only once it is running.",
                $"Orchestration 'Later' with id '{second}' was terminated before its scheduled start. On Azure it still starts " +
                "at that time. Have it check first whether it is still needed.",
            ],
            Warnings);
    }

    [Fact]
    public async Task RunningInstance_TerminatedOrSentAnEvent_WarnsOfNothing()
    {
        Functions.Orchestrator("Now", context => context.WaitForExternalEvent<string>("go"));
        await Client.RaiseEventAsync(await StartAsync("Now"), "go", "now", Limit);
        await Client.TerminateInstanceAsync(await StartAsync("Now"), new TerminateInstanceOptions(Recursive: true), Limit);
        await SettleAsync();

        Assert.Empty(Warnings);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("1.0", 0)]
    public async Task Version_WithoutOneOfTheHub_Warns(string ofTheHub, int warnings)
    {
        await Hub.StopAsync(Limit);
        await OpenAsync(Options with { DefaultVersion = ofTheHub });
        Functions.Orchestrator("Any", _ => Task.CompletedTask);
        await EndAsync(await Client.ScheduleNewOrchestrationInstanceAsync("Any", new StartOrchestrationOptions { Version = "1.0" }, Limit));

        Assert.Equal(warnings, Warnings.Count(text => text.Contains("On Azure it stays Pending", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Recursive_TerminateAndPurge_WarnThatChildrenStay()
    {
        Functions.Orchestrator("Wait", context => context.WaitForExternalEvent<string>("go"));
        Functions.Orchestrator("Parent", context => context.CallSubOrchestratorAsync<string>("Wait"));
        var id = await StartAsync("Parent");
        await SettleAsync();
        await Client.TerminateInstanceAsync(id, new TerminateInstanceOptions(Recursive: true), Limit);
        await EndAsync(id);
        await SettleAsync();
        Assert.Equal(2, (await Client.PurgeInstanceAsync(id, new PurgeInstanceOptions(Recursive: true), Limit)).PurgedInstanceCount);

        Assert.Equal(
            [
                $"Orchestration 'Parent' with id '{id}' was terminated with its sub-orchestrations. On Azure they keep running. " +
                "Terminate each by its ID.",
                $"Orchestration 'Parent' with id '{id}' was purged with its sub-orchestrations. On Azure they are not purged. " +
                "Purge each by its ID, or all by time range.",
            ],
            Warnings);
    }
}
