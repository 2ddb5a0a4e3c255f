using System.Collections.Concurrent;
using Pipeline.Embedded.Cluster;
using Pipeline.EndToEnd.Hosting;
using Pipeline.Tests.Hosting;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>An orchestration ends after storage has recovered, though its only member could not return a message to the queue.</summary>
public sealed class QueueFailureTests(HostedMembers members) : IClassFixture<HostedMembers>
{
    private readonly DurableSamples.Switchboard _switchboard = new();
    private readonly ConcurrentQueue<string> _denied = new();

    [Fact]
    public async Task Task_ThatCanBeNeitherCompletedNorReturned_RunsAgain()
    {
        using var proxy = new StorageProxy((await members.AccountAsync()).Ports);
        await using var host = await StartAsync("unreturned", proxy);
        var id = await host.Host.Member!.Hub.Client.ScheduleNewOrchestrationInstanceAsync("Slow");
        await _switchboard.Entered.Task.WaitAsync(TimeSpan.FromMinutes(2));

        Deny(proxy, line => !line.StartsWith("GET", StringComparison.Ordinal) && line.Contains("/messages"));
        _switchboard.Leave.SetResult();
        // A renewal asks for the failover timeout, and a first return for two seconds.
        await Poll.ValueAsync(() => _denied.ToList(), lines => lines.Any(line => line.Contains("visibilitytimeout=2")));
        // Neither can the next delivery be recorded.
        Deny(proxy, line => line.StartsWith("GET", StringComparison.Ordinal) && line.Contains("/deliveries"));
        await Poll.ValueAsync(() => _denied.ToList(), lines => lines.Any(line => line.Contains("/deliveries")));
        proxy.Denies = null;

        Assert.Equal("ended", await OutputAsync(host, id));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Result_ThatPrecedesItsHistoryAndCannotBeReturned_DoesNotBlockTheOrchestration()
    {
        using var proxy = new StorageProxy((await members.AccountAsync()).Ports);
        await using var host = await StartAsync("early", proxy);

        Deny(proxy, line => line.Contains("$batch") || (line.StartsWith("PUT", StringComparison.Ordinal) && line.Contains("/messages/")));
        var id = await host.Host.Member!.Hub.Client.ScheduleNewOrchestrationInstanceAsync("Greet", "again");
        // The start and the task's result.
        await Poll.ValueAsync(
            () => _denied.Where(line => line.Contains("-control-")).Select(line => line.Split('?')[0]).Distinct().Count(),
            messages => messages > 1);
        proxy.Denies = null;

        Assert.Equal("Hello again", await OutputAsync(host, id));
    }

    private static async Task<string?> OutputAsync(TestHost host, string id) => (await Poll.UntilAsync(
        () => host.Host.Member!.Hub.Client.GetInstanceAsync(id, getInputsAndOutputs: true),
        instance => instance!.IsCompleted))!.ReadOutputAs<string>();

    private void Deny(StorageProxy proxy, Func<string, bool> isDenied) => proxy.Denies = line =>
    {
        if (!isDenied(line))
            return false;
        _denied.Enqueue(line);
        return true;
    };

    private async Task<TestHost> StartAsync(string hub, StorageProxy proxy) => await members.StartAsync(
        hub, new MemberOptions { Name = "only", Roles = MemberRoles.Tasks }, _switchboard,
        ("AzureWebJobsStorage", (await members.AccountAsync()).Through(proxy.Ports)), ("Pipeline:Cluster:FailoverTimeout", "15s"));
}
