using System.Threading.Channels;
using Confluent.Kafka;

namespace Pipeline.Streams.Kafka;

/// <summary>The records of one partition, on their way from a <see cref="TopicConsumer"/>'s thread to one reader.</summary>
internal sealed class PartitionSubscription(int partition, long first, TimeProvider time) : IDisposable
{
    private readonly Channel<LogBatch> _batches = Channel.CreateBounded<LogBatch>(32);
    private List<StreamEvent> _pending = [];
    private long _delivered = first;
    private long _now;
    private volatile bool _isClosed;

    /// <summary>The partition.</summary>
    public int Partition => partition;

    /// <summary>The offset that comes next.</summary>
    public long Next { get; private set; } = first;

    /// <summary>Whether it takes no more records.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>What has been delivered.</summary>
    public ChannelReader<LogBatch> Batches => _batches.Reader;

    /// <summary>Adds a record, or the end of the partition.</summary>
    public void Add(ConsumeResult<byte[]?, byte[]?> result)
    {
        var offset = result.Offset.Value;
        if (offset < Next)
            return;
        Next = result.IsPartitionEOF ? offset : offset + 1;
        if (result.IsPartitionEOF)
            return;
        // Kafka keeps no time of arrival. A producer's clock that is ahead must not move the watermark into the future.
        if (_pending.Count == 0)
            _now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var (record, timestamp) = (result.Message, result.Message.Timestamp.UnixTimestampMs);
        var enqueued = 1_000 * (timestamp >= 0 ? Math.Min(timestamp, _now) : _now);
        _pending.Add(new StreamEvent(record.Value, offset, enqueued, null)
        {
            NumericOffset = offset,
            Carrier = new RecordProperties(record),
            Timestamp = timestamp,
        });
    }

    /// <summary>Delivers what was added.</summary>
    /// <returns>False where the reader has made no room for it in time.</returns>
    public bool TryDeliver(TimeSpan timeout)
    {
        if (Next == _delivered || _isClosed)
            return true;
        var batch = new LogBatch(_pending, Next);
        if (!_batches.Writer.TryWrite(batch) && !(timeout > TimeSpan.Zero && WaitForRoom(timeout) && _batches.Writer.TryWrite(batch)))
            return false;
        (_pending, _delivered) = ([], Next);
        return true;
    }

    /// <summary>Lets the reader fail, after what has been delivered.</summary>
    public void Fail(Exception error)
    {
        _isClosed = true;
        _batches.Writer.TryComplete(error);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _isClosed = true;
        _batches.Writer.TryComplete();
    }

    private bool WaitForRoom(TimeSpan timeout) => Task.WaitAny([_batches.Writer.WaitToWriteAsync().AsTask()], timeout) == 0;

    private sealed class RecordProperties(Message<byte[]?, byte[]?> record) : IEventProperties
    {
        private static readonly long s_maxTimestamp = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

        public object? Find(string name) => name switch
        {
            EventProperties.KafkaKey or EventProperties.PartitionKey => record.Key,
            EventProperties.KafkaTimestamp => record.Timestamp.UnixTimestampMs is >= 0 and var time && time <= s_maxTimestamp
                ? DateTimeOffset.FromUnixTimeMilliseconds(time)
                : null,
            _ => record.Headers?.TryGetLastBytes(name, out var value) == true ? value : null,
        };
    }
}
