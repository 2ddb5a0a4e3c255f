using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Answers one client's requests for records.</summary>
/// <param name="hubs">The hubs by name.</param>
/// <param name="time">The clock that waits.</param>
/// <param name="logger">Where is said why a request was refused.</param>
internal sealed class TopicReader(IReadOnlyDictionary<string, EventHub> hubs, TimeProvider time, ILogger logger) : IDisposable
{
    // Whatever a client asks for, an answer is one piece of memory.
    private const int MostBytes = 4 << 20;

    private readonly Dictionary<PartitionLog, PartitionFetcher> _fetchers = [];
    private readonly RecordBatchWriter _batches = new();

    /// <summary>Writes the records that a client asks for, and waits for some where there are none.</summary>
    public async Task ReadAsync(Fetch.Request request, MessageWriter to, CancellationToken gone)
    {
        var topics = request.Topics.ConvertAll(topic => topic.Select(partition => Read(topic.Topic, partition)));
        var fetchers = topics.SelectMany(topic => topic.Partitions).Select(partition => partition.Fetcher).Distinct().ToList();
        if (!request.MayBeEmpty && fetchers.TrueForAll(fetcher => fetcher is { HasRecords: false })) await WaitAsync(fetchers!, request.Wait, gone);

        Fetch.WriteHead(to);
        var left = Math.Clamp(request.MostBytes, 1, MostBytes);
        to.Topics(topics, (to, partition) =>
        {
            var (first, next) = partition.Fetcher?.Bounds ?? (-1, -1);
            Fetch.WritePartition(to, partition.Asked.Id, partition.Error, first, next);
            to.Int32(0);
            var start = to.Length;
            if (left > 0 && partition.Fetcher is { HasRecords: true } fetcher) fetcher.Write(Math.Min(partition.Asked.MostBytes, left), _batches, to);
            to.Int32At(start - sizeof(int), to.Length - start);
            left -= to.Length - start;
        });
    }

    /// <inheritdoc/>
    public void Dispose() => _batches.Dispose();

    private Found Read(string topic, Fetch.Partition asked)
    {
        if (hubs.FindPartition(topic, asked.Id) is not { } partition) return new Found(asked, ErrorCode.UnknownTopicOrPartition, null);
        if (!_fetchers.TryGetValue(partition, out var fetcher)) _fetchers[partition] = fetcher = new PartitionFetcher(partition);
        try
        {
            fetcher.Read(asked.Offset);
            return new Found(asked, ErrorCode.None, fetcher);
        }
        catch (RefusedException e)
        {
            logger.LogWarning("Cannot read {Topic}/{Partition} from offset {Offset}: {Reason}", topic, asked.Id, asked.Offset, e.Message);
            return new Found(asked, e.Error, null);
        }
    }

    private async Task WaitAsync(List<PartitionFetcher> fetchers, TimeSpan most, CancellationToken gone)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(gone);
        Task[] waits = [Task.Delay(most, time, enough.Token), .. fetchers.Select(fetcher => fetcher.WaitAsync(enough.Token))];
        await Task.WhenAny(waits);
        await enough.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        gone.ThrowIfCancellationRequested();
    }

    private readonly record struct Found(Fetch.Partition Asked, ErrorCode Error, PartitionFetcher? Fetcher);
}
