using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Stores what producers send.</summary>
/// <param name="hubs">The hubs by name.</param>
/// <param name="logger">Where is said why a batch was refused.</param>
internal sealed class TopicWriter(IReadOnlyDictionary<string, EventHub> hubs, ILogger logger)
{
    private readonly ConcurrentDictionary<PartitionLog, ProducerSequences> _sequences = [];

    /// <summary>The ids of producers that number their batches.</summary>
    public ProducerIds ProducerIds { get; } = new();

    /// <summary>
    /// Stores batches, each in its partition. By the time that this returns, the batches have been taken up and are in their turn;
    /// the task ends when they are safe on the disk.
    /// </summary>
    public async Task<IReadOnlyCollection<TopicPartitions<Produce.Result>>> WriteAsync(Produce.Request request)
    {
        var appending = request.Topics.Select(topic => topic.Select(batch => AppendAsync(topic.Topic, batch))).ToList();
        var results = new List<TopicPartitions<Produce.Result>>();
        foreach (var topic in appending) results.Add(new TopicPartitions<Produce.Result>(topic.Topic, await Task.WhenAll(topic.Partitions)));
        return results;
    }

    private async Task<Produce.Result> AppendAsync(string topic, Produce.PartitionRecords batch)
    {
        if (hubs.FindPartition(topic, batch.Partition) is not { } partition) return new Produce.Result(batch.Partition, ErrorCode.UnknownTopicOrPartition);
        try
        {
            return new Produce.Result(batch.Partition, ErrorCode.None, await AppendAsync(partition, batch.Records));
        }
        catch (RefusedException e)
        {
            logger.LogWarning("Records for {Topic}/{Partition} were rejected: {Reason}", topic, batch.Partition, e.Message);
            return new Produce.Result(batch.Partition, e.Error);
        }
        catch (Exception e)
        {
            logger.LogError(e, "Records for {Topic}/{Partition} could not be stored.", topic, batch.Partition);
            return new Produce.Result(batch.Partition, ErrorCode.KafkaStorageError);
        }
    }

    private async Task<long> AppendAsync(PartitionLog partition, ReadOnlyMemory<byte> records)
    {
        var batch = RecordBatch.Read(records);
        using var encoded = new MessageWriter(records.Length * 2);
        var events = EventEncoder.Encode(batch, encoded);
        if (batch.ProducerId < 0) return await partition.AppendAsync(events);
        return await _sequences.GetOrAdd(partition, log => new ProducerSequences(log, ProducerIds)).AppendAsync(batch, () => partition.AppendAsync(events));
    }
}
