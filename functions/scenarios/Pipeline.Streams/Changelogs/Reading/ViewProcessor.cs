using System.Text;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Processes the input partition that reads live views: first their snapshots, and then their changelogs. Each step goes to a
/// <see cref="ConsistentCut"/> of all those views and commits there, so every output is the query's result over one prefix of each source
/// partition, and each change counts once.
/// </summary>
internal sealed class ViewProcessor : IPartitionProcessor
{
    // A new generation sends all rows again if more were added since the last generation stopped.
    private const int MaxUndeliveredRows = 1_000_000;

    private readonly PartitionSession _session;
    private readonly WorkerServices _services;
    private readonly PartitionWorker _worker;
    private readonly List<ViewReader> _readers;
    private readonly UpstreamTime _time;
    private readonly ViewEmitter _emitter;
    private readonly CutChooser _cuts;
    private long? _steppedAt;
    private bool _isWithinStep;
    private List<ViewHead> _settledAt = [];

    public ViewProcessor(PartitionSession session, WorkerServices services, PartitionWorker worker)
    {
        (_session, _services, _worker) = (session, services, worker);
        var sources = session.Stream.Compiled.ReadsViewsTogether
            ? Enumerable.Range(0, session.Stream.Spec.Sources.Count) : [session.Source];
        _readers = [.. sources.Select(source => new ViewReader(session, services, source))];
        _time = new UpstreamTime(session, services.Time);
        _emitter = new ViewEmitter(session, services, _readers, _time);
        _cuts = new CutChooser(session, services);
    }

    private InputMode Mode => _readers[0].Mode;

    // What the rows that were read are made from; null until the views' checkpoints have shown that.
    private WriterProgress? Read => Mode.Upstream;

    private WriterProgress? Progress => Read is null ? null : Read with { Time = _time.Combined };

    private bool HasWatermark => _session.Spec.Rules.HasViewWatermark;

    // Whether the watermark tells which results were emitted. Otherwise rows are emitted as they arrive.
    private bool EmitsByWatermark => _session.Stream.Query is not ({ Plan: RowPlan } or { IsWindowed: false, History.Waits: false });

    private bool IsStepDue => _session.Totals.IsDue
        && !(_steppedAt is { } at && _services.Time.GetElapsedTime(at) < _session.Stream.Spec.Latency);

