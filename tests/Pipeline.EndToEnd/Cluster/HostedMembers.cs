using System.Collections.Concurrent;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Cluster;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Hosting;
using Pipeline.Storage;
using Pipeline.Tests.Hosting;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Starts members with sample functions in this process, on one Azurite for the tests of a class.</summary>
public sealed class HostedMembers : IAsyncLifetime
{
    private Task<AzuriteAccount>? _account;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_account?.IsCompletedSuccessfully == true)
            await (await _account).DisposeAsync();
    }

    internal Task<AzuriteAccount> AccountAsync() => _account ??= StartAccountAsync();

    /// <param name="hub">The task hub's name, which keeps the clusters of different tests apart.</param>
    /// <param name="member">The member.</param>
    /// <param name="state">What its functions work with: a switchboard, or the calls of triggers.</param>
    /// <param name="settings">Further settings.</param>
    internal async Task<TestHost> StartAsync(string hub, MemberOptions member, object state, params (string Name, string Value)[] settings)
    {
        var all = new Dictionary<string, string?>
        {
            ["AzureWebJobsStorage"] = (await AccountAsync()).ConnectionString,
            ["AzureFunctionsJobHost:extensions:durableTask:hubName"] = hub,
            ["AzureFunctionsJobHost:extensions:durableTask:storageProvider:partitionCount"] = "1",
            ["AzureWebJobs.counter.Disabled"] = "true",
            ["AzureWebJobs.CounterEntity.Disabled"] = "true",
            ["Container"] = hub,
        };
        foreach (var (name, value) in settings)
            all[name] = value;
        return await TestHost.StartAsync(
            [state is Calls ? typeof(Triggers) : typeof(DurableSamples)],
            (worker, configuration) => worker.Services.AddSingleton(state.GetType(), state).AddPipelineStorage(configuration),
            options: options => options with { Member = member, Settings = all, ShutdownTimeout = TimeSpan.FromMinutes(2) });
    }

    private static async Task<AzuriteAccount> StartAccountAsync()
    {
        await NodeTools.InstallAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        return await AzuriteAccount.StartAsync(NodeTools.Folder, timeout.Token);
    }

    /// <summary>What the triggers of one member were called for.</summary>
    public sealed class Calls
    {
        public ConcurrentQueue<DateTime> Ticks { get; } = new();

        public ConcurrentQueue<string> Blobs { get; } = new();
    }

    public sealed class Triggers(Calls calls)
    {
        [Function("Tick")]
        public void Tick([TimerTrigger("* * * * * *", UseMonitor = true)] TimerInfo timer) =>
            calls.Ticks.Enqueue(timer.ScheduleStatus!.Next);

        [Function("Blob")]
        public void Blob([BlobTrigger("%Container%/{name}")] string content, string name) => calls.Blobs.Enqueue($"{name}={content}");
    }
}
