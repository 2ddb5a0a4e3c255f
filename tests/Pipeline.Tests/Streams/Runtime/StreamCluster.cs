using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>
/// Instances with separate roles, as on Flex Consumption: one runs the timer, one the API, and others get the hubs' events. The clock
/// advances only in <see cref="RunAsync(int, string?)"/>, second by second, when all background work has finished.
/// </summary>
internal sealed class StreamCluster : IAsyncDisposable
{
    private readonly Dictionary<StreamHost, StorageClient> _hosts = [];
    private readonly Dictionary<(string Hub, int Partition), int> _checkpoints = [];
    private readonly LogLines _log = new();
    private readonly IObjectStore _store;
    private readonly Func<IServiceCollection, FakeHubs, IServiceCollection> _configure;
    private int _rejectedCommits;

    public StreamCluster(
        int partitions = 1, Func<IObjectStore, IObjectStore>? over = null,
        Func<IServiceCollection, FakeHubs, IServiceCollection>? configure = null)
    {
        _configure = configure ?? ((services, _) => services);
        Bed = new StreamBed(partitions);
        _store = over?.Invoke(Bed.Store) ?? Bed.Store;
        Bed.Store.Before = call => Count(call, 1);
        Bed.Store.After = call => Count(call, -1);
        (Timer, Api) = (Add(), Add());

        Task Count(StorageRequest call, int change)
        {
            if (call.Method == "PUT" && call.Path.EndsWith("/state.json", StringComparison.Ordinal))
                Interlocked.Add(ref _rejectedCommits, change);
            return Task.CompletedTask;
        }
    }

    public StreamBed Bed { get; }

    public StreamHost Timer { get; }

    public StreamHost Api { get; }

    /// <summary>How many writes of a state did not succeed.</summary>
    public int RejectedCommits => _rejectedCommits;

    public IEnumerable<string> Warnings => _log.All.Where(line => line.Level >= LogLevel.Warning).Select(line => line.Message);

    public StreamHost Add()
    {
        var store = new StorageClient(_store);
        var host = new StreamHost(
            store, Bed.Hubs, Bed.Sink, Bed.Models, Bed.Time, gathers: true, configure: all => _configure(all, Bed.Hubs)
            .AddSingleton(Topology.Distributed)
            .AddSingleton(new StreamOptions())
            .AddSingleton<ILoggerProvider>(_log)
            .AddSingleton(new WebhookAddresses("127.0.0.1"))
            .AddSingleton(_ => new PartitionLeases(store, new RealTimers(Bed.Time))));
        _hosts[host] = store;
        return host;
    }

    /// <summary>An instance's own connection to the store.</summary>
    public StorageClient StoreOf(StreamHost host) => _hosts[host];

    public async Task StopAsync(StreamHost host)
    {
        _hosts.Remove(host);
        await host.DisposeAsync();
    }

    public Task KillAsync(StreamHost host)
    {
        StoreOf(host).Before = _ => throw new IOException("The instance is dead.");
        return StopAsync(host);
    }

    /// <summary>Lets time pass, with the timer firing each second.</summary>
    /// <param name="seconds">How long.</param>
    /// <param name="except">A stream whose work is blocked, and is not waited for.</param>
    public async Task RunAsync(int seconds, string? except = null)
    {
        for (var second = 0; second < seconds; second++)
        {
            Bed.Time.Advance(TimeSpan.FromSeconds(1));
            await IdleAsync(_hosts.Keys, except);
            await Timer.Runtime.TickAsync(default);
            await IdleAsync(_hosts.Keys, except);
        }
    }

    /// <summary>Delivers what a partition has received since the last delivery to any instance.</summary>
    public async Task DeliverAsync(StreamHost host, int partition = 0, string hub = "trades", string? except = null)
    {
        var events = Bed.Hubs.Log(hub, partition).Skip(_checkpoints.GetValueOrDefault((hub, partition))).ToList();
        if (events.Count == 0)
            return;
        _checkpoints[(hub, partition)] = (int)events[^1].SequenceNumber + 1;
        var delivery = hub == FakeHubs.Shuffle
            ? host.Runtime.ShuffleAsync(partition, events, default)
            : host.Runtime.ProcessAsync(hub, partition, events, default);
        await AwaitAsync(host, delivery, except);
    }

    /// <summary>Awaits an instance's call, while the others respond to its requests for partitions.</summary>
    public async Task AwaitAsync(StreamHost caller, Task call, string? except = null)
    {
        var others = _hosts.Keys.Where(host => host != caller).ToList();
        while (!await call.CompletesWithinAsync(TimeSpan.FromMilliseconds(20), TimeProvider.System))
        {
            if (!await IsHandoverRequestedAsync())
                continue;
            others.ForEach(host => host.Runtime.Scheduler.Poll());
            await IdleAsync(others, except);
        }
        await call;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts.Keys.ToList())
            await StopAsync(host);
        Bed.Dispose();
    }

    private static Task IdleAsync(IEnumerable<StreamHost> hosts, string? except) =>
        Task.WhenAll(hosts.Select(host => host.Runtime.Scheduler.WhenIdleAsync(except)));

    private async Task<bool> IsHandoverRequestedAsync()
    {
        using var leases = new PartitionLeases(Bed.Store.Inner, Bed.Time);
        return (await leases.ListAsync(default)).Leases.Values.Any(entry => entry.Lease.Next is not null);
    }

    /// <summary>The test's clock with short real delays: waiting for a handover takes no time in which a lease could expire.</summary>
    private sealed class RealTimers(TimeProvider clock) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, dueTime / 10, period);
    }
}