    public async Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        await PassTimeAsync(cancellationToken);
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (IsStepDue) await CatchUpAsync(isFlush: false, cancellationToken);
        else if (_session.Pace.IsUrgent) _worker.FlushLater();
    }

    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        var wait = new AlignmentWait(_session.Stream, _services.Followers);
        var heads = await CatchUpAsync(isFlush: true, cancellationToken);
        while (_readers.Zip(heads).Any(view => IsBehind(view.First, view.Second)))
        {
            await wait.NextAsync(cancellationToken);
            await CatchUpAsync(isFlush: true, cancellationToken);
        }

        await PassTimeAsync(cancellationToken);
        if (HasWatermark && await _emitter.CorrectAsync(cancellationToken)) await CommitAsync(hasRows: false, cancellationToken);
    }

    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await DrainAsync(cancellationToken);
        if (HasWatermark && await _emitter.FinishAsync(cancellationToken)) await CommitAsync(hasRows: false, cancellationToken);
    }

    public async Task SettleAsync(RoundInput input, bool isBehind, CancellationToken cancellationToken)
    {
        List<ViewPosition> before;
        // A reader that is far behind takes several steps.
        do
        {
            before = _readers.ConvertAll(reader => reader.Position);
            _settledAt = await CatchUpAsync(isFlush: false, cancellationToken);
        }
        while (_readers.Zip(before).Any(view => !view.First.Position.IsAt(view.Second))
            && _readers.Zip(_settledAt, (reader, head) => IsBehind(reader, head) || reader.Position.Version < head.Table.Version)
                .Contains(true));
        await PassTimeAsync(cancellationToken);
    }

    public RestNote Describe() => new()
    {
        DueAt = Read is null ? null : ClockDueAt(),
        Views = _readers.Zip(_settledAt).DistinctBy(view => view.First.View)
            .ToDictionary(view => view.First.View, view => view.Second.Version),
    };

    private DateTimeOffset? ClockDueAt() => HasWatermark
        ? DueTime.Earliest(_time.WokeAt + _time.Combined?.IdleTimeout, _emitter.ClockDueAt(Progress))
        : DueTime.NotBefore(Mode.DueAt, _session.State.LastArrival + _session.Spec.Watermark.Idle);

    // Whether a reader lacks changes that the view had at some time.
    private static bool IsBehind(ViewReader reader, ViewHead head) => reader.Position.Version == ViewPosition.NoRows
        || (head.Writers is [var first, ..] && reader.Position.Generation < first.Place.Generation)
        || head.Writers.Any(writer => reader.Position.Of(writer.Place)?.Commit is { } read && read < writer.Commit
            && (read < writer.Tail[0].Commit - 1 || writer.Tail.Any(entry => entry.Commit > read && HasChanges(writer, entry))));

    // The changes that are only in the table count once the table has them.
    private static bool HasChanges(WriterHead writer, ChangelogEntry entry) =>
        !entry.IsEmpty && (entry.Kind == EntryKind.Published || entry.Commit <= writer.InTable);

    private async Task PassTimeAsync(CancellationToken ct)
    {
        if (Read is null) return;
        await _session.FollowReferencesAsync(ct);
        var isDue = (HasWatermark && _time.Tick()) || _session.Totals.IsOwing;
        if (isDue) await EmitAsync(covered: null, ct);
        if (isDue || _session.Changelog?.LacksProgress == true) await CommitStepAsync(hasRows: false, ct);
        var silence = _services.Time.GetUtcNow() - _session.State.LastArrival;
        var hasEmitted = HasWatermark ? await _emitter.FollowClockAsync(Progress, ct) : await Mode.IdleAsync(silence, ct);
        if (hasEmitted) await CommitAsync(hasRows: false, ct);
    }

    // Returns the views as they were before the step.
    private async Task<List<ViewHead>> CatchUpAsync(bool isFlush, CancellationToken ct)
    {
        if (_isWithinStep) throw StateStore.Fenced(_session.Place);
        try
        {
            var heads = new List<ViewHead>();
            foreach (var reader in _readers) heads.Add(await reader.ReadHeadAsync(ct));
            // A view that is far ahead of the others has the positions that they share only in its entries.
            var step = await ChooseStepAsync(heads, isFlush, prefersTable: true, ct)
                ?? (_readers.Count > 1 ? await ChooseStepAsync(heads, isFlush, prefersTable: false, ct) : null);
            await StepAsync(heads, step, isFlush, ct);
            return heads;
        }
        catch (UntrackedRowsException e)
        {
            throw new SnapshotNeededException(e.Message);
        }
    }

    private async Task<List<Move>?> ChooseStepAsync(List<ViewHead> heads, bool isFlush, bool prefersTable, CancellationToken ct)
    {
        var routes = new List<ViewRoute>();
        foreach (var (reader, head) in _readers.Zip(heads))
        {
            if (await _services.Router.FindAsync(head, reader.Position, prefersTable, ct) is not { } route) return null;
            routes.Add(route);
        }

        var writers = routes.SelectMany(route => route.Writers).ToList();
        // A reader that is about to rest does not wait for a barrier.
        var stops = isFlush || _session.Totals.IsUnpaced || !_session.Pace.NeedsBarriers || Read is null ? ConsistentCut.Find(writers)
            : await _cuts.ChooseAsync(writers, IsRead, Read.Enqueued, ct);
        if (stops is null) return null;
        if (_session.Pace.NeedsBarriers && !stops.SequenceEqual(ConsistentCut.Find(writers)!)) _worker.FlushLater();
        var (moves, first) = (new List<Move>(), 0);
        foreach (var (reader, head, route) in _readers.Zip(heads, routes))
        {
            var own = stops.GetRange(first, route.Writers.Count);
            first += own.Count;
            moves.Add(new Move(reader, head, route.PositionAt(own), own, own.ConvertAll(stop => reader.TimeOf(head, stop))));
        }

        return moves;
    }

    private bool IsRead(WriterRoute writer, ChangelogEntry entry) =>
        _readers.Exists(reader => StreamingViews.StreamOf(reader.View) == writer.Place.Stream
            && reader.Position.Of(writer.Place)?.Commit >= entry.Commit);

    private async Task StepAsync(List<ViewHead> heads, List<Move>? moves, bool isFlush, CancellationToken ct)
    {
        var hasMoved = moves?.Exists(move => !move.Target.IsAt(move.Reader.Position)) == true;
        _session.Alignment.Note(isWaiting: !hasMoved && _readers.Zip(heads).Any(view => IsBehind(view.First, view.Second)));
        var covered = isFlush && moves is not null ? CoveredBy(moves) : null;
        var rowsBefore = _readers.Sum(reader => reader.Intake.Counters.Events);
        if (hasMoved)
        {
            await _session.RefreshPaceAsync(hasEvents: true, ct);
            _session.EnsureRoom();
            await _session.RefreshReferencesAsync(ct);
            _isWithinStep = true;
            await ApplyAsync(moves!, ct);
        }

        var hasNewTime = moves is not null && Observe(moves);
        var emits = hasMoved || covered is not null || (hasNewTime && _time.WokeAt != _session.State.WokeAt);
        if (emits) await EmitAsync(covered, ct);
        var isRebased = false;
        foreach (var (reader, head) in _readers.Zip(heads)) isRebased |= await reader.RebaseAsync(head, ct);
        if (Read is null || !(emits || isRebased)) return;
        if (hasMoved) _steppedAt = _services.Time.GetTimestamp();
        await CommitStepAsync(hasRows: _readers.Sum(reader => reader.Intake.Counters.Events) > rowsBefore, ct);
    }

    // Returns whether event time has changed.
    private bool Observe(List<Move> moves)
    {
        var stops = moves.SelectMany(move => move.Stops).Select(stop => stop.Progress!).ToList();
        Mode.Upstream =
            new WriterProgress([.. stops.SelectMany(stop => stop.Positions).Distinct()], stops.Max(stop => stop.Enqueued), null);
        return HasWatermark && _time.Update([.. moves.SelectMany(move => move.Times)]);
    }

    // After a FLUSH, a table has the results of all windows that the view below has emitted. An alert could not be corrected.
    private long? CoveredBy(List<Move> moves) =>
        moves is [{ Head.Stream.Query.IsWindowed: true } only] && _session.Stream.Compiled.AppendOnlySinks.Count == 0
            ? only.Times.Max(time => time?.Watermark) : null;

    private async Task ApplyAsync(List<Move> moves, CancellationToken ct)
    {
        var (stream, undelivered) = (_session.Stream, new List<(ViewReader Reader, List<RowChange> Rows)>());
        var isRestart = _readers[0].Position.Version == ViewPosition.NoRows && stream.Compiled.AppendOnlySinks.Count > 0;
        var delivered = isRestart ? stream.DeliveredRows : null;
        var added = delivered is null ? null : await FindAddedAsync(moves, delivered, ct);
        foreach (var (index, (reader, head, target, _, times)) in moves.Index())
        {
            undelivered.Add((reader, []));
            await reader.AdvanceAsync(head, target, times, row =>
            {
                _worker.ThrowIfInterrupted();
                if (added is null || added[index].GetValueOrDefault(row.Json) <= 0) return true;
                added[index][row.Json]--;
                undelivered[index].Rows.Add(row);
                return false;
            }, ct);
        }

        if (added is null) return;
        if (EmitsByWatermark && stream.Spec.Late.Corrects) await NoteWithheldAsync(moves, delivered!, ct);
        // What the last generation has emitted goes only to the sinks that replace it.
        await _emitter.EmitUpToAsync(delivered!.Watermark, ct);
        _session.Withhold(stream.Compiled.AppendOnlySinks);
        foreach (var (reader, rows) in undelivered) await reader.ApplyAsync(rows, lateAtSource: long.MaxValue, ct);
    }

    // The rows that have changed results which the last generation had emitted are late for the sinks that cannot replace those.
    private static async Task NoteWithheldAsync(List<Move> moves, DeliveredRows delivered, CancellationToken ct)
    {
        try
        {
            foreach (var (reader, head, target, _, _) in moves)
            {
                var since = delivered.Views?.GetValueOrDefault(reader.Source)?.Position ?? ViewPosition.At(delivered.Version);
                if (since.Version > target.Version) continue;
                await foreach (var rows in reader.ReadAsync(head, since, target, skipsErasures: true, ct))
                {
                    foreach (var row in rows) reader.Intake.MissIfEmitted(Encoding.UTF8.GetBytes(row.Json), delivered.Watermark);
                }
            }
        }
        catch (UntrackedRowsException)
        {
            // The changes are no longer known, as after a day's pause.
        }
    }

    // For each view, the rows whose results the last generation cannot have emitted, with their counts. Null if those are unknown.
    private async Task<List<Dictionary<string, int>>?> FindAddedAsync(List<Move> moves, DeliveredRows delivered, CancellationToken ct)
    {
        var added = moves.ConvertAll(_ => new Dictionary<string, int>(StringComparer.Ordinal));
        if (EmitsByWatermark) return added;
        try
        {
            foreach (var (index, (reader, head, target, _, _)) in moves.Index())
            {
                var since = delivered.Views?.GetValueOrDefault(reader.Source)?.Position ?? ViewPosition.At(delivered.Version);
                if (since.Version > target.Version) return null;
                await foreach (var rows in reader.ReadAsync(head, since, target, skipsErasures: true, ct))
                {
                    foreach (var row in rows.Where(row => !row.IsDelete))
                        added[index][row.Json] = added[index].GetValueOrDefault(row.Json) + 1;
                    if (added[index].Count > MaxUndeliveredRows) return null;
                }
            }

            return added;
        }
        catch (UntrackedRowsException)
        {
            return null;
        }
    }

    private Task EmitAsync(long? covered, CancellationToken ct)
    {
        _session.Totals.Hurry();
        return HasWatermark ? _emitter.EmitAsync(covered, ct) : Mode.EmitAsync(ct);
    }

    private async Task CommitStepAsync(bool hasRows, CancellationToken ct)
    {
        await _session.AddDeadLettersAsync([.. _readers.SelectMany(reader => reader.Intake.Poison)], isLate: false, ct);
        await _session.AddDeadLettersAsync([.. _readers.SelectMany(reader => reader.Intake.LateLetters)], isLate: true, ct);
        await Mode.PrepareCommitAsync(ct);
        _isWithinStep = false;
        await CommitAsync(hasRows, ct, isIdle: false);
    }

    private Task CommitAsync(bool hasRows, CancellationToken ct, bool isIdle = true)
    {
        var now = _services.Time.GetUtcNow();
        var counters = _readers.Select(reader => reader.Intake.Counters).Aggregate((sum, own) => sum + own);
        var position = Mode.Position() with
        {
            LastSequence = _readers[0].Position.Version,
            LastEnqueued = _readers.Max(reader => reader.Intake.LastEnqueued),
            MaxEventTime = _readers.Max(reader => reader.Intake.MaxEventTime),
            LastRecord = _readers[0].Checkpoint.Table,
            Views = _readers.ToDictionary(reader => reader.Source, reader => reader.Checkpoint),
            Counters = counters,
            Late = _readers.Select(reader => reader.Intake.Missed).Aggregate(LateEvents.Union),
            LastArrival = hasRows ? now : _session.State.LastArrival,
            Idle = HasWatermark ? _time.Combined?.IsIdle ?? _session.State.Idle : isIdle,
            WokeAt = _time.WokeAt,
            Progress = Progress,
        };
        _readers.ForEach(reader => reader.Intake.Clear());
        return _session.CommitAsync(position, ct);
    }

    // A reader's next position, with the stop and the event time of each writer there.
    private sealed record Move(ViewReader Reader, ViewHead Head, ViewPosition Target, List<ChangelogEntry> Stops,
        List<TimeProgress?> Times);
}
