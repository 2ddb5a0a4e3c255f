using System.Globalization;

namespace Pipeline.Streams;

// Events that are out of order.
internal sealed partial class EventIntake
{
    private readonly LateSpec _late;

    // Events that are read again are known to be at most so far out of order, so that none of them is late.
    private readonly long _rereadDelay;
    private StreamCounters _countedBefore;

    /// <summary>How long after its end a window is still corrected, in microseconds.</summary>
    public long AllowedLateness { get => _allowed; init => _allowed = value; }

    /// <summary>Windows that start before this time are not computed by the generation.</summary>
    public long Since { get; init; } = long.MinValue;

    /// <summary>How many late events of a commit become dead letters.</summary>
    public int MaxLateLetters { get; init; } = int.MaxValue;

    /// <summary>The late events for quarantine.</summary>
    public List<PoisonEvent> LateLetters { get; } = [];

    /// <inheritdoc cref="PartitionState.Late"/>
    public LateEvents? Missed { get; private set; }

    /// <inheritdoc cref="PartitionState.Disorder"/>
    public long Disorder { get; private set; }

    /// <inheritdoc cref="PartitionState.Reread"/>
    public Reread? Reread { get; private set; }

    /// <summary>Notes a row that a view has gained or lost as late, if results for its time were emitted up to a watermark.</summary>
    public void MissIfEmitted(ReadOnlyMemory<byte> json, long emitted)
    {
        var row = new StreamEvent(json, LastSequence, LastEnqueued ?? 0, null);
        var isRead = Read(row, out var time) is null;
        Batch.Discard();
        if (isRead && (_window?.FirstCompleteAt(time) ?? time + 1) <= emitted) Miss(row, time);
    }

    private long Horizon =>
        _window is not null && Watermark is { } watermark ? _window.ClosingAt(Math.Max(watermark - _allowed, _horizon)) : long.MinValue;

    // Other events may keep a session open for one that is older than the gap: that is seen once it is among them.
    private bool IsLate(long time, long horizon) => _window is null
        ? Watermark is { } watermark && time + _reach < watermark - _allowed
        : _window.LastCompleteAt(time) <= horizon && (_window.Kind != StreamWindowKind.Session || _judgesSessions);

    private bool IsBeforeReplay(long time) => Since > long.MinValue && _window is not null
        && (_window.Kind == StreamWindowKind.Session ? time : _window.OldestOpen(time)) < Since;

    private void EndRereadIfDone()
    {
        if (Reread is not { } done || LastSequence < done.Last) return;
        Reread = null;
        if (done.IsCorrection) Counters = _countedBefore;
        if (MaxEventTime is { } latest) AdvanceTo(latest - _delay);
    }

    // Notes that some result lacks an event.
    private void Miss(in StreamEvent taken, long time)
    {
        if (taken.SequenceNumber <= Reread?.Counted && IsBeforeReplay(time)) return;
        var (lateness, at) = (Math.Max(0, Watermark - time ?? 0), Micros.ToTime(LastEnqueued ?? taken.Enqueued));
        Missed = LateEvents.Union(Missed, new LateEvents(1, time, lateness, at, at));
        if (LateLetters.Count >= MaxLateLetters) return;
        LateLetters.Add(PoisonEvent.Of(_partition, taken, string.Create(CultureInfo.InvariantCulture,
            $"the event is late: the results for its time, {Micros.ToTime(time):u}, were final")));
    }

    private void TakeLate(in StreamEvent taken, long time)
    {
        Batch.Discard();
        Counters = Counters with { Late = Counters.Late + 1, Dropped = Counters.Dropped + (_late.Drops ? 1 : 0) };
        if (!_keepsLate) return;
        // Late events are few: reading one again costs less than copying columns for all.
        _decoder.Decode(taken.Body.Span, Late);
        _properties.Append(taken, Late);
        if (_times is not null)
            AppendTime(Late, time);
        Late.Add(taken.SequenceNumber, taken.Enqueued);
    }
}
