namespace Pipeline.Streams;

/// <summary>What a partition's sinks could not do with its output, although they have taken it.</summary>
/// <param name="stream">The stream.</param>
/// <param name="stored">The alarms of the partition's last commit. They end when the stream is applied again.</param>
/// <param name="time">The clock.</param>
internal sealed class SinkReport(ActiveStream stream, IEnumerable<StreamAlarm> stored, TimeProvider time)
{
    private readonly List<StreamAlarm> _alarms =
        [.. stored.Where(a => a.Kind is StreamAlarm.DuplicateKey or StreamAlarm.RowsRejected && a.Since >= stream.Definition.UpdatedAt)];

    private readonly HashSet<IStreamSink> _repeating = [];

    public IReadOnlyList<StreamAlarm> Alarms => _alarms;

    /// <summary>The rows that a sink has rejected and that are not in quarantine yet.</summary>
    public List<PoisonEvent> Rejected { get; } = [];

    /// <summary>Whether the current output has only some rows of the result.</summary>
    public bool IsPart { get; set; }

    /// <summary>Makes a row a dead letter, because the sink can never accept it.</summary>
    public void Reject(long row, ReadOnlyMemory<byte> body, string reason)
    {
        Rejected.Add(PoisonEvent.Of(PoisonEvent.OfSink, new StreamEvent(body, row, Micros.Of(time.GetUtcNow()), null), reason));
        Raise(StreamAlarm.RowsRejected, "A sink has rejected rows, which are now dead letters. "
            + "Correct the cause that they name, and apply the stream again.");
    }

    /// <summary>Notes whether the rows of an output repeat a sink's key.</summary>
    public void NoteDuplicates(IStreamSink sink, bool hasDuplicates)
    {
        if (hasDuplicates && _repeating.Add(sink))
        {
            Raise(StreamAlarm.DuplicateKey, $"Several rows of the result have the same key ({string.Join(", ", sink.Key!)}), "
                + "so the sink holds only one of them. Give it a key that identifies a row.");
        }
        else if (!hasDuplicates && !IsPart)
        {
            _repeating.Remove(sink);
            _alarms.RemoveAll(alarm => alarm.Kind == StreamAlarm.DuplicateKey && _repeating.Count == 0);
        }
    }

    private void Raise(string kind, string message)
    {
        if (!_alarms.Exists(alarm => alarm.Kind == kind))
            _alarms.Add(new StreamAlarm(kind, message, time.GetUtcNow()));
    }
}
