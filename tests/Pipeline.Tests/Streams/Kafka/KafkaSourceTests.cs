using System.Text;
using Confluent.Kafka;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>Streams that read and write topics of librdkafka's mock cluster.</summary>
[Trait("Tier", "Full")]
public sealed class KafkaSourceTests : IDisposable
{
    private const string Topic = """ "kafka": "test", "topic": "trades" """;

    private readonly StreamBed _bed = new(MockKafka.Partitions);
    private readonly MockKafka _kafka = new("trades", "results");

    public void Dispose()
    {
        _kafka.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Records_AfterTheStart_ArriveWithoutATickWhateverTheirTimestamps()
    {
        _kafka.Send("trades", 0, """{"id":0}""");
        await using var host = Host();
        await host.PutAsync("ids", $$"""
            { {{Topic}}, "columns": { "id": "BIGINT" }, "eventTime": "sent", "sinks": [{ "record": "all" }],
              "properties": { "k": { "name": "x-opt-kafka-key", "type": "INTEGER" }, "h": "trace", "sent": "x-opt-kafka-timestamp" },
              "query": "select id, k, h, sent, sequence_number from trades" }
            """);
        await host.TickAsync();

        _kafka.Send("trades", 0, [new Message<byte[]?, byte[]?>
        {
            Key = [0, 0, 0, 200], Value = """{"id":1}"""u8.ToArray(), Headers = new Headers { { "trace", "abc"u8.ToArray() } },
            Timestamp = new Timestamp(new DateTimeOffset(2020, 3, 2, 10, 0, 0, TimeSpan.Zero)),
        }]);
        await Poll.ValueAsync(() => _bed.Sink.Rows(), rows => rows.Count > 0);

        Assert.Equal(["""[1,200,"abc","2020-03-02 10:00:00",1]"""], _bed.Sink.Rows());
    }

    [Theory]
    [InlineData(StreamBed.Local)]
    [InlineData("")]
    public async Task Windows_AcrossCrashesAndLostCommits_AreThoseOfTheBatchQuery(string more)
    {
        _bed.Trades(new Random(35), 600);
        _bed.Flush();
        var (writes, shuffled) = (0, new int[MockKafka.Partitions]);
        foreach (var part in new[] { ..40, 40..80, 80.. })
        {
            var host = Host();
            if (part.Start.Value == 0)
                await host.PutAsync("bars", Spec(StreamBed.Bars, more + """, "watermark": { "delay": "5s", "idle": "1d" } """));
            await host.TickAsync();
            // Every fifth write succeeds without its answer.
            _bed.Store.After = call =>
                call.IsChange && Interlocked.Increment(ref writes) % 5 == 0 ? throw new IOException() : Task.CompletedTask;
            _kafka.SendTrades(_bed, part);
            var before = writes;
            await Poll.ValueAsync(() => writes, count => count > before + 5, MockKafka.Repeating(() => StepAsync(host)));
            _bed.Store.Before = _ => throw new IOException("The host is dead.");
            await host.DisposeAsync();
            _bed.Store.Before = _bed.Store.After = _ => Task.CompletedTask;
        }

        await using var last = Host();
        await SettleAsync(last, "bars", 604, isShuffled: more.Length == 0);
        await last.ShuffleAsync(shuffled);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
    }

    [Fact]
    public async Task Partitions_WhoseOwnerDies_ContinueOnAnotherInstance()
    {
        await using var cluster = new StreamCluster(MockKafka.Partitions, configure: _kafka.Configure);
        var (bed, first) = (cluster.Bed, cluster.Add());
        bed.Trades(new Random(35), 400);
        await cluster.Api.PutAsync("rows", Spec("select id, price from trades"));
        _kafka.SendTrades(bed, ..30);
        await Poll.ValueAsync(() => bed.Sink.Rows().Count, count => count == 120, MockKafka.Repeating(async () =>
        {
            bed.Time.Advance(TimeSpan.FromSeconds(1));
            await first.TickAsync();
            await first.Runtime.Scheduler.WhenIdleAsync();
        }));

        await cluster.KillAsync(first);
        _kafka.SendTrades(bed, 30..);
        await Poll.UntilAsync(
            () => cluster.Api.StateAsync("rows"), state => state.Lag == 0, MockKafka.Repeating(() => cluster.RunAsync(5)));
        await cluster.RunAsync(1);

        Assert.Equal(bed.Batch("select id, price from trades"), bed.Sink.Rows());
    }

    [Fact]
    public async Task PausedStream_ShowsItsLag_AndCountsWhatRetentionHasDeleted()
    {
        await using var host = Host();
        await host.PutAsync("ids", IdSpec());
        _kafka.Send("trades", 0, """{"id":0}""");
        await SettleAsync(host, "ids", 1);
        await host.Streams.SetStatusAsync("ids", StreamStatus.Paused, default);

        _kafka.Send("trades", 0, """{"id":1}""", """{"id":2}""");
        await StepAsync(host);
        Assert.Equal(2, (await host.StateAsync("ids")).Lag);
        // The mock retains 5 MB of a partition.
        for (var id = 3; id < 12; id++)
            _kafka.Send("trades", 0, $$"""{"id":{{id}},"padding":"{{new string('x', 900_000)}}"}""");
        await host.Streams.SetStatusAsync("ids", StreamStatus.Running, default);
        await Poll.ValueAsync(() => _bed.Sink.Rows(), rows => rows.Contains("[11]"), MockKafka.Repeating(() => StepAsync(host)));

        var counters = (await host.StateAsync("ids")).Counters;
        Assert.InRange(counters.Lost, 2, 10);
        Assert.Equal((12L, counters.Events), (counters.Events + counters.Lost, (long)_bed.Sink.Rows().Count));
    }

    // The mock writes commit markers, but does not tell consumers of aborted transactions.
    [Fact]
    public async Task TransactionMarkers_AreNeitherLagNorLoss()
    {
        await using var host = Host();
        await host.PutAsync("ids", IdSpec());
        await host.TickAsync();
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = _kafka.Servers, TransactionalId = "t" }).Build();
        producer.InitTransactions(MockKafka.Timeout);
        foreach (var id in new[] { 1, 3 })
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new TopicPartition("trades", 0), new() { Value = $$"""{"id":{{id}}}""" });
            producer.CommitTransaction(MockKafka.Timeout);
        }

        await SettleAsync(host, "ids", 2);
        await host.RewindAsync("ids", "\"earliest\"");
        await SettleAsync(host, "ids", 2);

        Assert.Equal(["[1]", "[3]"], _bed.Sink.Rows());
        Assert.Equal(["[1]", "[3]"], _bed.Sink.Rows(generation: 2));
        var state = await host.StateAsync("ids");
        Assert.Equal(0, state.Counters.Lost);
        Assert.Equal(3, state.Partitions[0].SequenceNumber);
    }

    [Fact]
    public async Task LongBacklog_IsReadInTheBackground_AndThenFollowed()
    {
        _kafka.Send("trades", 0, [.. Enumerable.Range(0, 60_000).Select(id => $$"""{"id":{{id}}}""")]);
        await using var host = Host();
        await host.PutAsync("ids", IdSpec().Replace("from events", "from events where id % 30000 = 0", StringComparison.Ordinal));
        await SettleAsync(host, "ids", 60_000);

        _kafka.Send("trades", 0, """{"id":60000}""");
        await SettleAsync(host, "ids", 60_001);

        Assert.Equal(["[0]", "[30000]", "[60000]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task Join_OfAHubAndATopic_PairsTheirEvents()
    {
        await using var host = Host();
        await host.PutAsync("pairs", $$"""
            { "hub": "trades", {{StreamBed.Columns}}, "from": "earliest", "sinks": [{ "record": "all" }],
              "join": { "paid": { {{Topic}}, "columns": { "id": "BIGINT", "time": "TIMESTAMP" }, "eventTime": "time",
                "properties": { "k": { "name": "partition-key", "type": "SMALLINT" } } } },
              "query": ["select t.symbol, p.k from events t",
                "join paid p on p.id = t.id and p.time between t.time and t.time + interval 1 hour"] }
            """);
        _bed.Trade(0, 7, "A", 1, 0);
        _kafka.Send("trades", 3,
            [new Message<byte[]?, byte[]?> { Key = [1, 0], Value = """{"id":7,"time":"2026-01-31T12:00:05Z"}"""u8.ToArray() }]);

        await SettleAsync(host, "pairs", 2, isShuffled: true);
        await host.ShuffleAsync(new int[MockKafka.Partitions]);

        Assert.Equal(["""["A",256]"""], _bed.Sink.Rows());
    }

    [Fact]
    public async Task Sink_WritesRowsWithKeyAndHeaders_AndLeavesTheApp()
    {
        var symbol = new string('S', 200);
        await using var host = Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local)
            .Replace("""{ "record": "all" }""", """{ "kafka": "test", "topic": "results", "key": "symbol" }""", StringComparison.Ordinal));
        _bed.Trade(0, 1, symbol, 1, 0);
        _bed.Flush();

        await host.DeliverAsync(0, 0, 2);

        var record = _kafka.Read("results", 1)[0].Message;
        Assert.Equal((symbol, $$"""{"symbol":"{{symbol}}","window_start":"2026-01-31 12:00:00","n":1}"""), (record.Key, record.Value));
        Assert.Equal("0", Encoding.UTF8.GetString(record.Headers.GetLastBytes("revision")));
        Assert.StartsWith("bars/1/", Encoding.UTF8.GetString(record.Headers.GetLastBytes("id")));
        Assert.Equal(["the Kafka topic 'results' of connection 'test'"], host.Uses[0].LeavesBy);
    }

    [Fact]
    public async Task DeadLetters_OfATopic_AreNotResentToIt()
    {
        await using var host = Host();
        await host.PutAsync("ids", IdSpec());
        _kafka.Send("trades", 1, "no JSON");
        await SettleAsync(host, "ids", 1);

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => host.Streams.DeadLetters.ResendAsync("ids", default));

        Assert.Contains("stream rewind ids", refusal.Message);
        Assert.Single((await host.Quarantine.LatestAsync("ids", 10, default)).Events);
        Assert.Equal(["hubs/kafka/test/trades"], host.Uses[0].Inputs);
    }

    [Theory]
    [InlineData(""" "kafka": "tset", "topic": "trades" """, "/kafka", "Set PipelineKafka__tset__bootstrapServers")]
    [InlineData(""" "kafka": "localhost:9092", "topic": "trades" """, "/kafka", "not an address")]
    [InlineData(""" "topic": "trades" """, "/kafka", "needs 'kafka'")]
    [InlineData(""" "kafka": "test" """, "/topic", "Specify the Kafka topic")]
    [InlineData(""" "kafka": "test", "topic": "a/b" """, "/topic", "up to 249")]
    [InlineData(""" "hub": "kafka/test/trades" """, "/hub", "'kafka' and 'topic'")]
    [InlineData(""" "hub": "trades", "kafka": "test", "topic": "trades" """, "/hub", "either")]
    [InlineData(""" "hub": "clicks" """, "/hub", "four hub triggers")]
    public async Task Spec_WithAWrongSource_SaysWhatToDo(string source, string at, string advice)
    {
        await using var host = Host();

        var error = await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("ids", IdSpec(source)));

        Assert.Equal(at, Assert.Single(error.Faults).Pointer);
        Assert.Contains(advice, error.Message);
    }

    // The Functions host takes either of the first two names (github.com/Azure/azure-webjobs-sdk, HostListenerFactory.IsDisabled).
    [Theory]
    [InlineData("AzureWebJobs.StreamTick.Disabled", "true")]
    [InlineData("AzureWebJobs_StreamTick_Disabled", "1")]
    [InlineData("AzureWebJobs:StreamTick:Disabled", "True")]
    public async Task Spec_WhileTheTimerIsDisabled_IsRejectedUnlessATriggerDeliversItsEvents(string setting, string value)
    {
        await using var host = new StreamHost(_bed.Store, _bed.Hubs, _bed.Sink, _bed.Models, _bed.Time, gathers: false, configure:
            services => MockKafka.Configure(
                services, _bed.Hubs, ("PipelineKafka:test:bootstrapServers", _kafka.Servers), (setting, value)));

        var error = await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("topic", IdSpec()));
        await host.PutAsync("hub", IdSpec(""" "hub": "trades" """));

        Assert.Contains("azd env set PIPELINE_STREAMS true", error.Message);
        Assert.Equal("hub", Assert.Single((await host.Streams.ListAsync(default)).Streams).Name);
    }

    private static string Spec(string query, string more = "") =>
        StreamBed.Spec(query, more.TrimStart(',')).Replace(""" "hub": "trades" """.Trim(), Topic, StringComparison.Ordinal);

    private static string IdSpec(string source = Topic) => $$"""
        { {{source}}, "columns": { "id": "BIGINT" }, "query": "select id from events", "from": "earliest", "sinks": [{ "record": "all" }] }
        """;

    private StreamHost Host() =>
        new(_bed.Store, _bed.Hubs, _bed.Sink, _bed.Models, _bed.Time, gathers: false, configure: services =>
            _kafka.Configure(services, _bed.Hubs));

    private Task StepAsync(StreamHost host)
    {
        _bed.Time.Advance(TimeSpan.FromMilliseconds(100));
        return host.TickAsync();
    }

    // The tests pump the shuffle afterwards, so all events of a shuffled stream still wait there.
    private async Task SettleAsync(StreamHost host, string name, long events, bool isShuffled = false)
    {
        await Poll.UntilAsync(
            () => host.StateAsync(name), state => state.Lag == (isShuffled ? events : 0) && state.Counters.Events >= events,
            MockKafka.Repeating(() => StepAsync(host)));
        await StepAsync(host);
        Assert.Equal(events, (await host.StateAsync(name)).Counters.Events);
    }
}
