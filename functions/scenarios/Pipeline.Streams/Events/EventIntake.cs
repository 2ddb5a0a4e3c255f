namespace Pipeline.Streams;

/// <summary>
/// Takes the events of one partition in their order and decides about each by itself: known already, poison, late, or for the query.
/// So what becomes of an event does not depend on how deliveries are cut.
/// </summary>
internal sealed partial class EventIntake
{
    // Event Hubs takes no larger ones; other hubs might.
    /// <summary>The size of the largest event that is read.</summary>
    public const int MaxEventBytes = 1024 * 1024;

    private readonly EventDecoder _decoder;
    private readonly EventProperties _properties;
    private readonly StreamWindow? _window;
    private readonly long? _reach;
    private readonly bool _judgesSessions;
    private readonly StreamFormat _format;
    private readonly EventTimes? _times;
    private readonly string? _timeExpression;
    private readonly bool _hasTime;
    private readonly bool _hasViewWatermark;
    private readonly long _delay;
    private readonly long _allowed;
    private readonly long _ahead;
    private readonly long _startTime;
    private readonly int _partition;
    private readonly bool _keepsLate;
    private readonly KeySampler? _sampler;
    private readonly PrimaryKey? _key;
    private readonly List<StreamEvent> _accepted = [];

    // Of the events since the last commit: how many are not in the counters yet, the first one's number, and their latest time.
    private long _placed;
    private long _firstPlaced;
    private long? _latest;

    // Beyond the watermark less the allowed lateness only where a full state was closed before its time.
    private long _horizon;

    /// <summary>Begins where a state ends.</summary>
    /// <param name="spec">The stream.</param>
    /// <param name="timeColumn">The column that makes the watermark; null for the time at which the hub took an event.</param>
    /// <param name="start">Where the generation begins.</param>
    /// <param name="window">The query's window; null where no event is ever late.</param>
    /// <param name="isShuffled">Whether sessions come together only behind the shuffle.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="state">The state.</param>
    /// <param name="times">The times of the events where an expression gives them; null where a column does.</param>
    /// <param name="reach">How long, in microseconds, other events may come after one that belong to it; null where no event looks at others.</param>
    public EventIntake(StreamSpec spec, string? timeColumn, StreamStart start, StreamWindow? window, bool isShuffled, int partition, PartitionState state, EventTimes? times = null, long? reach = null)
    {
        _decoder = EventDecoder.Create(spec, timeColumn);
        _decoder.Units = new EpochUnits(EventDecoder.ColumnsOf(spec), state.Units);
        _properties = EventProperties.Of(spec);
        // Where events are joined first, it is not their own windows that tell.
        _window = reach is null ? window : null;
        _reach = reach;
        _format = spec.Format;
        _times = times;
        _timeExpression = spec.TimeExpression;
        _hasTime = timeColumn is not null;
        _delay = Micros.Of(spec.Watermark.Delay);
        _allowed = Micros.Of(spec.Late.Allowed);
        _hasViewWatermark = spec.Rules.HasViewWatermark;
        _ahead = _hasViewWatermark ? long.MaxValue : Micros.Of(spec.Watermark.MaxAhead);
        BeginsAfter = start.After?.TryGetValue(partition, out var after) == true ? after : null;
        _startTime = BeginsAfter is null && start.Time is { } time ? Micros.Of(time) : long.MinValue;
        _partition = partition;
        _keepsLate = spec.Late.Dataset is not null;
        _late = spec.Late;
        (Disorder, Reread, Missed) = (state.Disorder, state.Reread, state.Late);
        _rereadDelay = spec.Late.Corrects ? Math.Max(_delay, state.Disorder) : _delay;
        _countedBefore = state.Counters;
        // What the shuffle finds late is in partial rows by then, and cannot go to a side output.
        _judgesSessions = isShuffled && _keepsLate;
        var schema = EventDecoder.SchemaOf(spec);
        Batch = new EventBatch(schema);
        EmptyColumns = new EmptyColumns(spec, Batch, state);
        Late = new EventBatch(schema);
        _key = spec.Rules.PrimaryKey.Count > 0 ? new PrimaryKey(spec, Batch) : null;
        if (spec.PartitionKey.Count > 0 && (spec.Deduplicate is not null || (!isShuffled && (window is not null || reach is not null))))
            _sampler = new KeySampler([.. spec.PartitionKey.Select(ColumnOf)], state.KeySample);
        LastSequence = state.Commit == 0 ? BeginsAfter ?? state.LastSequence : state.LastSequence;
        LastEnqueued = state.LastEnqueued;
        MaxEventTime = state.MaxEventTime;
        TimeUnit = state.TimeUnit;
        Watermark = state.Watermark;
        _horizon = state.Position.Horizon;
        Counters = state.Counters;
        if (LastSequence >= Reread?.Last) Reread = null;
    }

