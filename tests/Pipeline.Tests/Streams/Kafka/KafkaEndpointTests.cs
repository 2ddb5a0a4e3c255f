using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Embedded.EventHubs;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>The local runtime's Kafka endpoint as the cluster of a stream, with SASL, and for Confluent's admin client.</summary>
[Trait("Tier", "Full")]
public sealed class KafkaEndpointTests : IAsyncLifetime
{
    private readonly StreamBed _bed = new();
    private readonly TemporaryFolder _folder = new();
    private EventHubsEndpoint _endpoint = null!;

    private ClientConfig Client => new()
    {
        BootstrapServers = $"localhost:{_endpoint.KafkaPort}",
        SecurityProtocol = SecurityProtocol.SaslPlaintext,
        SaslMechanism = SaslMechanism.Plain,
        SaslUsername = "$ConnectionString",
        SaslPassword = _endpoint.ConnectionString,
    };

    public async ValueTask InitializeAsync() => await StartAsync(0);

    public async ValueTask DisposeAsync()
    {
        await _endpoint.DisposeAsync();
        _folder.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Stream_WhileTheBrokerIsDown_HasAnAlarm_AndThenContinues()
    {
        await using var host = Host();
        await host.PutAsync("ids", Spec("trades"));
        await SendAsync(1);
        await UntilAsync(host, state => state.Counters.Events == 1);

        await _endpoint.DisposeAsync();
        await UntilAsync(host, state => state.Alarms.Count > 0);
        Assert.Contains("The Kafka cluster 'own' cannot be reached", (await host.StateAsync("ids")).Alarms[0].Message);
        await StartAsync(_endpoint.KafkaPort);
        await SendAsync(2);
        await UntilAsync(host, state => state is { Counters.Events: 2, Alarms.Count: 0, Lag: 0 });

        Assert.Equal(["[1]", "[2]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task From_ATime_StartsAtItsOffset()
    {
        await SendAsync(1);
        _bed.Time.Advance(TimeSpan.FromMinutes(2));
        await SendAsync(2);
        await using var host = Host();

        await host.PutAsync("ids", Spec("trades", """, "from": "2026-01-31T12:01:00Z" """));
        await UntilAsync(host, state => state.Lag == 0);

        Assert.Equal(["[2]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task Apply_WithAMissingTopicOrAnUnknownProperty_IsRefused()
    {
        await using var host = Host();
        await using var wrong = Host(("PipelineKafka:own:saslPasword", "a misspelt secret"));

        var missing = await Assert.ThrowsAsync<EventHubException>(() => host.PutAsync("ids", Spec("nothing")));
        var unknown = await Assert.ThrowsAsync<EventHubException>(() => wrong.PutAsync("ids", Spec("trades")));

        Assert.Contains("topic 'nothing' of connection 'own' does not exist", missing.Message);
        Assert.Contains("sasl.pasword", unknown.Message);
        Assert.DoesNotContain("secret", unknown.Message);
    }

    [Fact]
    public async Task CreateTopics_MakesHubs_ThatSurviveARestart()
    {
        using var admin = new AdminClientBuilder(Client).SetLogHandler((_, _) => { }).Build();
        await admin.CreateTopicsAsync([new() { Name = "dry" }], new CreateTopicsOptions { ValidateOnly = true });

        var error = await Assert.ThrowsAsync<CreateTopicsException>(() => admin.CreateTopicsAsync(
        [
            new() { Name = "a", NumPartitions = 3, ReplicationFactor = 3, Configs = new() { ["retention.ms"] = "-1" } },
            new() { Name = "b" },
            new() { Name = "c", NumPartitions = 1_000 },
            new() { Name = "d", Configs = new() { ["cleanup.policy"] = "compact" } },
            new() { Name = "e/.." },
            new() { Name = "id" },
            new() { Name = "trades" },
        ]));
        await _endpoint.DisposeAsync();
        await StartAsync(0);

        Assert.Equal(
            [
                ErrorCode.NoError, ErrorCode.NoError, ErrorCode.InvalidPartitions, ErrorCode.InvalidConfig, ErrorCode.TopicException,
                ErrorCode.TopicException, ErrorCode.TopicAlreadyExists,
            ],
            error.Results.Select(result => result.Error.Code));
        Assert.Equal([("a", 3), ("b", 4), ("trades", 1)], _endpoint.Hubs.Values.Select(hub => (hub.Name, hub.Partitions.Count)).Order());
    }

    private static string Spec(string topic, string more = "") => $$"""
        { "kafka": "own", "topic": "{{topic}}", "columns": { "id": "BIGINT" }, "query": "select id from events",
          "sinks": [{ "record": "all" }] {{more}} }
        """;

    private async Task StartAsync(int port) => _endpoint = await EventHubsEndpoint.StartAsync(new EventHubsOptions
    {
        Root = _folder.Path,
        Port = 0,
        KafkaPort = port,
        Hubs = [new HubDeclaration("trades", 1)],
        TimeProvider = new RealTimers(_bed.Time),
    });

    private async Task SendAsync(int id)
    {
        using var producer = new ProducerBuilder<Null, string>(Client).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync("trades", new() { Value = $$"""{"id":{{id}}}""" });
    }

    // All three spellings of a property.
    private StreamHost Host(params (string, string)[] more) => new(
        _bed.Store, _bed.Hubs, _bed.Sink, _bed.Models, _bed.Time, gathers: false,
        configure: services => MockKafka.Configure(services, _bed.Hubs,
        [
            ("PipelineKafka:own:bootstrapServers", Client.BootstrapServers), ("PipelineKafka:own:security.protocol", "SASL_PLAINTEXT"),
            ("PipelineKafka:own:SASL_MECHANISM", "PLAIN"), ("PipelineKafka:own:saslUsername", Client.SaslUsername),
            ("PipelineKafka:own:saslPassword", Client.SaslPassword), .. more,
        ]));

    private async Task UntilAsync(StreamHost host, Func<StreamStateView, bool> condition)
    {
        await Poll.UntilAsync(() => host.StateAsync("ids"), condition, MockKafka.Repeating(StepAsync));
        await StepAsync();

        Task StepAsync()
        {
            _bed.Time.Advance(TimeSpan.FromMilliseconds(100));
            return host.TickAsync();
        }
    }

    // The next fetch of a connection waits for the timeout of the last one, and the test's clock stands still during a tick.
    private sealed class RealTimers(TimeProvider clock) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();
    }
}
