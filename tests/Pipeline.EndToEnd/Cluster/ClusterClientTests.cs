using System.Net;
using System.Text.Json;
using DurableTask.Core.Exceptions;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Cluster;
using Pipeline.EndToEnd.Hosting;
using Pipeline.Tests.Hosting;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>The client and the Durable HTTP API of a member, on Microsoft's engine.</summary>
public sealed class ClusterClientTests(HostedMembers members) : IClassFixture<HostedMembers>
{
    private readonly DurableSamples.Switchboard _switchboard = new();

    [Fact]
    public async Task Orchestration_Completed_HasOutputAndHistoryAndIsPurged()
    {
        await using var host = await StartAsync("complete");
        var client = host.Host.Member!.Hub.Client;

        await client.ScheduleNewOrchestrationInstanceAsync("Greet", "Zoë", new StartOrchestrationOptions("greeting"));
        await client.ScheduleNewOrchestrationInstanceAsync("Echo", (int[])[1, 2], new StartOrchestrationOptions("list"));

        Assert.Equal("Hello Zoë", (await UntilAsync(client, "greeting", Completed)).ReadOutputAs<string>());
        Assert.Equal("[1,2]", (await UntilAsync(client, "list", Completed)).SerializedOutput);
        var status = await host.Client.GetFromJsonAsync<JsonElement>(Url(host, "instances/greeting") + "&showHistory=true");
        Assert.Equal(1, status.GetProperty("customStatus").GetProperty("Step").GetInt32());
        Assert.Equal(
            ["ExecutionStarted Greet", "TaskCompleted Hello", "ExecutionCompleted "],
            status.GetProperty("historyEvents").EnumerateArray()
                .Select(e => $"{e.GetProperty("EventType")} {(e.TryGetProperty("FunctionName", out var name) ? name : "")}"));
        var listed = await client.GetAllInstancesAsync(new OrchestrationQuery(Statuses: [Completed], PageSize: 1)).ToListAsync();
        Assert.Equal(["greeting", "list"], listed.Select(instance => instance.InstanceId));
        Assert.Equal(
            2, (await client.PurgeAllInstancesAsync(new PurgeInstancesFilter(DateTimeOffset.UtcNow.AddDays(-1)))).PurgedInstanceCount);
        Assert.Null(await client.GetInstanceAsync("greeting"));
    }

    [Fact]
    public async Task Orchestration_Running_IsSteeredUntilItEnds()
    {
        await using var host = await StartAsync("steer");
        var client = host.Host.Member!.Hub.Client;
        var id = await client.ScheduleNewOrchestrationInstanceAsync("Wait");
        await UntilAsync(client, id, Running);

        await Assert.ThrowsAsync<OrchestrationAlreadyExistsException>(
            () => client.ScheduleNewOrchestrationInstanceAsync("Wait", new StartOrchestrationOptions(id)));
        Assert.Equal(HttpStatusCode.PreconditionFailed, (await host.Client.DeleteAsync(Url(host, $"instances/{id}"))).StatusCode);
        await client.SuspendInstanceAsync(id);
        await UntilAsync(client, id, Suspended);
        await client.ResumeInstanceAsync(id);
        await client.RaiseEventAsync(id, "go", "now");
        Assert.Equal("now", (await UntilAsync(client, id, Completed)).ReadOutputAs<string>());

        // The engine would drop these silently.
        Assert.Equal(
            HttpStatusCode.Gone, (await host.Client.PostAsJsonAsync(Url(host, $"instances/{id}/raiseEvent/go"), "late")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await host.Client.PostAsync(Url(host, "instances/none/terminate"), null)).StatusCode);
        var again = await client.RestartAsync(id, restartWithNewInstanceId: true);
        await UntilAsync(client, again, Running);
        await client.TerminateInstanceAsync(again, "enough");
        await UntilAsync(client, again, Terminated);
    }

    [Fact]
    public async Task Orchestration_Failed_SaysWhyAndIsRewound()
    {
        await using var host = await StartAsync("rewind");
        var client = host.Host.Member!.Hub.Client;
        var id = await client.ScheduleNewOrchestrationInstanceAsync("Rewindable");
        Assert.Contains("broken", (await UntilAsync(client, id, Failed)).FailureDetails!.ErrorMessage);

        _switchboard.Broken = false;
        await client.RewindInstanceAsync(id, "fixed");

        Assert.StartsWith("Hello first", (await UntilAsync(client, id, Completed)).ReadOutputAs<string>());
        Assert.Equal(1, _switchboard.Greetings);
    }

    private static string Url(TestHost host, string path) => $"runtime/webhooks/durabletask/{path}?code={host.Host.DurableKey}";

    private static async Task<OrchestrationMetadata> UntilAsync(DurableTaskClient client, string id, OrchestrationRuntimeStatus status) =>
        (await Poll.UntilAsync(
            () => client.GetInstanceAsync(id, getInputsAndOutputs: true), instance => instance?.RuntimeStatus == status))!;

    private Task<TestHost> StartAsync(string hub) => members.StartAsync(hub, new MemberOptions { Roles = MemberRoles.Tasks }, _switchboard);
}
