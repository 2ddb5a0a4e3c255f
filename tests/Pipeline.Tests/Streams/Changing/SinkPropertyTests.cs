using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Postgres;
using Pipeline.Streams;
using Pipeline.Tests.Postgres;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Kafka;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>
/// After any changes of two tables, updates of the query, rewinds, kills and expiries of the logs, each sink equals DuckDB's answer over
/// the final tables. The second table is a source or a reference table.
/// </summary>
[Trait("Tier", "Full")]
public sealed class SinkPropertyTests(TestDatabase database, ITestOutputHelper history)
    : IClassFixture<TestDatabase>, IAsyncLifetime
{
    private const string Row = "concat_ws(' ', place, name, code, v)";

    private readonly Dictionary<(string Hub, int Partition), int> _delivered = [];
    private readonly MockKafka _kafka = new("results");
    private StreamBed _bed = null!;
    private StreamHost? _host;
    private bool _hasExpired;
    private Random _random = null!;

    public static TheoryData<int> Seeds => TestTier.Seeds(6, gate: 4);

    private StreamHost Host => _host ??= _bed.Host(configure: services => PostgresDatabases.Register(
        _kafka.Configure(services, _bed.Hubs)
            // Large results are emitted in parts.
            .AddSingleton(new StreamOptions { TickInterval = Timeout.InfiniteTimeSpan, MaxWholeResult = 2 }),
        new ConfigurationBuilder().AddInMemoryCollection(database.Settings).Build()));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _kafka.Dispose();
        _bed?.Dispose();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Sinks_AfterARandomHistory_EqualTheQuery(int seed)
    {
        (_random, _bed) = (new Random(seed), new StreamBed(partitions: 1 + (seed % 3), hasLeases: seed % 2 == 0));
        var (tables, hasDataset) = (new TwoTables(_bed, _random, isReference: seed % 3 == 0), seed % 4 < 2);
        var sinks = Sinks($"rows{seed}", hasDataset);
        var query = tables.Query();
        await tables.PublishAsync();
        await ApplyAsync(query);
        for (var step = 1; step <= 24; step++)
        {
            for (var changes = _random.Next(step == 1 ? 40 : 0, step == 1 ? 60 : 12); changes > 0; changes--) tables.Change();
            switch (_random.Next(16))
            {
                case 0 or 1:
                    await ApplyAsync(tables.Query());
                    break;
                case 2: await RewindAsync("\"earliest\""); break;
                case 3 when tables.HavePrimaryKeys: await RewindAsync($"\"{_bed.Time.GetUtcNow().AddSeconds(-30):O}\""); break;
                case 4:
                    history.WriteLine("truncate");
                    tables.Truncate();
                    break;
                case 5: await ApplyAsync(query); break;
                default: await SurviveAsync(DeliverAsync); break;
            }

            if (step % 3 == 0) await tables.PublishAsync();
            if (step % 12 == 0) await AssertSinksAsync();
            if (step != 12) continue;
            ExpireLogs();
            await ApplyAsync(query);
            await RewindAsync("\"earliest\"");
        }

        Task ApplyAsync(string next)
        {
            history.WriteLine(tables.Spec(next, sinks));
            return SurviveAsync(next == query ? PutAsync : () => UnlessLossAsync(PutAsync));

            async Task PutAsync()
            {
                await Host.PutAsync("s", tables.Spec(next, sinks));
                query = next;
            }
        }

        async Task AssertSinksAsync()
        {
            history.WriteLine("compare");
            await Host.Runtime.FlushAsync("s", default);
            var expected = tables.Answer(query, Row);
            Assert.Empty((await Host.Quarantine.LatestAsync("s", 10, default)).Events);
            Assert.Empty((await Host.StateAsync("s")).Alarms);
            Assert.Equal(expected, database.Run($"SELECT {Row} FROM rows{seed}").Order(StringComparer.Ordinal));
            Assert.Equal(expected, _kafka.Compacted("results").Select(RowOf).Order(StringComparer.Ordinal));
            Assert.Equal(expected, await DatasetAsync("keyed"));
            if (hasDataset) Assert.Equal(expected, await DatasetAsync("whole"));
        }
    }

    private static string RowOf(string json) =>
        string.Join(' ', JsonNode.Parse(json)!.AsObject().Select(field => field.Value).OfType<JsonNode>());

    private string Sinks(string table, bool hasDataset)
    {
        var keys = Enumerable.Range(0, 3).Select(_ => TwoTables.Keys[_random.Next(2)]).ToList();
        database.Run($"CREATE TABLE {table} (place bigint, name text, code text, v bigint, PRIMARY KEY ({string.Join(", ", keys[0])}))");
        return $$"""
            { "postgres": "db", "table": "{{table}}" }, { "dataset": "keyed", "key": {{JsonSerializer.Serialize(keys[1])}} },
            { "kafka": "test", "topic": "results", "primaryKey": {{JsonSerializer.Serialize(keys[2])}} }
            """ + (hasDataset ? """, { "dataset": "whole" }""" : "");
    }

    private async Task<IEnumerable<string>> DatasetAsync(string name) =>
        (await _bed.ListAsync("datasets")).Exists(path => path.StartsWith($"{name}/_delta_log", StringComparison.Ordinal))
            ? (await DatasetFetcher.ReadAsync(_bed.Store, name, Row)).Order(StringComparer.Ordinal)
            : [];

    private Task RewindAsync(string to)
    {
        history.WriteLine($"rewind to {to}");
        return SurviveAsync(() => UnlessLossAsync(() => Host.RewindAsync("s", to)));
    }

    // The stream has read all events, and the hubs delete some or all of them.
    private void ExpireLogs()
    {
        history.WriteLine("expire");
        _hasExpired = true;
        foreach (var (hub, partition) in TwoTables.Hubs.SelectMany(hub => Enumerable.Range(0, _bed.Hubs.Partitions).Select(p => (hub, p))))
        {
            var count = _bed.Hubs.Log(hub, partition).Count;
            var expired = _random.Next(count / 2, count + 1);
            _bed.Hubs.RemoveFirst(hub, partition, expired);
            _delivered[(hub, partition)] = Math.Max(expired, _delivered.GetValueOrDefault((hub, partition)));
        }
    }

    private async Task UnlessLossAsync(Func<Task> change)
    {
        try
        {
            await change();
        }
        catch (SpecException e) when (_hasExpired && e.Faults[0].Pointer == "/allowDataLoss")
        {
            history.WriteLine("rejected");
        }
    }

    // Some partitions of the hubs and of the shuffle lag behind.
    private async Task DeliverAsync()
    {
        _bed.Time.Advance(TimeSpan.FromSeconds(10));
        foreach (var hub in TwoTables.Hubs.Append(FakeHubs.Shuffle))
        {
            foreach (var partition in Enumerable.Range(0, _bed.Hubs.Partitions).Where(_ => _random.Next(4) > 0))
            {
                var log = _bed.Hubs.Log(hub, partition);
                if (log.Skip(_delivered.GetValueOrDefault((hub, partition))).ToList() is not [_, ..] events) continue;
                history.WriteLine($"deliver {hub}/{partition} up to {log.Count}");
                await (hub == FakeHubs.Shuffle
                    ? Host.Runtime.ShuffleAsync(partition, events, default)
                    : Host.Runtime.ProcessAsync(hub, partition, events, default));
                _delivered[(hub, partition)] = log.Count;
            }
        }

        await Host.TickAsync();
    }

    // Sometimes the host dies after some of its writes, and another does the work again.
    private async Task SurviveAsync(Func<Task> work)
    {
        if (_random.Next(4) == 0)
        {
            var writes = _random.Next(12);
            history.WriteLine($"kill after {writes} writes");
            _bed.Store.Before = call => (call.IsChange ? Interlocked.Decrement(ref writes) : writes) < 0
                ? throw new IOException("The host is dead.")
                : Task.CompletedTask;
            var fault = await Record.ExceptionAsync(work);
            Assert.True(fault is null || Interlocked.Exchange(ref writes, -1) < 0, fault?.ToString());
            writes = -1;
            await StopAsync();
            _bed.Store.Before = _ => Task.CompletedTask;
        }

        await work();
    }

    private async Task StopAsync()
    {
        if (_host is not null) await _host.DisposeAsync();
        _host = null;
    }
}