    /// <summary>Whether an event without a time is unreadable. Otherwise it counts, and leaves the watermark as it is.</summary>
    public bool NeedsTime { get; init; } = true;

    /// <summary>Whether a TRUNCATE throws <see cref="TableTruncatedException"/>. Otherwise it is a dead letter.</summary>
    public bool StopsAtTruncate { get; init; }

    /// <summary>The TRUNCATE that was applied, up to which records are skipped; null for none.</summary>
    public TruncatePosition? Truncated { get; init; }

    /// <summary>The events for the query.</summary>
    public EventBatch Batch { get; }

    /// <summary>The events of the batch as they were sent.</summary>
    public IReadOnlyList<StreamEvent> Accepted => _accepted;

    /// <summary>Late events for the side output.</summary>
    public EventBatch Late { get; }

    /// <summary>The events for quarantine.</summary>
    public List<PoisonEvent> Poison { get; } = [];

    /// <summary>The sequence number behind which the generation begins; null where it begins at a time.</summary>
    public long? BeginsAfter { get; }

    /// <summary>The last event that was decided about; -1 for none.</summary>
    public long LastSequence { get; private set; }

    /// <summary>When the hub took it.</summary>
    public long? LastEnqueued { get; private set; }

    /// <summary>The latest time of an event.</summary>
    public long? MaxEventTime { get; private set; }

    /// <summary>In what numbers count the events' times; null where they are texts.</summary>
    public EpochUnit? TimeUnit { get; private set; }

    /// <inheritdoc cref="PartitionState.Units"/>
    public IReadOnlyDictionary<string, EpochUnit>? Units => _decoder.Units!.Known;

    /// <summary>The watermark after the last event.</summary>
    public long? Watermark { get; private set; }

    /// <summary>All that was counted, that of the state included.</summary>
    public StreamCounters Counters
    {
        get => Reread is { IsCorrection: true } ? _countedBefore : _placed == 0 ? field : field with { Events = field.Events + _placed };
        private set => (field, _placed) = (value, 0);
    }

    /// <summary>How many events were decided about since the last commit.</summary>
    public long Uncommitted { get; private set; }

    /// <summary>The events since the last commit, and the latest of their times; null where there was none with a time.</summary>
    public LogMark? Mark => _latest is { } latest ? new LogMark(_firstPlaced, latest) : null;

    /// <summary>A sample of the partition keys that the query has seen; null where no result depends on them.</summary>
    public KeySample? KeySample => _sampler?.Sample;

    /// <summary>The columns that no event has had.</summary>
    public EmptyColumns EmptyColumns { get; }

    /// <summary>Whether there is anything to commit.</summary>
    public bool IsDirty { get; private set; }

    /// <summary>Takes the next event. One that was taken before, or comes before the start, changes nothing.</summary>
    public void Take(in StreamEvent taken)
    {
        if (taken.SequenceNumber <= LastSequence)
            return;
        if (_key is not null && taken.Enqueued < LastEnqueued)
        {
            // Versions of a row are ordered by this time first. A Kafka producer's timestamps may go back; the log's order must win.
            Take(taken with { Enqueued = LastEnqueued.Value });
            return;
        }

        IsDirty = true;
        Uncommitted++;
        LastSequence = taken.SequenceNumber;
        LastEnqueued = taken.Enqueued;
        if (taken.Enqueued >= _startTime)
            Decide(taken);
        if (Reread is not null)
            EndRereadIfDone();
    }

    /// <summary>Takes a dead letter once more. The position stays.</summary>
    /// <param name="letter">The event.</param>
    /// <param name="isCounted">Whether the counters have it as a dead letter.</param>
    public void Retake(in StreamEvent letter, bool isCounted)
    {
        IsDirty = true;
        Uncommitted++;
        if (isCounted) Counters = Counters with { Events = Counters.Events - 1, DeadLettered = Counters.DeadLettered - 1 };
        Decide(letter);
    }

