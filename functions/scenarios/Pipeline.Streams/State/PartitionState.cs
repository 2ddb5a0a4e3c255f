using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>All that is known of a place: position, state and output of one moment, committed in one write.</summary>
internal sealed record PartitionState
{
    /// <summary>The number of the commit that wrote this; 0 before the first.</summary>
    public long Commit { get; init; }

    /// <summary>The last event that is in the state; -1 for none. Of the shuffle: the last message.</summary>
    public long LastSequence { get; init; } = -1;

    /// <summary>When the hub took that event, in microseconds since 1970.</summary>
    public long? LastEnqueued { get; init; }

    /// <summary>Of a Kafka topic: a record that was read; otherwise null.</summary>
    public RecordFingerprint? LastRecord { get; init; }

    /// <summary>The latest time of an event, in microseconds since 1970.</summary>
    public long? MaxEventTime { get; init; }

    /// <summary>In what numbers count the events' times, as their magnitude tells; null where they are texts.</summary>
    public EpochUnit? TimeUnit { get; init; }

    /// <summary>The unit of each column that has had Unix times; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, EpochUnit>? Units { get; init; }

    /// <summary>Where in the log events of a time are; empty in states of earlier versions.</summary>
    public IReadOnlyList<LogMark> Marks { get; init; } = [];

    /// <summary>Of a partition that sends to the shuffle, some of its earlier commits; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CommitMark>? CommitMarks { get; init; }

    /// <summary>The late events that the result lacks; null for none.</summary>
    public LateEvents? Late { get; init; }

    /// <summary>How far an event has been behind an earlier one of the partition at most, in microseconds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Disorder { get; init; }

    /// <summary>What earlier generations have read; null once the partition is beyond that.</summary>
    public Reread? Reread { get; init; }

    /// <summary>The event up to which dead letters were discarded, so that a replay does not store them again; null for none.</summary>
    public long? DiscardedTo { get; init; }

    /// <summary>How many of the events that the hub has lost were discarded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long DiscardedLost { get; init; }

    /// <summary>The last file of dead letters that was resent to the partition; null for none.</summary>
    public string? Resent { get; init; }

    /// <summary>The columns that none of its events has had; null before the first event.</summary>
    public IReadOnlyList<string>? EmptyColumns { get; init; }

    /// <summary>The unusual values in its latest scored rows; null if none were compared with a profile.</summary>
    public RecentDrift? Drift { get; init; }

    /// <summary>A sample of the partition keys that have arrived; null where no result depends on them.</summary>
    public KeySample? KeySample { get; init; }

    /// <summary>Of a replay: windows that start before this event time, in microseconds since 1970, are not made again; null where all are.</summary>
    public long? ReplayedSince { get; init; }

    /// <summary>The watermark: windows that end here or earlier are closed. In microseconds since 1970.</summary>
    public long? Watermark { get; init; }

    /// <summary>How far the engine has come in closing windows.</summary>
    public StreamPosition Position { get; init; } = StreamPosition.Start;

    /// <summary>By processing time: when events came last.</summary>
    public DateTimeOffset LastArrival { get; init; }

    /// <summary>Whether it has been without events for so long that it holds nobody back.</summary>
    public bool Idle { get; init; }

    /// <summary>Of the shuffle: when events began to come after a silence, while senders that are idle are still expected to follow; null after that.</summary>
    public DateTimeOffset? WokeAt { get; init; }

    /// <summary>Events of the last seconds in which there were any.</summary>
    public EventRate Rate { get; init; } = new();

    /// <summary>When this was committed.</summary>
    public DateTimeOffset CommittedAt { get; init; }

    /// <summary>Counted since the generation began.</summary>
    public StreamCounters Counters { get; init; } = new();

    /// <summary>Of the shuffle: the senders, by partition.</summary>
    public IReadOnlyDictionary<int, SourceState> Sources { get; init; } = new Dictionary<int, SourceState>();

    /// <summary>What the planner made of the query when this was committed; null in states of earlier versions.</summary>
    public StoredLayout? Layout { get; init; }

    /// <summary>The whole state of a moment; null where the deltas are all.</summary>
    public StateBlob? Snapshot { get; init; }

    /// <summary>What was added since the snapshot, oldest first.</summary>
    public IReadOnlyList<StateBlob> Deltas { get; init; } = [];

    /// <summary>What is to be sent, oldest first.</summary>
    public IReadOnlyList<OutboxEntry> Outbox { get; init; } = [];

    /// <summary>The latest results, oldest first.</summary>
    public IReadOnlyList<KeptResult> Results { get; init; } = [];

    /// <summary>Whether an earlier generation has handed rows over to it, so that it must emit its result even without events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSeeded { get; init; }

    /// <summary>The rows of an earlier generation that its first output replaces; null for none, and after that.</summary>
    public StateBlob? Inherited { get; init; }

