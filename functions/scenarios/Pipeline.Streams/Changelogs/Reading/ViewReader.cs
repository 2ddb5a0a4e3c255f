using System.Runtime.CompilerServices;
using System.Text;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Follows one of the views that a partition reads, and gives that view's rows to the query.</summary>
internal sealed class ViewReader
{
    private const int PageRows = 65_536;

    private readonly PartitionSession _session;
    private readonly WorkerServices _services;
    private readonly StreamSpec _spec;
    private readonly ChangeProjection _projection;

    public ViewReader(PartitionSession session, WorkerServices services, int source)
    {
        (_session, _services, Source, _spec) = (session, services, source, session.Stream.Spec.Sources[source]);
        var (query, isFirst) = (session.Stream.Query, source == session.Source);
        var usesTime = _spec.Rules.HasViewWatermark && query.Plan is not RowPlan;
        // The first reader continues the partition's counters.
        var state = isFirst ? session.State : session.State with { Counters = new StreamCounters(), LastSequence = -1, Late = null };
        Intake = new EventIntake(
            _spec, usesTime ? _spec.EventTime : null, session.Stream.Definition.From, usesTime ? query.Window : null,
            session.Stream.Compiled.IsShuffled, HubPartition.Number(source, 0), state, reach: query.Reach(source))
        {
            AllowedLateness = session.AllowedLateness,
            MaxLateLetters = LatePolicy.MaxLettersOf(session.Stream.Compiled),
        };
        Mode = InputMode.Of(session, Intake, source);
        _projection = ProjectionOf(_spec);
        // Earlier versions recorded only the version of the table.
        Checkpoint = session.State.Views?.GetValueOrDefault(source)
            ?? new ViewCheckpoint(isFirst ? state.LastRecord : null, ViewPosition.At(Intake.LastSequence), []);
    }

    /// <summary>The view's place among the stream's sources.</summary>
    public int Source { get; }

    public string View => ViewHub.ViewOf(_spec.Hub);

    public EventIntake Intake { get; }

    public InputMode Mode { get; }

    /// <summary>What was read.</summary>
    public ViewCheckpoint Checkpoint { get; private set; }

    public ViewPosition Position => Checkpoint.Position;

    // A hub or a webhook cannot take rows back, and would get all others again from a snapshot.
    private bool SkipsErasures => _session.Stream.Query.Plan is RowPlan && !_session.Stream.Compiled.WritesOnlyDatasets;

    /// <exception cref="UntrackedRowsException">The view is not the one that was read.</exception>
    public async Task<ViewHead> ReadHeadAsync(CancellationToken ct)
    {
        var head = await _services.Heads.FindAsync(View, ct) ?? throw ViewTables.Missing(View);
        var identity = RecordFingerprint.Of(head.Table.Metadata.Id);
        if ((Checkpoint.Table ?? identity) != identity || head.Table.Version < Position.Version)
            throw new UntrackedRowsException("it was created again");
        Checkpoint = Checkpoint with { Table = identity };
        return head;
    }

    /// <summary>The event time of a writer, in the column that the stream reads; null if the writer has none yet.</summary>
    /// <exception cref="EventHubException">The view has no watermark for that column.</exception>
    public TimeProgress? TimeOf(ViewHead head, ChangelogEntry stop)
    {
        if (!_spec.Rules.HasViewWatermark) return null;
        var attribute = head.Stream!.Query.Plan.TimeAttributes.FirstOrDefault(one => SqlNames.Same(one.Column, _spec.EventTime!))
            ?? throw new EventHubException(
                $"The view '{View}' has no watermark for '{_spec.EventTime}'. Drop this reader, and create it again.");
        return stop.Progress!.Time is not { Watermark: { } emitted } time ? stop.Progress.Time
            : time with { Watermark = ViewRules.EarliestAfter(emitted, attribute, head.Stream) };
    }

