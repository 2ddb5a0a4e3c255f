using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// A partition's state in memory, from one load to the next: the last commit, the engine's rows and the outbox. A commit writes rows, output and
/// position together, on condition that no other host has committed; then the output is sent. After any failure before a commit, the session
/// must be discarded.
/// </summary>
internal sealed partial class PartitionSession : IStreamFence, IDisposable
{
    private const int MaxInlineBytes = CheckpointWriter.MaxInlineBytes;

    // A deletion costs as much as a write, so files are deleted in groups.
    private const int GarbageAtOnce = 32;

    private static readonly TimeSpan s_flowing = TimeSpan.FromSeconds(1);

    private readonly WorkerServices _services;
    private readonly Outbox _outbox;
    private readonly TotalsOutput _totals;
    private readonly List<OutboxEntry> _output = [];
    private readonly List<string> _garbage;
    private readonly LoadedReferences _references = new();
    private List<string> _abandoned = [];
    private string? _etag;
    private readonly long? _replayedSince;
    private StreamAlarm? _sinkAlarm;
    private bool _endsCycle;

    private PartitionSession(
        ActiveStream stream, StreamPlace place, WorkerServices services, List<string> garbage, PartitionState state, string? etag,
        IPartitionRows rows, TaskFolder folder, long? replayedSince)
    {
        (Stream, Place, State, Rows) = (stream, place, state, rows);
        (_services, _garbage, _etag, Folder) = (services, garbage, etag, folder);
        _replayedSince = replayedSince;
        AllowedLateness = stream.AllowedLateness;
        (Source, Partition) = place.Stage == StreamStage.Input ? HubPartition.Of(place.Partition) : (0, place.Partition);
        Spec = stream.Spec.Sources[Source];
        Totals = new TotalsPace(services.Time);
        IdleClock = new IdleClock(this, services.Time);
        Times = place.Stage == StreamStage.Input && Spec.TimeExpression is not null ? new EventTimes(Spec) : null;
        _outbox = new Outbox(stream, place, services, folder, state, StreamReplay.Of(stream.Definition, replayedSince));
        _totals = new TotalsOutput(this, services.States, services.Time);
        Alignment = new AlignmentAlarm(stream, services.Time);
        Scorer = new PartitionScorer(stream.Compiled.Scorer, folder, state.Drift);
        Changelog = stream.Compiled.View is not null && place.Stage == stream.LastStage ? new ChangelogWriter(this, services) : null;
    }

    /// <summary>The stream, at one version of its definition.</summary>
    public ActiveStream Stream { get; }

    /// <summary>The partition.</summary>
    public StreamPlace Place { get; }

    /// <summary>Which of the stream's hubs the events are of; 0 behind the shuffle.</summary>
    public int Source { get; }

    /// <summary>The partition there.</summary>
    public int Partition { get; }

    /// <summary>What is to be known of the events.</summary>
    public StreamSpec Spec { get; }

    /// <summary>The last commit.</summary>
    public PartitionState State { get; private set; }

    /// <summary>Windows that start before this event time are not computed by the generation.</summary>
    public long Since => (Stream.Query is not { IsWindowed: true, IsTotal: false } ? null
        : Stream is { Compiled.IsShuffled: true, Definition: { IsReplay: true, From.Since: { Count: > 0 } all } } ? all.Values.Max()
        : _replayedSince) ?? long.MinValue;

    /// <summary>The partition's rows.</summary>
    public IPartitionRows Rows { get; }

    /// <summary>The engine that has them.</summary>
    public StreamTask Task => Rows.Task;

    /// <summary>Whether the last commit has ended a <see cref="CommitCycle"/>, so that another one follows in the next.</summary>
    public bool ExpectsNextCycle { get; private set; }

    /// <summary>Whether its output goes only to a shuffle or to tables, which recognise what they get again after a crash.</summary>
    public bool MayRepeatOutput => Stream.Compiled.WritesOnlyDatasets || Place.Stage != Stream.LastStage;

    // In a flow, the next commit records what was sent.
    private bool ExpectsNextCommit => (Pace is { IsUrgent: true, IsFollowed: true } || _services.Gate.IsOnDemand) && MayRepeatOutput
        && !Totals.IsUnpaced && _services.Time.GetUtcNow() - State.CommittedAt < s_flowing;