    private void Decide(in StreamEvent taken)
    {
        string? reason = null;
        if (_format.Rows is null || taken.Body.Length > MaxEventBytes
            || (_key is { IsInProperties: true } && PrimaryKey.IsTombstone(taken.Body.Span)))
        {
            reason = Read(taken, out var time);
            if (reason is null)
            {
                Place(taken, time);
                return;
            }
            Batch.Discard();
        }
        var index = 0;
        foreach (var (part, records) in taken.Body.Length > MaxEventBytes ? [] : EventBodies.Changes(taken.Body, _format))
        {
            if (taken.SequenceNumber == Truncated?.Sequence && index <= Truncated.Record)
                Counters = Counters with { Events = Counters.Events + 1 };
            else if (StopsAtTruncate && records is [(_, RowChanges.Truncate)])
                throw new TableTruncatedException(_partition, new TruncatePosition(taken.SequenceNumber, index), taken.Enqueued);
            else
                Take(taken with { Body = part }, records, index);
            index += records.Count;
        }
        if (index == 0 && reason is not null)
            Refuse(taken, reason);
        else if (index == 0)
            Counters = Counters with { Events = Counters.Events + 1 };
    }

    /// <summary>Moves on to a version of a view, whose rows all have that as their sequence number.</summary>
    public void BeginVersion(long version, long now)
    {
        (LastSequence, LastEnqueued, IsDirty) = (version, Math.Max(now, LastEnqueued ?? now), true);
        if (!_hasViewWatermark) AdvanceTo(now - _delay);
    }

    /// <summary>Takes a row of that version. Each gets a later time, by which stored rows are told apart.</summary>
    /// <returns>Its event time if it is too late for any result; otherwise null.</returns>
    public long? TakeRow(ReadOnlyMemory<byte> json)
    {
        var enqueued = (++LastEnqueued)!.Value;
        // OVER orders the rows of one event time by their sequence numbers.
        var row = new StreamEvent(json, _reach is null ? LastSequence : enqueued, enqueued, null);
        if (Read(row, out var time) is { } reason)
        {
            Refuse(row, reason);
            return null;
        }

        var isLate = _window is null ? IsLate(time - 1, Horizon) : _window.FirstCompleteAt(time) <= Horizon;
        Place(row, time);
        return isLate ? time : null;
    }

    // An update is a retraction and an insert. Its second half is checked before its first counts.
    private void Take(in StreamEvent change, IReadOnlyList<(ReadOnlyMemory<byte> Body, string? Fault)> records, int index)
    {
        var fault = records is [_, var second] ? second.Fault ?? Read(change with { Body = second.Body }, out _, index + 1) : null;
        Batch.Discard();
        for (var i = 0; i < records.Count; i++)
        {
            var (record, time) = (change with { Body = records[i].Body }, change.Enqueued);
            if ((fault ?? records[i].Fault ?? Read(record, out time, index + i)) is { } reason)
            {
                Refuse(records.Count > 1 ? change : record, reason);
                return;
            }
            Place(record, time);
        }
    }

