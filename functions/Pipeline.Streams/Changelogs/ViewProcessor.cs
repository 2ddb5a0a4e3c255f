using System.Text;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Processes the input partition that reads a live view: first a snapshot, and then its changelog. A commit ends at a version, so no
/// output shows half of a change, and each change counts once.
/// </summary>
internal sealed class ViewProcessor(PartitionSession session, WorkerServices services, PartitionWorker worker) : IPartitionProcessor
{
    private const int PageRows = 65_536;

    private readonly EventIntake _intake = IntakeOf(session);
    private readonly WatermarkReader _watermarks = new(session, services);
    private readonly ChangeProjection _projection = ProjectionOf(session.Spec);
    private RecordFingerprint? _table = session.State.LastRecord;
    private ViewWatermark? _upstream = session.State.Upstream;
    private bool _isWithinVersion;

    private InputMode Mode => field ??= InputMode.Of(session, _intake);

    private bool HasWatermark => session.Spec.Rules.HasViewWatermark;

    // A hub or a webhook cannot take rows back, and would get all others again from a snapshot.
    private bool SkipsErasures => session.Stream.Query.Plan is RowPlan && !session.Stream.Compiled.WritesOnlyDatasets;

    private TimeSpan Silence => _upstream switch
    {
        _ when !HasWatermark => services.Time.GetUtcNow() - session.State.LastArrival,
        { IsIdle: true } when _upstream.CommittedAt > session.State.LastArrival => services.Time.GetUtcNow() - _upstream.CommittedAt,
        { IsIdle: true } => services.Time.GetUtcNow() - session.State.LastArrival,
        _ => TimeSpan.Zero,
    };

