using System.Buffers.Binary;

namespace Pipeline.Streams;

/// <summary>
/// Sends events through the shuffle as they came, so that those meet that belong together: an event and its repeats, or the events of a join, may come through
/// several partitions.
/// </summary>
/// <param name="stream">The stream.</param>
/// <param name="source">Which of its hubs the events are of.</param>
internal sealed class EventSender(ActiveStream stream, int source)
{
    /// <summary>What stands before the body of each event: sequence number, enqueued time, event time, horizon, and the body's length. Behind it stand the properties that are columns.</summary>
    public const int HeaderBytes = (4 * sizeof(long)) + sizeof(int);

    private readonly EventProperties _properties = EventProperties.Of(stream.Spec.Sources[source]);
    private readonly List<string> _columns = RoutingColumns(stream, source);
    private readonly (MemoryStream Bytes, int Events)[] _parts = [.. Enumerable.Range(0, stream.Definition.ShufflePartitions).Select(_ => (new MemoryStream(), 0))];

    /// <summary>The size of what was added and not taken yet.</summary>
    public long Bytes => _parts.Sum(part => part.Bytes.Length);

    /// <summary>Adds the events of a batch.</summary>
    /// <param name="batch">Their values.</param>
    /// <param name="events">What was sent.</param>
    public void Add(EventBatch batch, IReadOnlyList<StreamEvent> events)
    {
        var columns = _columns.ConvertAll(name => batch.All.First(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
        var times = batch.All.First(c => c.Name.Equals(stream.Query.TimeColumnOf(source), StringComparison.OrdinalIgnoreCase)).Values<long>();
        var horizons = batch.Late.ToDictionary(l => l.Index, l => l.Horizon);
        Span<byte> header = stackalloc byte[HeaderBytes];
        for (var i = 0; i < events.Count; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(header, events[i].SequenceNumber);
            BinaryPrimitives.WriteInt64LittleEndian(header[8..], events[i].Enqueued);
            BinaryPrimitives.WriteInt64LittleEndian(header[16..], times[i]);
            BinaryPrimitives.WriteInt64LittleEndian(header[24..], horizons.GetValueOrDefault(i, long.MinValue));
            BinaryPrimitives.WriteInt32LittleEndian(header[32..], events[i].Body.Length);
            ref var part = ref _parts[Hash(columns, i) % (uint)_parts.Length];
            part.Bytes.Write(header);
            part.Bytes.Write(events[i].Body.Span);
            _properties.Write(batch, i, part.Bytes);
            part.Events++;
        }
    }

    /// <summary>Takes what was added, by the partitions of the shuffle. The parts are valid until more is added.</summary>
    public IReadOnlyList<ShufflePart> Take()
    {
        var taken = new List<ShufflePart>();
        for (var partition = 0; partition < _parts.Length; partition++)
        {
            var (bytes, events) = _parts[partition];
            if (events == 0)
                continue;
            taken.Add(new ShufflePart(partition, bytes.GetBuffer().AsMemory(0, (int)bytes.Length), events));
            bytes.SetLength(0);
            _parts[partition] = (bytes, 0);
        }
        return taken;
    }

    // Repeats are alike: what brings groups together brings them together, too. Without such columns, all meet in one partition.
    private static List<string> RoutingColumns(ActiveStream stream, int source)
    {
        if (stream.Query.HasHistory)
            return [.. stream.Query.HistoryKeys(source)];
        if (!stream.Query.IsWindowed)
            return [.. stream.Spec.Deduplicate!.By];
        var names = EventDecoder.ColumnsOf(stream.Spec).ConvertAll(c => c.Name);
        return stream.Query.Shuffle([]) == ShuffleBy.Keys
            ? [.. stream.Query.ShuffleKeys.Where(key => names.Contains(key, StringComparer.OrdinalIgnoreCase))]
            : [];
    }

    // FNV-1a: the same on every machine.
    private static uint Hash(List<EventColumn> columns, int index)
    {
        var hash = 2_166_136_261;
        foreach (var column in columns)
        {
            foreach (var one in column.BytesOf(index))
                hash = (hash ^ one) * 16_777_619;
            hash *= 16_777_619;
        }
        return columns.Count == 0 ? 0 : hash;
    }
}