    private EventColumn ColumnOf(string name) => Batch.Columns.First(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private void Refuse(in StreamEvent record, string reason)
    {
        Batch.Discard();
        Poison.Add(PoisonEvent.Of(_partition, record, reason));
        Counters = Counters with { Events = Counters.Events + 1, DeadLettered = Counters.DeadLettered + 1 };
    }

    private void Place(in StreamEvent taken, long time)
    {
        // Late means: behind the watermark as it was before this event.
        var horizon = Horizon;
        if (IsLate(time, horizon))
        {
            TakeLate(taken, time);
            if (!_keepsLate && !_late.Drops) Miss(taken, time);
        }
        else
        {
            var hasClosedWindows = _window?.FirstCompleteAt(time) <= horizon;
            Accept(taken, hasClosedWindows ? horizon : long.MinValue);
            if ((hasClosedWindows || IsBeforeReplay(time)) && _late.Corrects) Miss(taken, time);
        }
        _placed++;
        if (_latest is null || taken.SequenceNumber < _firstPlaced)
            _firstPlaced = taken.SequenceNumber;
        if (_latest is null || time > _latest)
            _latest = time;
        if (MaxEventTime is null || time > MaxEventTime)
        {
            MaxEventTime = time;
            if (!_hasViewWatermark) AdvanceTo(time - (Reread is null ? _delay : _rereadDelay));
        }
        else if (MaxEventTime.Value - time > Disorder)
        {
            Disorder = MaxEventTime.Value - time;
        }
    }

    /// <summary>Lets time go on without events. That alone is no reason to commit.</summary>
    public void AdvanceTo(long watermark)
    {
        if (Watermark is null || watermark > Watermark)
            Watermark = watermark;
    }

    /// <summary>Closes time up to a watermark for good: what comes behind it is late, whatever is allowed.</summary>
    public void CloseTo(long watermark)
    {
        AdvanceTo(watermark);
        _horizon = Math.Max(_horizon, watermark);
    }

    /// <summary>Counts what a full state refused.</summary>
    public void CountDropped(long dropped) => Counters = Counters with { Dropped = Counters.Dropped + dropped };

    /// <summary>Counts events that the hub had removed before they were read, and goes on behind them.</summary>
    public void Skip(long lastLost, long lost)
    {
        LastSequence = lastLost;
        EndRereadIfDone();
        _countedBefore = _countedBefore with { Lost = _countedBefore.Lost + lost };
        Counters = Counters with { Lost = Counters.Lost + lost };
        IsDirty = true;
    }

    /// <summary>Notes what the query made of the batch: duplicates, late events, and events over which it failed, which go to quarantine.</summary>
    public void Applied(ApplyOutcome outcome)
    {
        _sampler?.Add(Batch);
        foreach (var late in outcome.Late.Order())
            TakeLate(_accepted[late], _times is null ? 0 : Batch.Columns[^1].Values<long>()[late]);
        foreach (var refused in outcome.Refused)
            Poison.Add(PoisonEvent.Of(_partition, _accepted[refused.Index], refused));
        Counters = Counters with { Duplicates = Counters.Duplicates + outcome.Duplicates, DeadLettered = Counters.DeadLettered + outcome.Refused.Count };
    }

    /// <summary>Forgets the events of the batch, once the query has them.</summary>
    public void ClearBatch()
    {
        EmptyColumns.Update(Batch);
        Batch.Clear();
        _accepted.Clear();
    }

    /// <summary>Forgets all events, once their outcome is about to be committed. The position stays.</summary>
    public void Clear()
    {
        ClearBatch();
        Late.Clear();
        Poison.Clear();
        LateLetters.Clear();
        Uncommitted = 0;
        _latest = null;
        IsDirty = false;
    }

    private string? Read(in StreamEvent taken, out long time, int record = 0)
    {
        time = taken.Enqueued;
        if (taken.Body.Length > MaxEventBytes)
            return $"the event is {ByteSize.Format(taken.Body.Length)}; the limit is {ByteSize.Format(MaxEventBytes)}";
        var isTombstone = _key is not null && PrimaryKey.IsTombstone(taken.Body.Span);
        var reason = isTombstone ? _key!.AppendTombstone() : _decoder.Decode(taken.Body.Span, Batch);
        if ((reason ?? _properties.Append(taken, Batch) ?? _key?.Complete(isTombstone)) is { } fault)
            return fault;
        var own = _times is null ? _decoder.EventTime ?? _properties.EventTime : _times.Of(taken.SequenceNumber, record);
        if (_times is not null)
            AppendTime(Batch, own);
        if (!_hasTime)
            return null;
        // A delete need not have a time, and does not move the watermark then.
        if (_key is { IsDelete: true } && (own ?? 0) == 0)
            own = MaxEventTime ?? taken.Enqueued;
        if (!NeedsTime)
            own ??= MaxEventTime ?? 0;
        if (own is not { } eventTime)
            return _timeExpression is null ? "the event has no event time" : $"eventTime returns no time for the event: {_timeExpression}";
        time = eventTime;
        TimeUnit = _decoder.Unit;
        return time - taken.Enqueued > _ahead
            ? $"the event time, {Micros.ToTime(time):u}, is more than {Duration.Format(TimeSpan.FromMicroseconds(_ahead))} ahead of "
                + $"{Micros.ToTime(taken.Enqueued):u}, when the hub received it"
            : null;
    }

    private void Accept(in StreamEvent taken, long horizon)
    {
        Batch.Add(taken.SequenceNumber, taken.Enqueued, horizon);
        _accepted.Add(taken);
    }

    private static void AppendTime(EventBatch batch, long? time)
    {
        if (time is { } micros)
            batch.Columns[^1].Append(micros);
        else
            batch.Columns[^1].AppendNull();
    }
}
