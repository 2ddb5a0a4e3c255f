using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;

namespace Pipeline.Tests.Durable;

/// <summary>
/// An orchestrator's code changes while an instance waits. What fails and what goes on is as the official engine has it, which is asked,
/// too: it compares kind, number and name of each step when it comes to that step's place in history.
/// </summary>
public sealed class ChangedOrchestratorTests : DurableTest
{
    private const string Echo = "activity task with sequence number 0 named 'Echo'";
    private const string Increment = "activity task with sequence number 1 named 'Increment'";

    private string? official;

    public static TheoryData<string, string> Faults => new()
    {
        { "another name", $"{Echo}, but the current orchestration replay instead scheduled an activity task named 'Other'" },
        { "another order", $"{Echo}, but the current orchestration replay instead scheduled an activity task named 'Increment'" },
        { "one more in between", $"{Increment}, but the current orchestration replay instead scheduled an activity task named 'Other'" },
        { "one fewer", $"{Increment}, but the current orchestration replay did not schedule it" },
        { "none", $"{Echo}, but the current orchestration replay did not schedule it" },
        { "timer", $"{Increment}, but the current orchestration replay instead scheduled a timer" },
        { "sub-orchestration", $"{Increment}, but the current orchestration replay instead scheduled a sub-orchestration task named 'Increment'" },
        { "event", $"{Increment}, but the current orchestration replay instead scheduled an event named 'Increment'" },
        { "later", $"{Increment}, but the current orchestration replay did not schedule it, or not yet at this point" },
    };

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task Steps_ThatDoNotMatchHistory_FailTheInstanceAndAreNamed(string change, string message)
    {
        var end = await ChangeAsync(change == "later" ? "together" : "original", change);

        Assert.Equal(OrchestrationRuntimeStatus.Failed, end.RuntimeStatus);
        Assert.StartsWith(
            "DurableTask.Core.Exceptions.NonDeterministicOrchestrationException: Non-Deterministic workflow detected:",
            end.SerializedOutput,
            StringComparison.Ordinal);
        Assert.Contains(message, end.SerializedOutput, StringComparison.Ordinal);
        Assert.StartsWith("DurableTask.Core.Exceptions.NonDeterministicOrchestrationException: ", official, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("original", "one more at the end")]
    [InlineData("original", "together")]
    [InlineData("original", "another input")]
    public async Task Steps_ThatHistoryAllows_GoOn(string before, string after)
    {
        var end = await ChangeAsync(before, after);

        Assert.True(end.RuntimeStatus == OrchestrationRuntimeStatus.Completed, end.SerializedOutput);
        Assert.Equal(after == "one more at the end" ? 1 : 0, Functions.Runs.GetValueOrDefault("Other"));
        Assert.Equal(1, Functions.Runs["Increment"]);
        Assert.Null(official);
    }

    // In memory it would never be replayed; the official host replays it at every event.
    [Fact]
    public async Task UnsteadyOrchestrator_ThatIsNeverReplayedOtherwise_FailsEachTime()
    {
        await Hub.StopAsync(Limit);
        await OpenAsync(Options with { VerifyReplay = false });
        var runs = 0;
        Functions.Orchestrator("Unsteady", context => context.CallActivityAsync<string>(runs++ % 2 == 0 ? "Echo" : "Other", "a"));
        Functions.Activity<string, string>("Other", text => text);

        for (var i = 0; i < 5; i++)
        {
            Assert.Contains(
                $"{Echo}, but the current orchestration replay instead scheduled an activity task named 'Other'",
                (await RunAsync("Unsteady")).SerializedOutput,
                StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Samples_AreRareAndBeginAnewAfterAFailure()
    {
        var samples = new ReplaySamples();
        Assert.Equal([1, 2, 4, 8, 16, 32, 64], Enumerable.Range(1, 100).Where(_ => samples.Take("Any", steps: 5)));
        samples.Suspect("any");
        Assert.False(samples.Take("Any", steps: 10_000));
        Assert.True(samples.Take("Any", steps: 5));
    }

    private async Task<OrchestrationMetadata> ChangeAsync(string before, string after)
    {
        Functions.Activity<string, string>("Other", text => text);
        await Hub.StopAsync(Limit);
        await OpenAsync(Options with { VerifyReplay = false });
        Functions.Orchestrator("Changing", Code(before));
        var id = await StartAsync("Changing");
        await SettleAsync();
        Functions.Orchestrator("Changing", Code(after));
        official = Official(id);
        await Hub.StopAsync(Limit);
        await OpenAsync(Options with { VerifyReplay = false });
        try
        {
            await Client.RaiseEventAsync(id, "go", 1, Limit);
        }
        catch (InstanceStateException)
        {
            // The changed code was replayed before the event, and has ended the instance. The caller checks how.
        }

        return await EndAsync(id);
    }

    /// <summary>How the changed orchestrator fails in the official engine, if it does.</summary>
    private string? Official(string id)
    {
        var info = Hub.Services.Reader.FindInstance(id)!.Info;
        return OfficialReplay.Fault(info, Hub.Services.Reader.Load(info.Key)!, context => Functions.RunOrchestratorAsync(info.Name, context));
    }

    private static Func<TaskOrchestrationContext, Task> Code(string variant) => async context =>
    {
        switch (variant)
        {
            case "original" or "later":
                await context.CallActivityAsync<string>("Echo", "a");
                await context.CallActivityAsync<int>("Increment", 1);
                break;
            case "another input":
                await context.CallActivityAsync<string>("Echo", "b");
                await context.CallActivityAsync<int>("Increment", 2);
                break;
            case "together":
                await Task.WhenAll(context.CallActivityAsync<string>("Echo", "a"), context.CallActivityAsync<int>("Increment", 1));
                break;
            case "another name":
                await context.CallActivityAsync<string>("Other", "a");
                await context.CallActivityAsync<int>("Increment", 1);
                break;
            case "another order":
                await context.CallActivityAsync<int>("Increment", 1);
                await context.CallActivityAsync<string>("Echo", "a");
                break;
            case "one more in between":
                await context.CallActivityAsync<string>("Echo", "a");
                await context.CallActivityAsync<string>("Other", "a");
                await context.CallActivityAsync<int>("Increment", 1);
                break;
            case "one more at the end":
                await context.CallActivityAsync<string>("Echo", "a");
                await context.CallActivityAsync<int>("Increment", 1);
                await context.CallActivityAsync<string>("Other", "a");
                break;
            case "one fewer":
                await context.CallActivityAsync<string>("Echo", "a");
                break;
            case "timer":
                await context.CallActivityAsync<string>("Echo", "a");
                await context.CreateTimer(TimeSpan.FromSeconds(1), CancellationToken.None);
                break;
            case "sub-orchestration":
                await context.CallActivityAsync<string>("Echo", "a");
                await context.CallSubOrchestratorAsync("Increment");
                break;
            case "event":
                await context.CallActivityAsync<string>("Echo", "a");
                context.SendEvent("somebody", "Increment", 1);
                break;
        }

        await context.WaitForExternalEvent<int>("go");
    };
}
