using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A test cluster whose hosts share hubs of two partitions. Its streams move only when a statement makes them.</summary>
public sealed class StreamCluster : IAsyncLifetime
{
    private FakeHubs? _hubs;

    internal TestCluster Cluster { get; private set; } = null!;

    internal FakeHubs Hubs => (FakeHubs)Cluster.AnyHost().Get<IShuffleChannel>();

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(TestTier.Seed(2), hosts: 2, configure: Configure);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    internal Task<string> RunAsync(params string[] statements) => new ClusterSession(Cluster).RunAsync(statements);

    /// <summary>Runs a FLUSH whose host is killed at its first write below a path. That write still arrives.</summary>
    internal async Task KillInFlushAsync(string path)
    {
        using var held = Cluster.Storage.Hold(sent => sent.IsChange && sent.FullPath.StartsWith(path, StringComparison.Ordinal));
        var flushing = new ClusterSession(Cluster).TryAsync("flush");
        if (await Task.WhenAny(held.Sent, flushing) == flushing) Assert.Fail($"Nothing was written to {path}: {await flushing}");
        await Cluster.RestartAsync(await held.Sent);
        held.Release();
        Cluster.Clock.Advance(TimeSpan.FromMinutes(1));
        await flushing;

        // The request may have died with the host, while its job goes on.
        foreach (var job in await Cluster.Hub.Client.GetAllInstancesAsync().ToListAsync())
            await Cluster.Hub.Client.WaitForInstanceCompletionAsync(job.InstanceId);
    }

    internal async Task<StreamStateView> StateAsync(string stream) =>
        (await Cluster.AnyHost().Get<StreamService>().StateAsync(stream, default))!;

    private void Configure(IServiceCollection services) => services
        .AddSingleton(new StreamOptions { TickInterval = Timeout.InfiniteTimeSpan })
        .AddSingleton<IPartitionOwnership>(provider => provider.GetRequiredService<PartitionLeases>())
        .AddSingleton(provider => LazyInitializer.EnsureInitialized(ref _hubs, () => new(provider.GetRequiredService<TimeProvider>(), 2)))
        // With the host's settings, it would reject streams that need the timer.
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<SourceSetup>(provider, new ConfigurationBuilder().Build()))
        .AddSingleton<IShuffleChannel>(provider => provider.GetRequiredService<FakeHubs>())
        .AddSingleton<IPartitionLog>(provider =>
            new SourceLogs(provider.GetRequiredService<FakeHubs>(), provider.GetRequiredService<HubSlots>(), null, null)
            {
                Views = new ViewLogs(provider.GetRequiredService<Changelog>()),
            });
}
