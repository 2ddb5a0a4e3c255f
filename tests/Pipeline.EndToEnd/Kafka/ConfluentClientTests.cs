using Confluent.Kafka;
using Pipeline.Embedded.EventHubs;
using Pipeline.EndToEnd.EventHubs;
using static Pipeline.EndToEnd.Kafka.KafkaClients;

namespace Pipeline.EndToEnd.Kafka;

/// <summary>Confluent.Kafka, unmodified, with the endpoint's connection string.</summary>
public class ConfluentClientTests
{
    [Fact]
    public async Task Produce_KeyedMessages_AreConsumedInTheOrderOfTheirPartition()
    {
        const int Count = 10_000;
        await using var running = await RunningEndpoint.StartAsync();
        Send(running, Count);

        Assert.Equal(Count, running.Count);
        using var consumer = Consumer(running.Endpoint, "all");
        var taken = consumer.Take(Count);

        Assert.All(taken.GroupBy(one => one.Partition), partition =>
            Assert.Equal(Enumerable.Range(0, partition.Count()).Select(i => (long)i), partition.Select(one => one.Offset.Value)));
        Assert.All(taken.GroupBy(one => one.Message.Key), key =>
        {
            Assert.Single(key.Select(one => one.Partition).Distinct());
            Assert.Equal(key.Select(Number).Order(), key.Select(Number));
        });
        Assert.Equal(Enumerable.Range(0, Count), taken.Select(Number).Order());
    }

    [Fact]
    public async Task Consume_TwoInAGroup_ShareThePartitionsAndTheOneThatStaysTakesThemAll()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var stays = Consumer(running.Endpoint, "team");
        var numbers = new HashSet<int>();
        using (var leaves = Consumer(running.Endpoint, "team"))
        {
            while (stays.Assignment.Count != 2 || leaves.Assignment.Count != 2)
            {
                // They hear of each other while they ask for messages.
                Assert.Null(stays.Consume(10));
                Assert.Null(leaves.Consume(10));
            }

            Assert.Empty(stays.Assignment.Intersect(leaves.Assignment));
            Send(running, 1000);
            for (var read = 0; read < 100; read++)
            {
                numbers.Add(Number(stays.Take(1)[0]));
                numbers.Add(Number(leaves.Take(1)[0]));
            }

            leaves.Commit();
            leaves.Close();
        }

