using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;

namespace Pipeline.Tests.Durable;

/// <summary>Orchestrators that the official engine runs, turn by turn, over this task hub.</summary>
public sealed class OfficialEngineTests : DurableTest
{
    private bool isOfficial = true;

    // The engines name sub-orchestrations differently, so that histories are compared as they are outside tests.
    private protected override TaskHubOptions Options => base.Options with { VerifyReplay = false };

    private protected override IDurableFunctions Hosted => isOfficial ? new OfficialOrchestrators(Functions) : Functions;

    [Fact]
    public async Task Steps_InAChainAndAtOnce_GiveTheirResults()
    {
        Functions.Orchestrator("Steps", async context =>
        {
            var n = await context.CallActivityAsync<int>("Increment", context.GetInput<int>());
            var all = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => context.CallActivityAsync<int>("Increment", n + i)));
            return all.Sum() + await context.CallSubOrchestratorAsync<int>("Child", 1000);
        });
        Functions.Orchestrator("Child", async context => await context.CallActivityAsync<int>("Increment", context.GetInput<int>()));

        Assert.Equal(Enumerable.Range(0, 50).Sum(i => i + 5) + 1001, await ResultAsync<int>("Steps", 3));
        Assert.Equal(52, Functions.Runs["Increment"]);
    }

    [Fact]
    public async Task FailedStep_IsTriedAgainAsThePolicySaysAndThenTold()
    {
        Functions.Orchestrator("Retry", async context =>
        {
            try
            {
                return await context.CallActivityAsync<string>("Fail", "boom", TaskOptions.FromRetryPolicy(new RetryPolicy(3, TimeSpan.FromSeconds(10))));
            }
            catch (TaskFailedException e)
            {
                return $"{e.TaskName}: {e.FailureDetails.ErrorType}: {e.FailureDetails.ErrorMessage}";
            }
        });
        var id = await StartAsync("Retry");
        await AdvanceAsync(10);
        await AdvanceAsync(10);

        Assert.Equal("Fail: System.InvalidOperationException: boom", Result<string>(await EndAsync(id)));
        Assert.Equal(3, Functions.Runs["Fail"]);
    }

    [Fact]
    public async Task OrchestratorThatThrows_FailsWithItsTypeAndMessage()
    {
        Functions.Orchestrator("Throw", (Func<TaskOrchestrationContext, Task>)(_ => throw new InvalidOperationException("no")));

        var end = await RunAsync("Throw");

        Assert.Equal((OrchestrationRuntimeStatus.Failed, "System.InvalidOperationException: no"), (end.RuntimeStatus, end.SerializedOutput));
        Assert.Equal("no", end.FailureDetails!.ErrorMessage);
    }

    [Fact]
    public async Task Events_ThatNobodyWaitedFor_ReachTheNextRounds()
    {
        Functions.Orchestrator("Sum", async context =>
        {
            var sum = context.GetInput<int>() + await context.WaitForExternalEvent<int>("n");
            context.SetCustomStatus(sum);
            if (sum < 5050)
                context.ContinueAsNew(sum);
            return sum;
        });
        var id = await StartAsync("Sum", 0);
        await Task.WhenAll(Enumerable.Range(1, 100).Select(i => Client.RaiseEventAsync(id, "n", i, Limit)));

        var end = await EndAsync(id);
        Assert.Equal((5050, "5050"), (Result<int>(end), end.SerializedCustomStatus));
    }

    [Fact]
    public async Task Suspended_HoldsEventsTimersAndResultsUntilResumed()
    {
        var slow = new HeldActivity(Functions, "Slow");
        Functions.Orchestrator("Wait", async context =>
        {
            var timer = context.CreateTimer(TimeSpan.FromSeconds(5), CancellationToken.None);
            var sum = await context.WaitForExternalEvent<int>("go") + await context.CallActivityAsync<int>("Slow", 2);
            await timer;
            return sum;
        });
        var id = await StartAsync("Wait");
        await SettleAsync();
        await Client.SuspendInstanceAsync(id, "because", Limit);
        await Client.RaiseEventAsync(id, "go", 1, Limit);
        await AdvanceAsync(5);
        Assert.Equal(OrchestrationRuntimeStatus.Suspended, (await GetAsync(id)).RuntimeStatus);

        await Client.ResumeInstanceAsync(id, "enough", Limit);
        slow.Release();
        Assert.Equal(3, Result<int>(await EndAsync(id)));
    }

    [Fact]
    public async Task Terminated_EndsAtOnce()
    {
        Functions.Orchestrator("Wait", context => context.WaitForExternalEvent<int>("never"));
        var id = await StartAsync("Wait");
        await SettleAsync();

        await Client.TerminateInstanceAsync(id, "enough", Limit);

        var end = await EndAsync(id);
        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "\"enough\""), (end.RuntimeStatus, end.SerializedOutput));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Crashed_GoesOnInEitherEngineWithoutRepeatingSteps(bool before, bool after)
    {
        Functions.Orchestrator("Steps", async context =>
        {
            var n = await context.CallActivityAsync<int>("Increment", context.GetInput<int>());
            n += await context.CallSubOrchestratorAsync<int>("Child", n);
            n += await context.WaitForExternalEvent<int>("go");
            await context.CreateTimer(TimeSpan.FromSeconds(5), CancellationToken.None);
            return await context.CallActivityAsync<int>("Increment", n);
        });
        Functions.Orchestrator("Child", async context => await context.CallActivityAsync<int>("Increment", context.GetInput<int>()));
        isOfficial = before;
        await RestartAsync();
        var id = await StartAsync("Steps", 1);
        await SettleAsync();
        isOfficial = after;
        await CrashAsync();
        await Client.RaiseEventAsync(id, "go", 10, Limit);
        await AdvanceAsync(5);

        Assert.Equal(16, Result<int>(await EndAsync(id)));
        Assert.Equal(3, Functions.Runs["Increment"]);
    }

    [Fact]
    public async Task ChangedOrchestrator_IsNoticed()
    {
        Functions.Orchestrator("Change", async context =>
        {
            await context.CallActivityAsync<int>("Increment", 1);
            await context.WaitForExternalEvent<int>("go");
        });
        var id = await StartAsync("Change", 1);
        await SettleAsync();
        Functions.Orchestrator("Change", async context =>
        {
            await context.CallActivityAsync<string>("Echo", "x");
            await context.WaitForExternalEvent<int>("go");
        });
        await Client.RaiseEventAsync(id, "go", 10, Limit);

        Assert.Contains("Non-Deterministic workflow detected", (await EndAsync(id)).SerializedOutput, StringComparison.Ordinal);
    }
}