    /// <summary>Gives the query the changes up to a position.</summary>
    /// <param name="head">The view.</param>
    /// <param name="target">The position.</param>
    /// <param name="times">The event time of each writer there.</param>
    /// <param name="takes">Says whether the query gets a row now, and is where the work can be interrupted.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="UntrackedRowsException">The query cannot apply the changes.</exception>
    public async Task AdvanceAsync(
        ViewHead head, ViewPosition target, IReadOnlyList<TimeProgress?> times, Func<RowChange, bool> takes, CancellationToken ct)
    {
        var lateAtSource = LateAtSource(target, times);
        while (!Position.IsAt(target))
        {
            var isFarBehind = Position.Version != ViewPosition.NoRows && target.Version - Position.Version > ViewTables.MaxCommits;
            var next = isFarBehind ? ViewPosition.At(Position.Version + ViewTables.MaxCommits) : target;
            Intake.BeginVersion(next.Version, Micros.Of(_services.Time.GetUtcNow()));
            await foreach (var rows in ReadAsync(head, Position, next, SkipsErasures, ct))
                await ApplyAsync(rows.Where(takes), lateAtSource, ct);
            Checkpoint = Checkpoint with { Position = next };
        }

        Checkpoint = Checkpoint with { Watermarks = [.. times.Select(time => time?.Watermark)] };
    }

    /// <summary>Moves on to the latest version of the table, if that changes no row.</summary>
    /// <returns>Whether the position has changed.</returns>
    public async Task<bool> RebaseAsync(ViewHead head, CancellationToken ct)
    {
        var rebased = await _services.Router.RebaseAsync(head, Position, SkipsErasures, ct);
        if (rebased.IsAt(Position)) return false;
        Checkpoint = Checkpoint with { Position = rebased };
        return true;
    }

    /// <summary>The changes between two positions, in pages.</summary>
    public async IAsyncEnumerable<List<RowChange>> ReadAsync(
        ViewHead head, ViewPosition from, ViewPosition to, bool skipsErasures,
        [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var split in await _services.Changelog.ChangesAsync(head, from, to, skipsErasures, ct))
        {
            await foreach (var rows in _services.Changelog.ReadAsync(head.Table, split, _projection, (0, PageRows), ct)) yield return rows;
        }
    }

    /// <summary>Gives the query some rows.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="lateAtSource">Rows before this time were late in their source too, and are treated as over that source.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task ApplyAsync(IEnumerable<RowChange> rows, long? lateAtSource, CancellationToken ct)
    {
        Intake.ClearBatch();
        foreach (var row in rows)
        {
            if (Intake.TakeRow(Encoding.UTF8.GetBytes(BodyOf(row))) is { } late && !(late < lateAtSource))
                throw new UntrackedRowsException("it has added rows behind its watermark");
        }

        await Mode.ApplyAsync(ct);
        _session.EnsureRoom();
    }

    private static ChangeProjection ProjectionOf(StreamSpec spec)
    {
        var columns = spec.Columns.Where(column => column.Name != Retractions.Gone).ToList();
        var fields = columns.Select(one => $"{SqlText.Literal(one.Path[0])}, CAST({SqlText.Name(one.Path[0])} AS {one.Type})");
        return new ChangeProjection(columns.ConvertAll(column => column.Path[0]), $"json_object({string.Join(", ", fields)})");
    }

    // A row behind the watermarks of all writers that have moved was late in its own partition, and not only because that one was idle.
    private long? LateAtSource(ViewPosition target, IReadOnlyList<TimeProgress?> times)
    {
        if (target.Generation != Position.Generation || Checkpoint.Watermarks.Count != target.Writers.Count) return null;
        var moved = Enumerable.Range(0, target.Writers.Count).Where(i => target.Writers[i].Commit > Position.Writers[i].Commit).ToList();
        return moved.TrueForAll(i => times[i]?.PassesLateEvents == true && Checkpoint.Watermarks[i] is not null)
            ? moved.Min(i => Checkpoint.Watermarks[i]) : null;
    }

    private string BodyOf(RowChange row)
    {
        if (!row.IsDelete) return row.Json;
        return _spec.Rules.HasDeletes ? $"{{\"{RowChanges.Mark}\":true,{row.Json[1..]}"
            : throw new UntrackedRowsException("it has replaced rows");
    }
}
