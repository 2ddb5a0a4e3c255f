using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Cost;

/// <summary>Views over the source <c>s</c> on a fake clock, with the default commit interval and Azure's batch interval.</summary>
internal sealed class LiveViewBed(int partitions = 4, bool hasLeases = false, Action<IServiceCollection>? configure = null)
    : IAsyncDisposable
{
    private static readonly TimeSpan s_batchInterval = TimeSpan.FromMilliseconds(250);

    private readonly int[] _delivered = new int[partitions];
    private readonly int[] _shuffled = new int[partitions];
    private StreamHost? _host;

    public StreamBed Bed { get; } = new(partitions, hasLeases);

    public StreamHost Host => _host ??= Bed.Host(gathers: true, configure: services =>
    {
        services.AddSingleton(new BatchInterval(s_batchInterval));
        services.AddSingleton<IPartitionLog>(provider => new SourceLogs(Bed.Hubs, provider.GetRequiredService<HubSlots>(), null, null)
        {
            Views = new ViewLogs(provider.GetRequiredService<ViewTables>()),
        });
        configure?.Invoke(services);
    });

    /// <summary>Creates or replaces the source, with the columns <c>k</c> and <c>v</c> and further ones.</summary>
    public Task DefineSourceAsync(params string[] more)
    {
        var columns = new JsonObject { ["k"] = "VARCHAR", ["v"] = "BIGINT" };
        foreach (var name in more) columns[name] = "BIGINT";
        return DefineAsync("s", "SELECT 1", [], new(StreamPartKind.Source, $$"""{ "hub": "trades", "columns": {{columns}} }"""));
    }

    /// <summary>Creates the source with other columns and options.</summary>
    public Task DefineSourceAsync(JsonObject options) =>
        DefineAsync("s", "SELECT 1", [], new(StreamPartKind.Source, options.ToJsonString()));

    public Task DefineAlertAsync(string view, string condition) => DefineAsync(
        $"{view}_alert", $"FROM {view}", [view],
            new(StreamPartKind.ViewSink, $$"""{ "alert": { "name": "a", "when": "{{condition}}" } }"""));

    public Task DefineViewAsync(string name, string query, string? key = null) =>
        DefineViewAsync(name, query, key is null ? [] : new JsonObject { ["key"] = new JsonArray(key) });

    public Task DefineViewAsync(string name, string query, JsonObject options) =>
        DefineAsync(name, query, StreamQueryText.Tables(query), new(StreamPartKind.View, options.ToJsonString()));

    public void Send(int partition, string key, long value) =>
        Bed.Hubs.Append("trades", partition % partitions, $$"""{"k":"{{key}}","v":{{value}}}""");

    /// <summary>Lets a second pass: four deliveries, each after some events were sent, and a tick.</summary>
    public async Task RunSecondAsync(Action? send = null)
    {
        for (var quarter = 0; quarter < 4; quarter++)
        {
            send?.Invoke();
            await DeliverAfterAsync(s_batchInterval);
        }

        await TickAsync();
    }

    public async Task DeliverAfterAsync(TimeSpan time, Action? beforeShuffle = null)
    {
        Bed.Time.Advance(time);
        for (var partition = 0; partition < partitions; partition++)
        {
            var (first, end) = (_delivered[partition], Bed.Hubs.Log("trades", partition).Count);
            if (end > first) await Host.DeliverAtOnceAsync(partition, first, end - first);
            _delivered[partition] = end;
        }

        beforeShuffle?.Invoke();
        await ShuffleAsync();
    }

    /// <summary>Delivers some of the events of one partition, or some of the messages of one partition of the shuffle.</summary>
    public async Task DeliverSomeAsync(Random random)
    {
        var (partition, isShuffle) = (random.Next(partitions), random.Next(3) > 0);
        var (hub, next) = isShuffle ? (FakeHubs.Shuffle, _shuffled) : ("trades", _delivered);
        var events = Bed.Hubs.Log(hub, partition).Skip(next[partition]).Take(random.Next(1, 6)).ToList();
        if (events.Count == 0) return;
        await (isShuffle
            ? Host.Runtime.ShuffleAsync(partition, events, default) : Host.Runtime.ProcessAsync(hub, partition, events, default));
        next[partition] += events.Count;
    }

    /// <summary>Delivers each partition's events apart from its last few, and then the shuffle's messages.</summary>
    public async Task DeliverWithLagAsync(Random random, int maxEvents)
    {
        for (var partition = 0; partition < partitions; partition++)
        {
            var (first, end) = (_delivered[partition], Bed.Hubs.Log("trades", partition).Count - random.Next(1, maxEvents + 1));
            if (end > first) await Host.DeliverAtOnceAsync(partition, first, end - first);
            _delivered[partition] = Math.Max(first, end);
        }

        await ShuffleAsync();
    }

    /// <summary>Runs steps until the host has died at one of its next writes, and starts another host.</summary>
    public async Task KillAfterAsync(int writes, Func<Task> step)
    {
        Bed.Store.Before = call => (call.IsChange ? Interlocked.Decrement(ref writes) : writes) < 0
            ? throw new IOException("The host is dead.") : Task.CompletedTask;
        while (writes >= 0) Assert.True(await Record.ExceptionAsync(step) is var error && (error is null || writes < 0), $"{error}");
        await KillAsync();
    }

    public async Task TickAsync()
    {
        await Host.TickAsync();
        await ShuffleAsync();
    }

    /// <summary>Ends the host without another write.</summary>
    public async Task KillAsync()
    {
        Bed.Store.Before = _ => throw new IOException("The host is dead.");
        await Host.DisposeAsync();
        Bed.Store.Before = _ => Task.CompletedTask;
        _host = null;
    }

    public Task FlushAsync(string view) => Host.Runtime.CatchUpAsync(view, default);

    public async Task<List<string>> ReadAsync(string view, string row) =>
        [.. (await DatasetFetcher.ReadAsync(Bed.Store.Inner, view, row)).Order(StringComparer.Ordinal)];

    public async Task<DeltaSnapshot> TableAsync(string view) => (await Host.Get<DatasetListing>().Log.FindAsync(view, default))!;

    public List<FileInfo> Files(params string[] folder) =>
        [.. new DirectoryInfo(Path.Combine([Bed.Folder, .. folder])).EnumerateFiles("*", SearchOption.AllDirectories)];

    public async ValueTask DisposeAsync()
    {
        if (_host is not null) await _host.DisposeAsync();
        Bed.Dispose();
    }

    /// <summary>Delivers one message at a time, as they arrive from different senders.</summary>
    public async Task ShuffleAsync(int maxMessages = int.MaxValue)
    {
        for (var partition = 0; partition < partitions; partition++)
        {
            foreach (var message in Bed.Hubs.Log(FakeHubs.Shuffle, partition).Skip(_shuffled[partition]).Take(maxMessages))
            {
                await Host.Runtime.ShuffleAsync(partition, [message], default);
                _shuffled[partition]++;
            }
        }
    }

    private async Task DefineAsync(string name, string query, IEnumerable<string> tables, StreamPart part)
    {
        var statements = Host.Get<StreamStatements>();
        var definition = new ViewDefinition(query, tables.ToDictionary(table => table)) { Stream = part };
        await statements.CreateAsync((await statements.PlanAsync(new NamedStreamPart(name, definition), default)).Part, default);
        await Host.Runtime.Scheduler.WhenIdleAsync();
    }
}