    /// <summary>Open keys and windows.</summary>
    public long Keys { get; init; }

    /// <summary>The bytes that they take in memory.</summary>
    public long Bytes { get; init; }

    /// <summary>When it was over its limit last; null for never.</summary>
    public DateTimeOffset? FullAt { get; init; }

    /// <summary>What somebody should look at; empty where all is well.</summary>
    public IReadOnlyList<StreamAlarm> Alarms { get; init; } = [];

    /// <summary>The last alarm of each kind that has ended within a day, for those who poll; null if there is none.</summary>
    public IReadOnlyList<EndedAlarm>? EndedAlarms { get; init; }

    /// <summary>Whether the generation has ended: who changed the stream sends what is left in the outbox, and nobody commits any more.</summary>
    public bool HasEnded { get; init; }

    /// <summary>Of an input partition: the end of its log when the partition last found nothing to read; null if it never has.</summary>
    public long? LogEnd { get; init; }

    /// <summary>What it has read of each view, by the view's place among the sources; null if it reads none.</summary>
    public IReadOnlyDictionary<int, ViewCheckpoint>? Views { get; init; }

    /// <summary>Of a view's writer: the last entries of its changelog; otherwise null, and in states of earlier versions.</summary>
    public ChangelogTail? Changelog { get; init; }

    /// <summary>
    /// Of a view's writer: what its processor has read, for the changelog's next entry. Null if the result lacks some of that.
    /// </summary>
    [JsonIgnore]
    public WriterProgress? Progress { get; init; }

    /// <summary>Whether an input partition, given by its number, has all events of its log since its generation's start.</summary>
    public bool HasReadAll(LogRange log, StreamStart from, int partition) => log.Last <= Math.Max(LastSequence, log.First - 1)
        || (LastSequence < 0 && (log.LastEnqueued < from.Time || log.Last <= from.After?.GetValueOrDefault(partition, -1)));

    /// <summary>The snapshot and the deltas, in the order in which they are restored.</summary>
    public IEnumerable<StateBlob> RowFiles() => Snapshot is null ? Deltas : Deltas.Prepend(Snapshot);

    /// <summary>Every file that this state refers to and owns.</summary>
    public IEnumerable<string> Files() => RowFiles().Concat(Outbox.Where(e => !e.IsHandedOver).Select(e => e.Blob))
        .Concat(Outbox.Select(e => e.Base?.Blob)).Concat(Results.Select(r => r.Blob)).Append(Inherited)
        .Select(blob => blob?.Path).OfType<string>();
}

/// <summary>Bytes that a state refers to: a file of the place, or within the state itself where they are few.</summary>
/// <param name="Path">The file's path in the container of states; null where the bytes are here.</param>
/// <param name="Bytes">How many bytes.</param>
/// <param name="Content">The bytes; null where they are in a file.</param>
internal sealed record StateBlob(string? Path, long Bytes, byte[]? Content)
{
    /// <summary>Where in the file the bytes begin; null where they are all of it.</summary>
    public long? Offset { get; init; }

    /// <summary>How much of the state's own length it takes.</summary>
    [JsonIgnore]
    public int InlineBytes => Content?.Length ?? 0;
}

/// <summary>Something that a commit leaves to be sent. It stays in the state until a later commit records that it was.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Commit">The commit that made it.</param>
/// <param name="Blob">The content; null for a message of the shuffle without rows, which brings the watermark alone.</param>
/// <param name="Rows">How many rows or events.</param>
internal sealed record OutboxEntry(OutboxKind Kind, long Commit, StateBlob? Blob, long Rows)
{
    /// <summary>The windows of the rows; null where the query has none.</summary>
    public IReadOnlyList<OutputWindow>? Windows { get; init; }

    /// <summary>The totals that were emitted before, or the rows that corrected windows have lost; null where there are none.</summary>
    public TotalsBase? Base { get; init; }

    /// <summary>Whether it and its <see cref="Base"/> have only the rows of the sinks' keys that have changed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPart { get; init; }

    /// <summary>The latest event time that the partition had seen at the commit, in microseconds since 1970.</summary>
    public long EventTime { get; init; }

    /// <summary>Of rows without windows: when the hub took the last event that the commit saw, in microseconds since 1970.</summary>
    public long Enqueued { get; init; }

    /// <summary>The partition of the shuffle that a message goes to.</summary>
    public int Target { get; init; }

    /// <summary>The watermark that a message of the shuffle brings; null for none yet.</summary>
    public long? Watermark { get; init; }

    /// <summary>Whether the sender of a message of the shuffle is idle, so that it holds nobody back.</summary>
    public bool Idle { get; init; }

    /// <summary>Whether the sender of a message of the shuffle is within its <see cref="PartitionState.Reread"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRereading { get; init; }