        // Whatever has not been committed comes again.
        while (numbers.Count < 1000) numbers.Add(Number(stays.Take(1)[0]));
        Assert.Equal(4, stays.Assignment.Count);
    }

    [Fact]
    public async Task Commit_BeforeARestart_IsWhereTheGroupGoesOn()
    {
        await using var running = await RunningEndpoint.StartAsync();
        Send(running, 100);
        List<int> before;
        using (var consumer = Consumer(running.Endpoint, "lasting"))
        {
            before = [.. consumer.Take(40).Select(Number)];
            consumer.Commit();
        }

        await running.RestartAsync();

        using var again = Consumer(running.Endpoint, "lasting");
        Assert.Equal(Enumerable.Range(0, 100), before.Concat(again.Take(60).Select(Number)).Order());
    }

    [Fact]
    public async Task Clients_ThatLiveThroughARestart_GoOnWithEachMessageStoredOnce()
    {
        const int Count = 1000;
        var folder = Directory.CreateTempSubdirectory("pipeline-kafka-").FullName;
        var options = new EventHubsOptions { Root = folder, Port = 0, Hubs = [new HubDeclaration(Topic, 1)] };
        var endpoint = await EventHubsEndpoint.StartAsync(options);
        try
        {
            using var producer = Producer(endpoint, config => (config.LingerMs, config.BatchNumMessages, config.ReconnectBackoffMaxMs) = (0, 20, 200));
            var half = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            for (var i = 0; i < Count; i++)
            {
                producer.Produce(Topic, new Message<string?, string?> { Value = $"{i}" }, report =>
                {
                    if (report.Offset >= Count / 2) half.TrySetResult();
                });
            }

            await half.Task.WaitAsync(Patience);
            using var reader = Consumer(endpoint, "before");
            var seen = reader.Take(Count / 4).Select(Number).ToHashSet();
            var port = endpoint.KafkaPort;
            await endpoint.DisposeAsync();
            endpoint = await EventHubsEndpoint.StartAsync(options with { KafkaPort = port });
            producer.Flush(Patience);

            while (seen.Count < Count) seen.Add(Number(reader.Take(1)[0]));
            using var consumer = Consumer(endpoint, "after");
            Assert.Equal(Enumerable.Range(0, Count), consumer.Take(Count).Select(Number));
            Assert.Equal(Count, endpoint.Hubs[Topic].Partitions[0].State.NextSequenceNumber);
        }
        finally
        {
            await endpoint.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task Message_WithHeadersAndNulls_ComesAsItWas()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using (var producer = Producer(running.Endpoint))
        {
            var headers = new Headers { { "text", "käse"u8.ToArray() }, { "long", new byte[300] }, { "@", "@"u8.ToArray() }, { "null", null } };
            await producer.ProduceAsync(new TopicPartition(Topic, 1), new Message<string?, string?> { Key = "key", Value = "value", Headers = headers });
            await producer.ProduceAsync(new TopicPartition(Topic, 1), new Message<string?, string?> { Key = "deleted", Value = null });
            await producer.ProduceAsync(new TopicPartition(Topic, 1), new Message<string?, string?> { Key = null, Value = "" });
            await producer.ProduceAsync(new TopicPartition(Topic, 1), new Message<string?, string?> { Key = null, Value = null });
        }

        using var consumer = Consumer(running.Endpoint, "everything");
        var taken = consumer.Take(4);

        Assert.Equal([("key", "value"), ("deleted", null), (null, ""), (null, null)], taken.Select(one => (one.Message.Key, one.Message.Value)));
        Assert.Equal(["text", "long", "@", "null"], taken[0].Message.Headers.Select(header => header.Key));
        Assert.Equal(["käse"u8.ToArray(), new byte[300], "@"u8.ToArray(), null], taken[0].Message.Headers.Select(header => header.GetValueBytes()));
        Assert.Empty(taken[1].Message.Headers);
        Assert.Equal(TimestampType.LogAppendTime, taken[0].Message.Timestamp.Type);
        Assert.Equal(running.Hub.Partitions[1].State.LastEnqueuedTime, taken[3].Message.Timestamp.UnixTimestampMs);
    }

    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public async Task Produce_CompressedBatches_AreStoredAsWhatIsInThem(CompressionType compression)
    {
        await using var running = await RunningEndpoint.StartAsync();

        Send(running, 1000, config => config.CompressionType = compression);

        using var consumer = Consumer(running.Endpoint, "unpacked");
        Assert.Equal(Enumerable.Range(0, 1000), consumer.Take(1000).Select(Number).Order());
    }

    [Fact]
    public async Task Offsets_ByTime_AreThoseOfTheFirstMessageSince()
    {
        await using var running = await RunningEndpoint.StartAsync();
        var partition = new TopicPartition(Topic, 2);
        using (var producer = Producer(running.Endpoint))
        {
            for (var i = 0; i < 3; i++) await producer.ProduceAsync(partition, new Message<string?, string?> { Value = $"{i}" });
        }

        using var consumer = Consumer(running.Endpoint, "by-time");
        var last = running.Hub.Partitions[2].State.LastEnqueuedTime;

        var found = consumer.OffsetsForTimes(
            [new TopicPartitionTimestamp(partition, new Timestamp(0, TimestampType.CreateTime))], Patience);
        var none = consumer.OffsetsForTimes([new TopicPartitionTimestamp(partition, new Timestamp(last + 1, TimestampType.CreateTime))], Patience);

        Assert.Equal(0, Assert.Single(found).Offset.Value);
        Assert.Equal(Offset.End, Assert.Single(none).Offset);
        Assert.Equal((0, 3), consumer.QueryWatermarkOffsets(partition, Patience) is var marks ? (marks.Low.Value, marks.High.Value) : default);
    }

    [Fact]
    public async Task Connect_WithAnotherKey_IsToldWhatToTake()
    {
        await using var running = await RunningEndpoint.StartAsync();
        var refused = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var config = Configure(new ProducerConfig(), running.Endpoint);
        config.SaslPassword = running.ConnectionString.Replace(running.Key, "not" + running.Key, StringComparison.Ordinal);

        using var producer = new ProducerBuilder<string?, string?>(config)
            .SetErrorHandler((_, error) =>
            {
                if (error.Code == ErrorCode.Local_Authentication) refused.TrySetResult(error.Reason);
            })
            .SetLogHandler((_, _) => { })
            .Build();

        Assert.Contains("not this endpoint's connection string", await refused.Task.WaitAsync(Patience));
    }

    [Fact]
    public async Task Transaction_Begun_IsRefusedWithTheWayOut()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var producer = Producer(running.Endpoint, config => config.TransactionalId = "mine");

        var refused = Assert.Throws<KafkaException>(() => producer.InitTransactions(Patience));

        Assert.Contains("Remove the transactional ID", refused.Message);
    }

    private static void Send(RunningEndpoint running, int count, Action<ProducerConfig>? configure = null)
    {
        using var producer = Producer(running.Endpoint, configure);
        for (var i = 0; i < count; i++) producer.Produce(Topic, new Message<string?, string?> { Key = $"key-{i % 16}", Value = $"{i}" });
        producer.Flush(Patience);
        Assert.Equal(count, running.Count);
    }

    private static int Number(ConsumeResult<string?, string?> taken) => int.Parse(taken.Message.Value!, System.Globalization.CultureInfo.InvariantCulture);
}