    /// <summary>Computes the times of events; null where a column holds them.</summary>
    public EventTimes? Times { get; }

    public PartitionScorer Scorer { get; }

    public IdleClock IdleClock { get; }

    /// <summary>Publishes the checkpoints; null unless the partition emits the rows of a live view.</summary>
    public ChangelogWriter? Changelog { get; }

    /// <summary>Whether the partition waits for a view.</summary>
    public AlignmentAlarm Alignment { get; }

    /// <summary>Who waits for the stream's results.</summary>
    public ViewPace Pace { get; private set; } = ViewPace.Unfollowed;

    /// <summary>Of a followed view: the time between its barriers, which is longer if its totals take long to emit.</summary>
    public TimeSpan BarrierInterval => Barriers.AtLeast(Totals.Interval) is var paced && paced > Pace.Interval ? paced : Pace.Interval;

    /// <summary>For temporary files.</summary>
    public TaskFolder Folder { get; }

    /// <summary>Whether there is output that no sink has taken yet.</summary>
    public bool IsSending => _outbox.Unsent.Count > 0;

    /// <summary>Whether the result lacks late events of this partition, for which the stream may replay in the background.</summary>
    public bool OwesCorrection => State.Late is not null && LatePolicy.CorrectsInBackground(Stream.Compiled);

    /// <summary>Whether the next commit has output.</summary>
    public bool HasOutput => _output.Count > 0;

    /// <summary>Why the hub's log does not continue where the state ends; null where it does.</summary>
    public StreamAlarm? HubAlarm { get; set; }

    /// <summary>Loads the last commit.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="place">The partition.</param>
    /// <param name="services">What all workers share.</param>
    /// <param name="garbage">Files that commits no longer refer to; what is left to delete outlives the session.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <exception cref="StreamFencedException">The partition's generation has ended.</exception>
    public static async Task<PartitionSession> OpenAsync(
        ActiveStream stream, StreamPlace place, WorkerServices services, List<string> garbage, CancellationToken cancellationToken)
    {
        var (state, etag) = await services.States.LoadAsync(place, cancellationToken);
        if (state.HasEnded)
            throw StateStore.Fenced(place);
        if (state.Commit == 0)
        {
            // The states of a generation are deleted when the next one begins, and must not be created again.
            if ((await services.Definitions.FindAsync(place.Stream, cancellationToken))?.Definition.Generation != place.Generation)
                throw new StreamFencedException($"Stream '{place.Stream}' was changed, replayed or removed: its generation {place.Generation} has ended.");
            state = state with { LastArrival = stream.Definition.UpdatedAt };
        }
        StoredLayout.EnsureContinues(stream, state);
        var replayedSince = state.ReplayedSince ?? await ReplayStart.SinceAsync(stream, place, services.Log, cancellationToken);
        var folder = TaskFolder.Create();
        IPartitionRows? rows = null;
        try
        {
            rows = PartitionRows.Open(stream, place, state with { ReplayedSince = replayedSince }, folder, services);
            var session = new PartitionSession(stream, place, services, garbage, state, etag, rows, folder, replayedSince);
            await session.RestoreAsync(cancellationToken);
            return session;
        }
        catch
        {
            rows?.Dispose();
            folder.Dispose();
            throw;
        }
    }

    /// <summary>Brings the reference tables up to date. One that cannot be read stays as it was, with an alarm.</summary>
    public async Task RefreshReferencesAsync(CancellationToken cancellationToken)
    {
        if (await _references.RefreshAsync(this, _services, cancellationToken) && Task.Incremental is not null && State.Keys > 0)
            Totals.Owe();
    }

    /// <summary>Brings <see cref="Pace"/> up to date.</summary>
    /// <param name="hasEvents">Whether the partition has work.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    public async ValueTask RefreshPaceAsync(bool hasEvents, CancellationToken cancellationToken)
    {
        var before = Pace;
        Pace = await _services.Followers.PaceOfAsync(Stream, hasEvents, cancellationToken);
        // The parts of a large result cannot be merged, so its table would commit each of them.
        var isHurried = Pace.IsUrgent && State.Results is not [.., { IsPart: true }];
        Totals.Latency = isHurried ? Pace.Interval : null;
        _outbox.MergesTotals = isHurried && Stream.Query.IsTotal;
        if (Pace.IsFollowed && !before.IsFollowed && Changelog is not null) _outbox.AwaitAll();
    }

