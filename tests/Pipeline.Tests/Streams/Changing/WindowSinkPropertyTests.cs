using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Postgres;
using Pipeline.Tests.Postgres;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Kafka;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>After any late events and restarts, a sink with a key has the rows of each window's last revision, and no others.</summary>
[Trait("Tier", "Full")]
public sealed class WindowSinkPropertyTests(TestDatabase database) : IClassFixture<TestDatabase>, IDisposable
{
    private const string Row = "concat_ws(' ', name, since, till, n)";
    private const string Key = """["name", "since", "till"]""";
    private const string Odd = "having count(*) % 2 = 1";
    private const string Top = "qualify row_number() over (partition by window_start, window_end order by count(*) desc, symbol) = 1";

    private readonly MockKafka _kafka = new("results");
    private readonly StreamBed _bed = new();

    public void Dispose()
    {
        _kafka.Dispose();
        _bed.Dispose();
    }

    [Theory]
    [InlineData(1, "symbol", "tumble(time, '20 seconds')", Top)]
    [LongData(2, "symbol", "hop(time, '10 seconds', '30 seconds')", Odd)]
    [LongData(3, "symbol", "cumulate(time, '10 seconds', '1 minute')", Top)]
    [LongData(4, "symbol", "sliding(time, '15 seconds')", Odd)]
    [LongData(5, "symbol", "session(time, '15 seconds')", "")]
    [LongData(6, "'all'", "tumble(time, '5 seconds')", "having count(*) = 0")]
    public async Task Sinks_AfterRandomCorrections_EqualTheLastRevisions(int seed, string name, string window, string filter)
    {
        var (random, table, isKeyed) = (new Random(seed), $"windows{seed}", name == "symbol");
        database.Run($"CREATE TABLE {table} (name text, since bigint, till bigint, n bigint, PRIMARY KEY (name, since, till))");
        var query = $"select {name} as name, epoch_ms(window_start) as since, epoch_ms(window_end) as till, count(*) as n "
            + $"from trades group by {(isKeyed ? "symbol, " : "")}{window} {filter}";
        var host = Host();
        await host.PutAsync("s", $$"""
            { "hub": "trades", {{StreamBed.Columns}}, "from": "earliest", "query": {{JsonSerializer.Serialize(query)}},
              "late": { "allowed": "90s", "then": "drop" },
              {{(isKeyed ? "" : "\"emptyWindows\": true,")}} {{(seed % 2 == 0 ? "" : $"{StreamBed.Local},")}}
              "sinks": [{ "dataset": "whole" }, { "dataset": "keyed", "key": {{Key}} }, { "postgres": "db", "table": "{{table}}" },
                { "kafka": "test", "topic": "results", "primaryKey": {{Key}} }] }
            """);

        var shuffled = new int[1];
        for (var step = 0; step < 12; step++)
        {
            _bed.Time.Advance(TimeSpan.FromSeconds(10));
            for (var i = 0; i < 4; i++)
                _bed.Trade(0, step, $"S{random.Next(3)}", 1, Math.Max(0, (step * 15) - (i == 0 ? 0 : random.Next(100))));
            await host.DeliverAsync(0, step * 4, 4);
            await host.ShuffleAsync(shuffled);
            if (random.Next(5) > 0) continue;
            await host.DisposeAsync();
            host = Host();
        }

        await host.Runtime.FlushAsync("s", default);
        Assert.Empty((await host.StateAsync("s")).Alarms);
        var expected = await DatasetAsync("whole");
        Assert.NotEmpty(expected);
        Assert.Distinct(expected);
        Assert.Equal(expected, await DatasetAsync("keyed"));
        Assert.Equal(expected, database.Run($"SELECT {Row} FROM {table}").Order(StringComparer.Ordinal));
        Assert.Equal(expected, _kafka.Compacted("results")
            .Select(json => string.Join(' ', JsonNode.Parse(json)!.AsObject().Select(field => field.Value))).Order(StringComparer.Ordinal));
        await host.DisposeAsync();

        StreamHost Host() => _bed.Host(gathers: seed % 3 != 0, configure: Configure);
    }

    [Fact]
    public async Task Sinks_WhoseKeyLacksTheWindow_KeepTheRowOfALaterWindow()
    {
        database.Run("CREATE TABLE latest (name text PRIMARY KEY, since bigint, till bigint, n bigint)");
        await using var host = _bed.Host(configure: Configure);
        await host.PutAsync("s", $$"""
            { "hub": "trades", {{StreamBed.Columns}}, {{StreamBed.Local}}, "from": "earliest", "late": { "allowed": "90s" },
              "query": ["select symbol as name, second(window_start) as since, second(window_end) as till, count(*) as n",
                "from trades group by symbol, tumble(time, '10 seconds') {{Odd}}"],
              "sinks": [{ "dataset": "keyed", "key": ["name"] }, { "postgres": "db", "table": "latest" }] }
            """);

        foreach (var (id, second) in new[] { 1, 11, 21, 2 }.Index())
        {
            _bed.Trade(0, id, "S", 1, second);
            await host.DeliverAsync(0, id, 1);
        }

        Assert.Equal(["S 10 20 1"], await DatasetAsync("keyed"));
        Assert.Equal(["S 10 20 1"], database.Run($"SELECT {Row} FROM latest"));
    }

    private void Configure(IServiceCollection services) => PostgresDatabases.Register(
        _kafka.Configure(services, _bed.Hubs), new ConfigurationBuilder().AddInMemoryCollection(database.Settings).Build());

    private async Task<List<string>> DatasetAsync(string name) =>
        [.. (await DatasetFetcher.ReadAsync(_bed.Store, name, Row)).Order(StringComparer.Ordinal)];
}
