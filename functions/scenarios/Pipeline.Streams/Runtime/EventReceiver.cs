using System.Buffers.Binary;

namespace Pipeline.Streams;

/// <summary>Reads the events that an <see cref="EventSender"/> has sent.</summary>
/// <param name="stream">The stream.</param>
/// <param name="source">Which of its hubs the events are of.</param>
internal sealed class EventReceiver(ActiveStream stream, int source)
{
    private readonly StreamSpec _spec = stream.Spec.Sources[source];
    private readonly EventDecoder _decoder = EventDecoder.Create(stream.Spec.Sources[source], null);
    private readonly EventProperties _properties = EventProperties.Of(stream.Spec.Sources[source]);
    private readonly List<StreamEvent> _events = [];
    private PrimaryKey? _key;

    /// <summary>The events that were read last.</summary>
    public EventBatch Batch { get; } = new(EventDecoder.SchemaOf(stream.Spec.Sources[source]));

    /// <summary>An event that was read last, as it was sent.</summary>
    public StreamEvent this[int index] => _events[index];

    /// <summary>Reads events.</summary>
    /// <param name="bytes">What was sent.</param>
    /// <param name="horizon">Windows that were complete by then are forgotten.</param>
    /// <returns>The events with windows that are forgotten. Those that have no others are left out.</returns>
    public BehindHorizon Read(ReadOnlyMemory<byte> bytes, long horizon)
    {
        Batch.Clear();
        _events.Clear();
        var (late, behind, earliest) = (0, 0, long.MaxValue);
        for (var at = 0; at < bytes.Length;)
        {
            var header = bytes.Span[at..];
            var (sequence, enqueued) = (BinaryPrimitives.ReadInt64LittleEndian(header), BinaryPrimitives.ReadInt64LittleEndian(header[8..]));
            var (time, own) = (BinaryPrimitives.ReadInt64LittleEndian(header[16..]), BinaryPrimitives.ReadInt64LittleEndian(header[24..]));
            var body = bytes.Slice(at + EventSender.HeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(header[32..]));
            at += EventSender.HeaderBytes + body.Length;
            Batch.Discard();
            var tombstone = _spec.Rules.PrimaryKey.Count > 0 && PrimaryKey.IsTombstone(body.Span) ? _key ??= new(_spec, Batch) : null;
            _ = tombstone is null ? _decoder.Decode(body.Span, Batch) : tombstone.AppendTombstone();
            at = bytes.Length - _properties.Read(bytes.Span[at..], Batch).Length;
            tombstone?.MarkTombstone();
            var window = stream.Query.HasHistory ? null : stream.Query.Window;
            var isBehind = window is null ? time + stream.Query.Reach(source) < horizon : window.FirstCompleteAt(time) <= horizon;
            if (isBehind && own == long.MinValue) (behind, earliest) = (behind + 1, Math.Min(earliest, time));
            if (isBehind && (window is null || (window.Kind != StreamWindowKind.Session && window.LastCompleteAt(time) <= horizon)))
            {
                late++;
                continue;
            }
            if (_spec.TimeExpression is not null)
                Batch.Columns[^1].Append(time);
            Batch.Add(sequence, enqueued, isBehind ? Math.Max(own, horizon) : own);
            _events.Add(new StreamEvent(body, sequence, enqueued, null));
        }
        Batch.Discard();
        return new BehindHorizon(behind, earliest, late);
    }
}
