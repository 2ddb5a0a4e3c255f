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
    private long? _steppedAt;
    private bool _isWithinStep;

    public ViewProcessor(PartitionSession session, WorkerServices services, PartitionWorker worker)
    {
        (_session, _services, _worker) = (session, services, worker);
        var sources = session.Stream.Compiled.ReadsViewsTogether
            ? Enumerable.Range(0, session.Stream.Spec.Sources.Count) : [session.Source];
        _readers = [.. sources.Select(source => new ViewReader(session, services, source))];
        _time = new UpstreamTime(session, services.Time);
        _emitter = new ViewEmitter(session, services, _readers, _time);
    }

    private InputMode Mode => _readers[0].Mode;

    // What the rows that were read are made from; null until the views' checkpoints have shown that.
    private WriterProgress? Read => Mode.Upstream;

    private WriterProgress? Progress => Read is null ? null : Read with { Time = _time.Combined };

    private bool HasWatermark => _session.Spec.Rules.HasViewWatermark;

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
    }

    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await DrainAsync(cancellationToken);
        if (HasWatermark && await _emitter.FinishAsync(cancellationToken)) await CommitAsync(hasRows: false, cancellationToken);
    }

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
            var (heads, routes) = (new List<ViewHead>(), new List<ViewRoute?>());
            foreach (var reader in _readers)
            {
                heads.Add(await reader.ReadHeadAsync(ct));
                routes.Add(await _services.Router.FindAsync(heads[^1], reader.Position, ct));
            }

            var step = routes.Contains(null) ? null : ChooseStep(heads, routes!, isFlush);
            await StepAsync(heads, step, isFlush, ct);
            return heads;
        }
        catch (UntrackedRowsException e)
        {
            throw new SnapshotNeededException(e.Message);
        }
    }

    // A view that is joined with others stops at each barrier that it passes, as the other views above its sources do.
    private List<Move>? ChooseStep(List<ViewHead> heads, List<ViewRoute> routes, bool isFlush)
    {
        var writers = routes.SelectMany(route => route.Writers).ToList();
        if (ConsistentCut.Find(writers) is not { } latest) return null;
        var toLatest = MovesTo(latest);
        if (isFlush || !_session.Pace.NeedsBarriers || Read is null) return toLatest;
        var barrier = Barriers.Last(latest.Max(stop => stop.Progress!.Enqueued), _session.BarrierInterval);
        if (ConsistentCut.Find(writers, barrier) is not { } before || before.SequenceEqual(latest)
            || before.Max(stop => stop.Progress!.Enqueued) <= Read.Enqueued)
            return toLatest;
        _worker.FlushLater();
        return MovesTo(before);

        List<Move> MovesTo(List<ChangelogEntry> stops)
        {
            var (moves, first) = (new List<Move>(), 0);
            foreach (var (reader, head, route) in _readers.Zip(heads, routes))
            {
                var own = stops.GetRange(first, route.Writers.Count);
                first += own.Count;
                moves.Add(new Move(reader, head, route.PositionAt(own), own, own.ConvertAll(stop => reader.TimeOf(head, stop))));
            }

            return moves;
        }
    }

    private async Task StepAsync(List<ViewHead> heads, List<Move>? moves, bool isFlush, CancellationToken ct)
    {
        var hasMoved = moves?.Exists(move => !move.Target.IsAt(move.Reader.Position)) == true;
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
        // What the last generation has emitted goes only to the sinks that replace it.
        await _emitter.EmitUpToAsync(delivered!.Watermark, ct);
        _session.Withhold(stream.Compiled.AppendOnlySinks);
        foreach (var (reader, rows) in undelivered) await reader.ApplyAsync(rows, lateAtSource: long.MaxValue, ct);
    }

    // For each view, the rows whose results the last generation cannot have emitted, with their counts. Null if those are unknown.
    private async Task<List<Dictionary<string, int>>?> FindAddedAsync(List<Move> moves, DeliveredRows delivered, CancellationToken ct)
    {
        var added = moves.ConvertAll(_ => new Dictionary<string, int>(StringComparer.Ordinal));
        // The watermark tells which results were emitted, unless rows are emitted as they arrive.
        if (_session.Stream.Query is not ({ Plan: RowPlan } or { IsWindowed: false, History.Waits: false })) return added;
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
        if (_readers.SelectMany(reader => reader.Intake.Poison).ToList() is [_, ..] poison)
            await _session.AddPoisonAsync(poison, _session.State.Commit + 1, ct);
        await Mode.PrepareCommitAsync(ct);
        _isWithinStep = false;
        await CommitAsync(hasRows, ct, isIdle: false);
    }

    private Task CommitAsync(bool hasRows, CancellationToken ct, bool isIdle = true)
    {
        var now = _services.Time.GetUtcNow();
        var counters = _readers.Select(reader => reader.Intake.Counters).Aggregate((sum, own) => sum + own);
        var position = Mode.Position(now) with
        {
            LastSequence = _readers[0].Position.Version,
            LastEnqueued = _readers.Max(reader => reader.Intake.LastEnqueued),
            MaxEventTime = _readers.Max(reader => reader.Intake.MaxEventTime),
            LastRecord = _readers[0].Checkpoint.Table,
            Views = _readers.ToDictionary(reader => reader.Source, reader => reader.Checkpoint),
            Counters = counters,
            DeadLetters = DeadLetterShare.Next(_session.State, counters, now),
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