    public Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken) =>
        CatchUpAsync(isFlush: false, cancellationToken);

    public Task DrainAsync(CancellationToken cancellationToken) => CatchUpAsync(isFlush: true, cancellationToken);

    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await DrainAsync(cancellationToken);
        if (!HasWatermark || !await Mode.FinishAsync(cancellationToken)) return;
        if (session.Stream.Query.HasHistory) AdvanceToHorizon(session.Task.Position.Horizon);
        await CommitAsync(isIdle: true, cancellationToken);
    }

    private static EventIntake IntakeOf(PartitionSession session)
    {
        var (spec, query) = (session.Spec, session.Stream.Query);
        var usesTime = spec.Rules.HasViewWatermark && query.Plan is not RowPlan;
        return new EventIntake(
            spec, usesTime ? spec.EventTime : null, session.Stream.Definition.From, usesTime ? query.Window : null,
            session.Stream.Compiled.IsShuffled, session.Place.Partition, session.State, reach: query.Reach(0));
    }

    private static ChangeProjection ProjectionOf(StreamSpec spec)
    {
        var columns = spec.Columns.Where(column => column.Name != Retractions.Gone).ToList();
        var fields = columns.Select(one => $"{SqlText.Literal(one.Path[0])}, CAST({SqlText.Name(one.Path[0])} AS {one.Type})");
        return new ChangeProjection(columns.ConvertAll(column => column.Path[0]), $"json_object({string.Join(", ", fields)})");
    }

    private async Task CatchUpAsync(bool isFlush, CancellationToken ct)
    {
        if (_isWithinVersion) throw StateStore.Fenced(session.Place);
        await _watermarks.PollAsync(isFlush, ct);
        var table = await services.Changelog.GetAsync(ViewHub.ViewOf(session.Spec.Hub), ct);
        try
        {
            var identity = RecordFingerprint.Of(table.Metadata.Id);
            if ((_table ??= identity) != identity || table.Version < _intake.LastSequence)
                throw new UntrackedRowsException("it was created again");
            while (_intake.LastSequence < table.Version) await StepAsync(table, ct);
        }
        catch (UntrackedRowsException e)
        {
            throw new SnapshotNeededException(e.Message);
        }

        if (AdvanceWatermark(table))
        {
            await Mode.EmitAsync(ct);
            await CommitAsync(isIdle: true, ct);
        }

        if (await Mode.IdleAsync(Silence, ct)) await CommitAsync(isIdle: true, ct);
    }

    // Returns whether that is worth a commit.
    private bool AdvanceWatermark(DeltaSnapshot table)
    {
        if (_watermarks.Take(table) is not { } next) return false;
        var before = (_intake.Watermark, _upstream?.IsIdle);
        _upstream = next;
        // OVER emits the rows at its watermark too, and these may still get peers.
        if (next.Time is { } time) _intake.AdvanceTo(session.Stream.Query.HasHistory ? time - 1 : time);
        return before != (_intake.Watermark, next.IsIdle);
    }

    private void AdvanceToHorizon(long horizon)
    {
        if (horizon > ViewWatermarks.Earliest) _intake.AdvanceTo(horizon + Micros.Of(session.Spec.Late.Allowed));
    }

    private async Task StepAsync(DeltaSnapshot table, CancellationToken ct)
    {
        session.EnsureRoom();
        await session.RefreshReferencesAsync(ct);
        var from = _intake.LastSequence;
        var to = from < 0 ? table.Version : Math.Min(table.Version, from + Changelog.MaxCommits);
        var splits = from < 0 ? await services.Changelog.SnapshotAsync(table, to, ct)
            : await services.Changelog.ChangesAsync(table, (from, to), SkipsErasures, ct);

        _isWithinVersion = true;
        _intake.BeginVersion(to, Micros.Of(services.Time.GetUtcNow()));
        await ApplyAsync(table, splits, skipsDeletes: false, ct);
        if (from < 0 && session.Stream is { DeliveredRows: { } delivered, Compiled.AppendOnlySinks.Count: > 0 })
        {
            await EmitAgainAsync(table, delivered, ct);
        }
        else
        {
            if (to == table.Version) AdvanceWatermark(table);
            await Mode.EmitAsync(ct);
        }

        if (_intake.Poison.Count > 0) await session.AddPoisonAsync(_intake.Poison, to, ct);
        await Mode.PrepareCommitAsync(ct);
        _isWithinVersion = false;
        await CommitAsync(isIdle: false, ct);
    }

    private async Task ApplyAsync(DeltaSnapshot table, List<ChangeSplit> splits, bool skipsDeletes, CancellationToken ct)
    {
        foreach (var split in splits)
        {
            await foreach (var rows in services.Changelog.ReadAsync(table, split, _projection, (0, PageRows), ct))
            {
                worker.ThrowIfInterrupted();
                _intake.ClearBatch();
                foreach (var row in rows.Where(row => !(skipsDeletes && row.IsDelete)))
                {
                    if (_intake.TakeRow(Encoding.UTF8.GetBytes(BodyOf(row))) is { } late && _upstream?.WasLateAtSource(late, table) != true)
                        throw new UntrackedRowsException("it has added rows behind its watermark");
                }

                await Mode.ApplyAsync(ct);
                session.EnsureRoom();
            }
        }
    }

    // Emits the results of a new snapshot. What the last generation has emitted goes only to the sinks that replace it.
    private async Task EmitAgainAsync(DeltaSnapshot table, DeliveredRows delivered, CancellationToken ct)
    {
        var (query, appending) = (session.Stream.Query, session.Stream.Compiled.AppendOnlySinks);
        if (query.HasHistory) AdvanceToHorizon(delivered.Watermark);
        if (!query.IsWindowed) await Mode.EmitAsync(ct);
        else if (delivered.Watermark > ViewWatermarks.Earliest)
            await session.CloseWindowsAsync(delivered.Watermark, delivered.Watermark, settled: ViewWatermarks.Earliest, ct);
        if (query.Plan is not RowPlan)
        {
            session.Withhold(appending);
            return;
        }

        // Such rows wait for no watermark, so the new ones are those of the later versions. If these have expired, all are sent again.
        if (await FindChangesAsync(table, delivered.Version, ct) is not { } added) return;
        session.Withhold(appending);
        await ApplyAsync(table, added, skipsDeletes: true, ct);
        await Mode.EmitAsync(ct);
        session.Withhold([.. Enumerable.Range(0, session.Stream.Compiled.Sinks.Count).Except(appending)]);
    }

    private async Task<List<ChangeSplit>?> FindChangesAsync(DeltaSnapshot table, long since, CancellationToken ct)
    {
        try
        {
            return since > table.Version ? null : await services.Changelog.ChangesAsync(table, (since, table.Version), true, ct);
        }
        catch (UntrackedRowsException)
        {
            return null;
        }
    }

    private string BodyOf(RowChange row)
    {
        if (!row.IsDelete) return row.Json;
        return session.Spec.Rules.HasDeletes ? $"{{\"{RowChanges.Mark}\":true,{row.Json[1..]}"
            : throw new UntrackedRowsException("it has replaced rows");
    }

    private Task CommitAsync(bool isIdle, CancellationToken ct)
    {
        var position = Mode.Position(services.Time.GetUtcNow()) with
        {
            LastRecord = _table,
            Upstream = _upstream,
            LastArrival = isIdle ? session.State.LastArrival : services.Time.GetUtcNow(),
            Idle = isIdle,
        };
        _intake.Clear();
        return session.CommitAsync(position, ct);
    }
}