    /// <summary>Has a maintained result follow what changes without an event: reference tables and the clock.</summary>
    public Task FollowReferencesAsync(CancellationToken cancellationToken) => _totals.FollowAsync(cancellationToken);

    /// <summary>Refuses further events where the state is full and the policy is to wait.</summary>
    /// <exception cref="StreamFullException">The state is full.</exception>
    /// <exception cref="MemoryBudgetException">The instance's memory is.</exception>
    public void EnsureRoom()
    {
        Rows.LimitMemory();
        _services.Memory.EnsureFits(Stream);
        if (Stream.Spec.State.WhenFull == FullStatePolicy.Pause && IsFull)
            throw new StreamFullException(StreamFullException.Describe(Place, Stream.Spec.State, State.Keys, State.Bytes));
    }

    /// <summary>Whether the state is full and the policy is to reject new keys.</summary>
    public bool RejectsNewKeys => Stream.Spec.State.WhenFull == FullStatePolicy.RejectNewKeys && IsFull;

    /// <summary>The watermark that closes the oldest windows, where the state is full and that is the policy; otherwise null.</summary>
    public long? OldestToClose()
    {
        if (Stream.Spec.State.WhenFull != FullStatePolicy.CloseOldest || !IsFull)
            return null;
        // A tenth more than necessary, so that it is not full again at once.
        return Task.CompletionOf(1 - 0.9 * Stream.Spec.State.MaxKeys / State.Keys);
    }

    private bool IsFull => State.Keys > Stream.Spec.State.MaxKeys;

    /// <summary>The path of a new temporary file.</summary>
    public string NewFile(string extension) => Folder.File($"{Guid.NewGuid():N}.{extension}");

    /// <summary>When totals are given out.</summary>
    public TotalsPace Totals { get; }

    /// <summary>Notes that the next output ends a <see cref="CommitCycle"/>.</summary>
    public void EndCycle() => _endsCycle = true;

    /// <summary>Commits the position with the rows and the output, and then sends the output.</summary>
    /// <param name="position">The last commit with its position moved on; everything else is filled in here.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <exception cref="StreamFencedException">Another host has committed.</exception>
    /// <exception cref="SinkFailedException">It is committed, but could not be sent.</exception>
    public Task CommitAsync(PartitionState position, CancellationToken cancellationToken) => SaveAsync(position with { Commit = State.Commit + 1 }, cancellationToken);

    /// <summary>Records what has changed since the last commit, output that was sent and alarms, and deletes unused files.</summary>
    public async Task TidyAsync(CancellationToken cancellationToken)
    {
        Rows.LimitMemory();
        var hasSentAll = State.Outbox.Count > 0 && _outbox.Unsent.Count == 0 && !ExpectsNextCycle && !ExpectsNextCommit;
        var hasOtherAlarms = State.Alarms.Any(a => a.Kind is StreamAlarm.Failing or StreamAlarm.OutOfMemory) || HubAlarm is null == State.Alarms.Any(a => a.Kind == StreamAlarm.OtherHub);
        hasOtherAlarms |= Alignment.Current is null == State.Alarms.Any(a => a.Kind == StreamAlarm.WaitingForView);
        // The commit's number stays, as the shuffle expects a message for each.
        var hasSwept = Changelog is not null && await Changelog.SweepAsync(cancellationToken);
        if (hasSentAll || hasOtherAlarms || hasSwept || Rows.HasCompacted || (_abandoned.Count > 0 && State.Commit > 0))
            await SaveAsync(State, cancellationToken);
        await DeleteGarbageAsync(0, cancellationToken);
    }

