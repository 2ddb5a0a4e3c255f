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

    private readonly EventIntake _intake = new(
        session.Spec, timeColumn: null, session.Stream.Definition.From, window: null, session.Stream.Compiled.IsShuffled,
        session.Place.Partition, session.State);

    private readonly ChangeProjection _projection = ProjectionOf(session.Spec);
    private RecordFingerprint? _table = session.State.LastRecord;
    private bool _isWithinVersion;

    private InputMode Mode => field ??= InputMode.Of(session, _intake);

    // A hub or a webhook cannot take rows back, and would get all others again from a snapshot.
    private bool SkipsErasures => !session.Stream.Query.IsTotal && !session.Stream.Compiled.WritesOnlyDatasets;

    public async Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken)
    {
        if (_isWithinVersion) throw StateStore.Fenced(session.Place);
        var table = await services.Changelog.GetAsync(ViewHub.ViewOf(session.Spec.Hub), cancellationToken);
        try
        {
            var identity = RecordFingerprint.Of(table.Metadata.Id);
            if ((_table ??= identity) != identity || table.Version < _intake.LastSequence)
                throw new UntrackedRowsException("it was created again");
            while (_intake.LastSequence < table.Version) await StepAsync(table, cancellationToken);
        }
        catch (UntrackedRowsException e)
        {
            throw new SnapshotNeededException(e.Message);
        }

        if (await Mode.IdleAsync(services.Time.GetUtcNow() - session.State.LastArrival, cancellationToken))
            await CommitAsync(isIdle: true, cancellationToken);
    }

    public Task DrainAsync(CancellationToken cancellationToken) => TickAsync(isFirst: false, isBehind: false, cancellationToken);

    public Task FinishAsync(CancellationToken cancellationToken) => DrainAsync(cancellationToken);

    private static ChangeProjection ProjectionOf(StreamSpec spec)
    {
        var columns = spec.Columns.Where(column => column.Name != Retractions.Gone).ToList();
        var fields = columns.Select(one => $"{SqlText.Literal(one.Path[0])}, CAST({SqlText.Name(one.Path[0])} AS {one.Type})");
        return new ChangeProjection(columns.ConvertAll(column => column.Path[0]), $"json_object({string.Join(", ", fields)})");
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
        foreach (var split in splits)
        {
            await foreach (var rows in services.Changelog.ReadAsync(table, split, _projection, (0, PageRows), ct))
            {
                worker.ThrowIfInterrupted();
                _intake.ClearBatch();
                foreach (var row in rows) _intake.TakeRow(Encoding.UTF8.GetBytes(BodyOf(row)));
                await Mode.ApplyAsync(ct);
                session.EnsureRoom();
            }
        }

        await Mode.EmitAsync(ct);
        if (_intake.Poison.Count > 0) await session.AddPoisonAsync(_intake.Poison, to, ct);
        await Mode.PrepareCommitAsync(ct);
        _isWithinVersion = false;
        await CommitAsync(isIdle: false, ct);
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
            LastArrival = isIdle ? session.State.LastArrival : services.Time.GetUtcNow(),
            Idle = isIdle,
        };
        _intake.Clear();
        return session.CommitAsync(position, ct);
    }
}
