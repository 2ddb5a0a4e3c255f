using System.Text;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>librdkafka's mock cluster, on loopback. It lives as long as the client that has started it.</summary>
internal sealed class MockKafka : IDisposable
{
    /// <summary>How many partitions the mock gives a topic.</summary>
    public const int Partitions = 4;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly IProducer<byte[]?, byte[]?> _producer = new ProducerBuilder<byte[]?, byte[]?>(
        new Dictionary<string, string> { ["test.mock.num.brokers"] = "2", ["linger.ms"] = "1", ["enable.idempotence"] = "true" })
        .SetLogHandler((_, _) => { }).Build();

    public MockKafka(params string[] topics)
    {
        using var admin = new DependentAdminClientBuilder(_producer.Handle).Build();
        Servers = string.Join(',', admin.GetMetadata(Timeout).Brokers.Select(broker => $"{broker.Host}:{broker.Port}"));
        foreach (var topic in topics)
            admin.GetMetadata(topic, Timeout);
    }

    public string Servers { get; }

    /// <summary>Gives a host settings, and reads Kafka topics beside the hubs of a test.</summary>
    public static IServiceCollection Configure(IServiceCollection services, FakeHubs hubs, params (string Key, string Value)[] settings) =>
        services
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(
                settings.UnionBy([("PipelineHub1", "trades"), ("PipelineHub2", "events")], one => one.Item1)
                    .Select(one => new KeyValuePair<string, string?>(one.Item1, one.Item2))).Build())
            .AddSingleton<IPartitionLog>(provider => new SourceLogs(
                hubs, provider.GetRequiredService<HubSlots>(), provider.GetRequiredService<IKafkaLog>(), null));

    /// <summary>How to poll a stream that a step drives.</summary>
    public static PollOptions Repeating(Func<Task> step) => PollOptions.Every(20, step);

    /// <summary>Lets a host know this cluster as <c>test</c>.</summary>
    public IServiceCollection Configure(IServiceCollection services, FakeHubs hubs) =>
        Configure(services, hubs, ("PipelineKafka:test:bootstrapServers", Servers));

    public void Send(string topic, int partition, IEnumerable<Message<byte[]?, byte[]?>> records)
    {
        foreach (var record in records)
            _producer.Produce(new TopicPartition(topic, partition), record);
        Assert.Equal(0, _producer.Flush(Timeout));
    }

    public void Send(string topic, int partition, params string[] values) =>
        Send(topic, partition, values.Select(value => new Message<byte[]?, byte[]?> { Value = Encoding.UTF8.GetBytes(value) }));

    /// <summary>Sends a part of the trades of each partition of a test's hub.</summary>
    public void SendTrades(StreamBed bed, Range part)
    {
        for (var partition = 0; partition < Partitions; partition++)
        {
            var trades = bed.Hubs.Log("trades", partition).Take(part);
            Send("trades", partition, trades.Select(one => new Message<byte[]?, byte[]?> { Value = one.Body.ToArray() }));
        }
    }

    /// <summary>The first records of a topic.</summary>
    public List<ConsumeResult<string, string>> Read(string topic, int count)
    {
        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = Servers, GroupId = "test" }).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(topic, partition, Offset.Beginning)));
        return [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(Timeout) ?? throw new TimeoutException())];
    }

    /// <summary>All records of a topic, each partition's in order.</summary>
    public List<Message<string, byte[]?>> ReadAll(string topic)
    {
        using var consumer = new ConsumerBuilder<string, byte[]?>(
            new ConsumerConfig { BootstrapServers = Servers, GroupId = "test", EnablePartitionEof = true, FetchWaitMaxMs = 10 }).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(topic, partition, Offset.Beginning)));
        var records = new List<Message<string, byte[]?>>();
        for (var ended = 0; ended < Partitions;)
        {
            var next = consumer.Consume(Timeout) ?? throw new TimeoutException();
            if (next.IsPartitionEOF) ended++;
            else records.Add(next.Message);
        }

        return records;
    }

    /// <summary>The values that compaction would leave of a topic.</summary>
    public IEnumerable<string> Compacted(string topic) =>
        ReadAll(topic).GroupBy(record => record.Key).Select(same => same.Last().Value).OfType<byte[]>().Select(Encoding.UTF8.GetString);

    public void Dispose() => _producer.Dispose();
}