    /// <summary>Records which output was sent, before the session is discarded. Unlike <see cref="TidyAsync"/>, it saves no rows:
    /// the engine may hold events beyond the committed position, which the next session reads again.</summary>
    public async Task RecordSentAsync(CancellationToken cancellationToken)
    {
        if (!State.Outbox.SequenceEqual(_outbox.Unsent))
        {
            var next = PartitionAlarms.NoteEnded(State, State with
            {
                Outbox = [.. _outbox.Unsent],
                Alarms = [.. State.Alarms.Where(a => a.Kind != StreamAlarm.SinkFailing || _sinkAlarm is not null)
                    .Concat(_outbox.Report.Alarms).DistinctBy(a => a.Kind)],
            }, _services.Time.GetUtcNow());
            _etag = await _services.States.SaveAsync(Place, next, _etag, cancellationToken);
            _garbage.AddRange(State.Files().Except(next.Files()));
            State = next;
        }
        await DeleteGarbageAsync(0, cancellationToken);
    }

    /// <summary>Sends what is committed and not sent yet.</summary>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <param name="isLast">Whether sinks that gather output are to take what there is.</param>
    /// <exception cref="SinkFailedException">Something could not be sent.</exception>
    public async Task PublishAsync(CancellationToken cancellationToken, bool isLast = false)
    {
        ExpectsNextCycle &= !isLast;
        try
        {
            var isAwaited = _outbox.Unsent.Any(entry => entry.IsAwaited);
            await _outbox.PublishAsync(this, isLast, cancellationToken);
            if (isAwaited) Changelog?.Notify();
            _sinkAlarm = null;
        }
        catch (SinkFailedException e) when (!cancellationToken.IsCancellationRequested)
        {
            // Saved at once: until the sink works again there is no other commit.
            var isNew = _sinkAlarm is null;
            _sinkAlarm ??= new StreamAlarm(StreamAlarm.SinkFailing, e.Message, _services.Time.GetUtcNow());
            if (isNew && State.Alarms.All(a => a.Kind != StreamAlarm.SinkFailing))
            {
                var state = State with { Alarms = [.. State.Alarms, _sinkAlarm] };
                (_etag, State) = (await _services.States.SaveAsync(Place, state, _etag, cancellationToken), state);
            }
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task EnsureOwnedAsync(CancellationToken cancellationToken)
    {
        if (!await IsCurrentAsync(cancellationToken))
            throw StateStore.Fenced(Place);
    }

    /// <summary>Whether the stored state is still the one that this session has loaded or written.</summary>
    public async Task<bool> IsCurrentAsync(CancellationToken cancellationToken) =>
        await _services.States.VersionAsync(Place, cancellationToken) == _etag;

    /// <summary>Adds to a processor's note what any partition may wait for.</summary>
    public RestNote Complete(RestNote note)
    {
        var maintained = _totals.IsEmitter ? Task.Incremental : null;
        // The engine cannot tell when the clock next moves a row into or out of a filter.
        var filterDue = maintained?.ReadsClock == true && State.Keys > 0 ? _services.Time.GetUtcNow() : default(DateTimeOffset?);
        var correctionDue = OwesCorrection && _services.Time.GetUtcNow() - State.Late!.LastAt < 2 * LateCorrections.MaxPause
            ? _services.Time.GetUtcNow() : default(DateTimeOffset?);
        return note with
        {
            DueAt = DueTime.Earliest(note.DueAt, filterDue, correctionDue, State.Changelog?.SweepAt),
            Commit = State.Commit,
            Tables = maintained is null ? note.Tables : _references.VersionsByDataset(Stream),
        };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Rows.Dispose();
        Times?.Dispose();
        Folder.Dispose();
    }

    private async Task RestoreAsync(CancellationToken cancellationToken)
    {
        await Rows.RestoreAsync(State, cancellationToken);
        await RefreshReferencesAsync(cancellationToken);
        // The last session may have ended before it emitted what it had committed.
        if (_totals.IsOutdated || (_totals.IsEmitter && State.Keys > 0))
            Totals.Owe();
        if (State.Commit == 0 && Stream.Definition.IsReplay)
            await _outbox.ResetAsync(this, cancellationToken);
        // Garbage once this session has committed: until then, their writer may still do so.
        _abandoned = await _services.States.SweepAsync(Place, State, cancellationToken);
        if (Place.Stage == StreamStage.Input && Stream.Compiled.IsShuffled)
            _abandoned.AddRange(await _services.States.HandedOverAsync(Place, State.Commit + 1, cancellationToken));
    }

    private async Task SaveAsync(PartitionState position, CancellationToken cancellationToken)
    {
        var now = _services.Time.GetUtcNow();
        if (State.Commit == 0 && position.Commit == 1 && _outbox.Begins)
            _output.AddRange(new[] { OutboxKind.Results, OutboxKind.Late }.Where(kind => !_output.Exists(e => e.Kind == kind)).Select(kind => new OutboxEntry(kind, 1, null, 0)));
        position = await Rows.WriteAsync(State, position, cancellationToken);
        if (position.Commit > State.Commit)
            (ExpectsNextCycle, _endsCycle) = (_endsCycle, _endsCycle && Totals.IsOwing);
        var isAwaited = Changelog?.NeedsTable == true && (Pace.IsUrgent || (Pace.NeedsBarriers && Stream.Compiled.ChangesOnlyInTable));
        var output = _output.ConvertAll(entry => entry with { EndsCycle = ExpectsNextCycle, IsAwaited = isAwaited });
        var fullAt = IsFull || position.Keys > Stream.Spec.State.MaxKeys ? now : State.FullAt;
        var results = _output.FindAll(e => e is { Kind: OutboxKind.Results, Blob: not null }).ConvertAll(e =>
            new KeptResult(position.Commit, e.Blob!, e.Rows, e.Windows, now)
            {
                IsPart = e.IsPart,
                SpecVersion = Stream.Query.IsTotal ? Stream.Definition.SpecVersion : null,
            });
        var next = position with
        {
            CommittedAt = now,
            ReplayedSince = _replayedSince,
            Layout = Stream.Layout,
            Outbox = [.. _outbox.Unsent, .. output],
            Results = KeptResult.Latest([.. State.Results, .. results]),
            Inherited = results.Count > 0 ? null : State.Inherited,
            Rate = position.Rate.At(now, position.Counters.Events),
            FullAt = fullAt,
            Drift = Scorer.Drift,
        };
        var raised = new[] { _sinkAlarm, _references.Alarm, HubAlarm, Alignment.Current, PartitionAlarms.OfMissingValues(Rows, State, now) }
            .OfType<StreamAlarm>().Concat(_outbox.Report.Alarms);
        next = next with { Alarms = [.. PartitionAlarms.Of(Place, Stream.Spec.State, State, next), .. raised] };
        next = PartitionAlarms.NoteEnded(State, next, now);
        next = await WriteAsync(next, results.Count, cancellationToken);
        _garbage.AddRange(State.Files().Except(next.Files()).Concat(_abandoned));
        (State, _abandoned) = (next, []);
        Changelog?.Committed();
        Rows.Committed(State);
        _outbox.Add(output);
        _output.Clear();
        await PublishAsync(cancellationToken);
        await PackResultsAsync(cancellationToken);
        await DeleteGarbageAsync(GarbageAtOnce, cancellationToken);
    }

    private async Task<PartitionState> WriteAsync(PartitionState next, int results, CancellationToken cancellationToken)
    {
        if (Changelog is not null) next = next with { Changelog = await Changelog.AppendAsync(next, results, cancellationToken) };
        try
        {
            _etag = await _services.States.SaveAsync(Place, next, _etag, cancellationToken);
            return next;
        }
        catch (StreamFencedException) when (Changelog is not null)
        {
            await Changelog.DiscardAsync(cancellationToken);
            throw;
        }
    }

    // Results that are kept for reading, once they are many. The next commit refers to the file.
    private async Task PackResultsAsync(CancellationToken cancellationToken)
    {
        var held = State.Results.Select(r => r.Blob).Where(b => b.Content is not null).ToList();
        if (held.Sum(b => b.InlineBytes) <= _services.States.HeldResults)
            return;
        var packed = held.Zip(await _services.States.PackAsync(Place, $"{State.Commit:D12}-results", held, cancellationToken)).ToDictionary(pair => pair.First, pair => pair.Second);
        State = State with { Results = [.. State.Results.Select(r => packed.TryGetValue(r.Blob, out var file) ? r with { Blob = file } : r)] };
    }

    private async Task DeleteGarbageAsync(int atLeast, CancellationToken cancellationToken)
    {
        if (_garbage.Count <= atLeast)
            return;
        await _services.States.RemoveAsync(_garbage, cancellationToken);
        _garbage.Clear();
    }
}
