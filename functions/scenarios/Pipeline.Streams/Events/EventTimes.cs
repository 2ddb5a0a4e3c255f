using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The times of events where an expression gives them. DuckDB computes those of a delivery at once.</summary>
internal sealed class EventTimes : IDisposable
{
    /// <summary>The column that holds the time in the query.</summary>
    public const string Column = "event_time";

    private const string Scan = "scan_events";

    private readonly Dictionary<(long Sequence, int Record), long> _times = [];
    private readonly List<(long Sequence, int Record)> _places = [];
    private readonly StreamFormat _format;
    private readonly EventDecoder _decoder;
    private readonly EventBatch _batch;
    private readonly DuckDbSession _session = DuckDbSession.Open();
    private readonly EventScan _scan;
    private readonly string _sql;

    /// <summary>Begins without events.</summary>
    /// <param name="spec">A stream whose event time is an expression.</param>
    public EventTimes(StreamSpec spec)
    {
        var schema = EventDecoder.ColumnsOf(spec);
        (_format, _decoder, _batch) = (spec.Format, EventDecoder.Create(spec, null), new EventBatch(schema));
        _scan = EventScan.Register(_session, Scan, [.. _batch.All.Select(c => c.Schema)]);
        _session.Confine();
        _sql = $"SELECT {EventBatch.SequenceNumberColumn}, epoch_us(TRY({spec.TimeExpression}\n)) FROM {Scan}() AS {StreamSource.Table}";
    }

    /// <summary>The time of a record of an event that was read last; null where the expression gives none.</summary>
    public long? Of(long sequence, int record) => _times.TryGetValue((sequence, record), out var time) ? time : null;

    /// <summary>Reads the times of events.</summary>
    public void Read(IReadOnlyList<StreamEvent> events)
    {
        _batch.Clear();
        _places.Clear();
        _times.Clear();
        foreach (var one in events)
        {
            if (_format.Rows is null && TryAdd(one, one.Body, 0))
                continue;
            foreach (var (record, (body, _)) in EventBodies.Parts(one.Body, _format).Index())
                TryAdd(one, body, record);
        }
        _scan.Use(_batch, null, 0, _batch.Count);
        _session.Read(_sql, reader =>
        {
            while (reader.Read())
            {
                if (!reader.IsDBNull(1))
                    _times[_places[(int)reader.GetInt64(0)]] = reader.GetInt64(1);
            }
            return 0;
        });
        _scan.Release();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _session.Dispose();
        _scan.Dispose();
    }

    private bool TryAdd(in StreamEvent one, ReadOnlyMemory<byte> body, int record)
    {
        if (_decoder.Decode(body.Span, _batch) is not null)
        {
            _batch.Discard();
            return false;
        }
        // The place among those of this delivery stands for the sequence number, which several records share.
        _batch.Add(_places.Count, one.Enqueued);
        _places.Add((one.SequenceNumber, record));
        return true;
    }
}
