using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Reads a partition for one client, which goes on where it left off: so the place need not be looked for each time.</summary>
/// <param name="partition">The partition.</param>
internal sealed class PartitionFetcher(PartitionLog partition)
{
    private PartitionReader? _reader;
    private IReadOnlyList<StoredEvent> _events = [];
    private int _next;
    private long _position = -1;

    /// <summary>Whether there are records to write.</summary>
    public bool HasRecords => _next < _events.Count;

    /// <summary>The offsets of the first record that is kept and of the next one.</summary>
    public (long First, long Next) Bounds
    {
        get
        {
            var state = partition.State;
            // Events can be read a moment before the log tells of them.
            return (state.BeginSequenceNumber, Math.Max(state.NextSequenceNumber, _position));
        }
    }

    /// <summary>Takes the records from an offset on that are there already.</summary>
    /// <exception cref="RefusedException">No record has that offset or will have it next, or what is stored is damaged.</exception>
    public void Read(long offset)
    {
        try
        {
            if (_reader is null || offset != _position) Seek(offset);
            if (!HasRecords) (_events, _next) = (_reader!.ReadAvailable(), 0);
        }
        catch (PositionUnknownException e)
        {
            throw new RefusedException(ErrorCode.OffsetOutOfRange, e.Message);
        }
        catch (LogDamagedException e)
        {
            throw new RefusedException(ErrorCode.KafkaStorageError, e.Message);
        }
    }

    /// <summary>Ends when there are records to write.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        // Nothing is at hand if the waiting is given up.
        (_events, _next) = ([], 0);
        _events = await _reader!.ReadAsync(cancellationToken);
    }

    /// <summary>Writes the records that are there, up to a number of bytes; the first comes whatever its size.</summary>
    public void Write(int mostBytes, RecordBatchWriter batches, MessageWriter to)
    {
        var start = to.Length;
        do
        {
            _next = batches.Write(_events, _next, mostBytes - (to.Length - start), to);
            _position = _events[_next - 1].SequenceNumber + 1;
        }
        while (to.Length - start < mostBytes && (HasRecords || TryReadOn()));
    }

    private bool TryReadOn()
    {
        try
        {
            Read(_position);
            return HasRecords;
        }
        catch (RefusedException)
        {
            // The client hears of it when it asks for what comes next.
            return false;
        }
    }

    private void Seek(long offset)
    {
        (_events, _next, _position) = ([], 0, -1);
        if (offset < Bounds.First) throw new RefusedException(ErrorCode.OffsetOutOfRange, $"There is no offset {offset}: the earliest retained is {Bounds.First}.");
        _reader = partition.OpenReader(LogPosition.FromSequenceNumber(offset));
        _position = offset;
    }
}
