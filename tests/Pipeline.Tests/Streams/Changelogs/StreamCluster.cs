using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A test cluster whose hosts share hubs of two partitions. Its streams move only when a statement makes them.</summary>
public sealed class StreamCluster : IAsyncLifetime
{
    private static readonly TimeSpan s_usualInterval = DatasetSinkServices.IntervalOf(new ConfigurationBuilder().Build());

    private FakeHubs? _hubs;

    /// <summary>Whether subscribers are answered as on Azure.</summary>
    internal bool ScalesToZero { get; init; }

    /// <summary>How long tables gather outputs; null for the default.</summary>
    internal TimeSpan? CommitInterval { get; init; }

    internal TestCluster Cluster { get; private set; } = null!;

    internal FakeHubs Hubs => (FakeHubs)Cluster.AnyHost().Get<IShuffleChannel>();

    public async ValueTask InitializeAsync() => Cluster = await TestCluster.StartAsync(TestTier.Seed(2), hosts: 2, configure: Configure);

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();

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

    /// <summary>Stores a live view and its stream as version 1.5 did, without planning its query anew.</summary>
    internal async Task StoreEarlierViewAsync(string name, string query, StreamPart part)
    {
        var (host, now) = (Cluster.AnyHost(), Cluster.Clock.GetUtcNow());
        var view = new ViewDefinition(query, StreamQueryText.Tables(query).ToDictionary(table => table)) { Stream = part };
        await host.Get<PartStore>().WriteAsync(name, view, default);
        var lowering = new SpecLowering(await host.Get<PartStore>().ListAsync(default));
        var spec = JsonSerializer.SerializeToElement(await lowering.LowerAsync(name, null, isDefined: true, default));
        var stream = new StreamDefinition(name, 1, StreamStatus.Running, now, now, new StreamStart { Earliest = true }, false, 0, spec)
        {
            StateLayout = StateLayout.Release16,
        };
        await using var compiled = await host.Get<StreamCompiler>().CompileAsync(name, spec, null, default, stream);
        var generations = host.Get<StreamGenerations>();
        await generations.WriteAsync(await generations.LayOutAsync(stream, compiled, default), null, default);
        Cluster.ExpireCaches();
    }

    internal async Task<StreamStateView> StateAsync(string stream) =>
        (await Cluster.AnyHost().Get<StreamService>().StateAsync(stream, default))!;

    private void Configure(IServiceCollection services) => services
        .AddSingleton(new StreamOptions { TickInterval = Timeout.InfiniteTimeSpan, ScalesToZero = ScalesToZero })
        .AddSingleton<IPartitionOwnership>(provider => provider.GetRequiredService<PartitionLeases>())
        .AddSingleton(provider => LazyInitializer.EnsureInitialized(ref _hubs, () => new(provider.GetRequiredService<TimeProvider>(), 2)))
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<DatasetSinkServices>(provider, CommitInterval ?? s_usualInterval) with
        {
            Working = provider.GetRequiredService<WorkingPartitions>(),
        })
        // With the host's settings, it would reject streams that need the timer.
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<SourceSetup>(provider, new ConfigurationBuilder().Build()))
        .AddSingleton<IShuffleChannel>(provider => provider.GetRequiredService<FakeHubs>())
        .AddSingleton<IPartitionLog>(provider =>
            new SourceLogs(provider.GetRequiredService<FakeHubs>(), provider.GetRequiredService<HubSlots>(), null, null)
            {
                Views = new ViewLogs(provider.GetRequiredService<ViewTables>()),
            });
}
