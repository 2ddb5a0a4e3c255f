using System.Net;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>Hubs that the local runtime creates on demand, through the whole app.</summary>
[Trait("Tier", "Full")]
public sealed class LocalHubTests : IDisposable
{
    private const string Spec = """
        { "hub": "clicks", "columns": { "v": "BIGINT" }, "eventTime": "sent",
          "properties": { "k": "x-opt-kafka-key", "n": { "name": "x-opt-kafka-key", "type": "INTEGER" }, "sent": "x-opt-kafka-timestamp" },
          "query": "select k, n, sent from clicks", "sinks": [{ "record": "all" }, { "hub": "copies" }] }
        """;

    private readonly TemporaryFolder _root = new();
    private readonly RecordingSinkKind _sink = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task Spec_CreatesItsHubs_WhichSurviveARestartAndCanBeDeleted()
    {
        await using (var host = await StartAsync())
        {
            using var api = Api(host);
            var trial = await api.PutAsync("api/streams/s?dryRun=1", new StringContent(Spec.Replace("clicks", "trade")));
            Assert.Equal(
                "It is new. The hub 'trade' is new. Did you mean 'trades'? The hub 'copies' is new.",
                (await trial.Content.ReadFromJsonAsync<StreamView>(Responses.Json))!.Change);
            Assert.Equal(["events 4", "flights 4", "trades 4"], await HubsAsync(api));
            (await api.PutAsync("api/streams/s", new StringContent(Spec))).EnsureSuccessStatusCode();
            await ProduceAsync(host, key: 128, rows: 1);
        }

        await using var again = await StartAsync();
        using var client = Api(again);
        await ProduceAsync(again, key: 129, rows: 2);

        Assert.Equal(
            ["""["\\x00\\x00\\x00\\x80",128,"2026-03-02 10:00:00"]""", """["\\x00\\x00\\x00\\x81",129,"2026-03-02 10:00:00"]"""],
            _sink.Rows());
        Assert.Equal(HttpStatusCode.Conflict, (await client.DeleteAsync("api/hubs/copies")).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await client.DeleteAsync("api/hubs/events")).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await client.PutAsync("api/hubs/clicks", Partitions(2))).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await client.PutAsync("api/hubs/no%20name", Partitions(1))).StatusCode);
        await client.DeleteAsync("api/streams/s");
        Assert.Equal(HttpStatusCode.NoContent, (await client.DeleteAsync("api/hubs/copies")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await client.DeleteAsync("api/hubs/copies")).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await client.PutAsync("api/hubs/copies", Partitions(1))).StatusCode);
        Assert.Equal(["clicks 4", "copies 1", "events 4", "flights 4", "trades 4"], await HubsAsync(client));

        // The app's sender has links to the hub that was deleted.
        OutgoingEvent[] events = [.. Enumerable.Range(0, 20).Select(i => new OutgoingEvent("{}"u8.ToArray(), i == 0 ? null : $"{i}"))];
        await again.Services.GetRequiredService<IEventHubSender>().SendAsync("copies", events);
        Assert.Equal(20, again.EventHubs!.Hubs["copies"].Partitions[0].State.NextSequenceNumber);
    }

    private static JsonContent Partitions(int count) => JsonContent.Create(new HubRequest(count));

    private static HttpClient Api(EmbeddedHost host) =>
        new() { BaseAddress = host.BaseAddress, DefaultRequestHeaders = { { "x-functions-key", host.MasterKey } } };

    private static async Task<IEnumerable<string>> HubsAsync(HttpClient api) =>
        (await api.GetFromJsonAsync<HubList>("api/hubs", JsonSerializerOptions.Web))!.Hubs.Select(hub => $"{hub.Name} {hub.Partitions}");

    private Task<EmbeddedHost> StartAsync() => EmbeddedHost.StartAsync(new EmbeddedHostOptions
    {
        Root = _root.Path,
        Url = new Uri("http://127.0.0.1:0"),
        LogLevel = LogLevel.Error,
        Configure = (app, configuration) =>
        {
            new EmbeddedHostOptions().Configure(app, configuration);
            app.Services.AddSingleton<IStreamSinkKind>(_sink);
        },
    });

    private async Task ProduceAsync(EmbeddedHost host, int key, int rows)
    {
        using var producer = new ProducerBuilder<int, string>(new ProducerConfig
        {
            BootstrapServers = $"localhost:{host.EventHubs!.KafkaPort}",
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = "$ConnectionString",
            SaslPassword = host.EventHubsConnectionString,
        }).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync(
            "clicks", new() { Key = key, Value = """{"v":1}""", Timestamp = new(1_772_445_600_000, TimestampType.CreateTime) });
        await Poll.ValueAsync(
            () => new
            {
                Rows = _sink.Rows().Count,
                Copies = host.EventHubs.Hubs["copies"].Partitions.Sum(log => log.State.NextSequenceNumber),
            },
            seen => seen.Rows == rows && seen.Copies >= rows);
    }
}