    /// <summary>Whether its dead letters are late, and not unreadable.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLate { get; init; }

    /// <summary>Whether a message of the shuffle names its file instead of holding the rows. The receiver deletes that file.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHandedOver { get; init; }

    /// <summary>Whether its commit has ended a <see cref="CommitCycle"/>, so that it has waited long enough.</summary>
    [JsonIgnore]
    public bool EndsCycle { get; init; }

    /// <summary>Of a view's message of the shuffle: what its sender has read; otherwise null.</summary>
    public SenderProgress? Progress { get; init; }

    /// <summary>Of running totals: the first commit whose output it has superseded; null for none.</summary>
    public long? Since { get; init; }

    /// <summary>Whether readers of the view wait for the table to take it.</summary>
    [JsonIgnore]
    public bool IsAwaited { get; init; }

    /// <summary>The sequence number of the first event in it.</summary>
    public long FirstSequence { get; init; }

    /// <summary>Which sinks have taken it, by their places in the spec; null for none.</summary>
    public IReadOnlyList<int>? Taken { get; init; }

    /// <summary>Whether a sink has taken it.</summary>
    public bool IsTakenBy(int sink) => Taken?.Contains(sink) == true;
}

/// <summary>What a commit leaves to be sent.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<OutboxKind>))]
internal enum OutboxKind
{
    /// <summary>Results of the query, for the sinks.</summary>
    Results,

    /// <summary>Late events, for the side output.</summary>
    Late,

    /// <summary>Dead letters, for quarantine.</summary>
    Poison,

    /// <summary>Partial rows, for a partition of the shuffle.</summary>
    Shuffle,
}

/// <summary>Results that are kept for reading after they were published.</summary>
/// <param name="Commit">The commit that made them.</param>
/// <param name="Blob">Their Parquet file.</param>
/// <param name="Rows">How many rows.</param>
/// <param name="Windows">Whose rows these are, in the order of the rows; null where the query has no windows.</param>
/// <param name="CommittedAt">When they were committed; null in states of earlier versions.</param>
internal sealed record KeptResult(long Commit, StateBlob Blob, long Rows, IReadOnlyList<OutputWindow>? Windows, DateTimeOffset? CommittedAt = null)
{
    private const int MaxResults = 64;
    private const int MaxWindows = 1_000;
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <inheritdoc cref="OutboxEntry.IsPart"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPart { get; init; }

    /// <summary>
    /// Of running totals: the <see cref="StreamDefinition.SpecVersion"/> that made them; null in earlier versions' states.
    /// </summary>
    public int? SpecVersion { get; init; }

    /// <summary>The results that a state keeps: the latest, within limits.</summary>
    public static List<KeptResult> Latest(List<KeptResult> results)
    {
        var (first, windows, bytes) = (results.Count, 0, 0L);
        while (first > 0 && results.Count - first < MaxResults)
        {
            var next = results[first - 1];
            windows += next.Windows?.Count ?? 0;
            bytes += next.Blob.Bytes;
            if (first < results.Count && (windows > MaxWindows || bytes > MaxBytes))
                break;
            first--;
        }
        return results[first..];
    }
}

/// <summary>What a partition of the shuffle knows of a partition that sends to it.</summary>
/// <param name="Commit">The last of its commits that was taken.</param>
/// <param name="Watermark">Its watermark, in microseconds since 1970; null for none yet.</param>
/// <param name="Idle">Whether it is idle, so that it holds nobody back.</param>
/// <param name="Sequence">The place of that commit's message in the shuffle hub; -1 where that is not known.</param>
internal sealed record SourceState(long Commit, long? Watermark, bool Idle, long Sequence = -1)
{
    /// <inheritdoc cref="OutboxEntry.Progress"/>
    public SenderProgress? Progress { get; init; }

    /// <inheritdoc cref="OutboxEntry.IsRereading"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRereading { get; init; }
}

/// <summary>Events per second, measured over spans of a few seconds.</summary>
/// <param name="PerSecond">Of the last whole span.</param>
/// <param name="Since">When the present span began.</param>
/// <param name="Events">How many events had been counted then.</param>
internal sealed record EventRate(double PerSecond = 0, DateTimeOffset Since = default, long Events = 0)
{
    private static readonly TimeSpan Span = TimeSpan.FromSeconds(3);

    /// <summary>The rate at a time, at which so many events have been counted in all.</summary>
    public EventRate At(DateTimeOffset now, long events)
    {
        if (Since == default)
            return new EventRate(0, now, events);
        var elapsed = now - Since;
        return elapsed < Span ? this : new EventRate((events - Events) / elapsed.TotalSeconds, now, events);
    }

    /// <summary>The rate as it is to be shown at a time: none once nothing has been counted for long.</summary>
    public double Shown(DateTimeOffset now) => now - Since > 10 * Span ? 0 : PerSecond;
}
