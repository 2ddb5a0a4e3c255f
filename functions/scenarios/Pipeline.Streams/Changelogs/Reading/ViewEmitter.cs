using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Emits the results of a partition that follows the watermarks of views.</summary>
internal sealed class ViewEmitter(PartitionSession session, WorkerServices services, IReadOnlyList<ViewReader> readers, UpstreamTime time)
{
    private StreamQuery Query => session.Stream.Query;

    private EventIntake Intake => readers[0].Intake;

    private long? LatestRow => readers.Max(reader => reader.Intake.MaxEventTime);

    /// <summary>Adds what the watermarks allow to the next commit.</summary>
    /// <param name="covered">A time up to which results are wanted although a writer may still add rows; null for none.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task EmitAsync(long? covered, CancellationToken ct)
    {
        var settled = covered is not null && Query.HasHistory ? covered : time.Settled;
        // OVER emits the rows at its watermark too, and these may still get peers.
        if (settled is { } reached) AdvanceTo(Query.HasHistory ? reached - 1 : reached);
        if (!Query.IsWindowed)
            await session.AddRowsAsync(Intake.Watermark, readers[0].Mode.OfEvents, ct);
        else if (Query.IsTotal)
            await CloseAsync(LatestRow ?? 0, ct);
        else if ((covered ?? time.Combined?.Watermark ?? Intake.Watermark) is { } watermark)
            await CloseAsync(session.WithEmittedBefore(watermark, hasJustCaughtUp: session.State.Views is null), ct);
    }

    /// <inheritdoc cref="InputMode.CorrectAsync"/>
    public async Task<bool> CorrectAsync(CancellationToken ct) => session.CorrectionsDueAt is { } due && await CloseAsync(due, ct);

    /// <summary>Lets event time follow the clock while all sources are idle.</summary>
    /// <param name="read">What the partition has read.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>Whether that needs a commit.</returns>
    public async Task<bool> FollowClockAsync(WriterProgress? read, CancellationToken ct)
    {
        if (read?.Time is not { IsIdle: true, Clock: { } clock } || session.State.Keys == 0 || Query.IsTotal) return false;
        // A writer that was idle may be paused or down, or have events on their way.
        if (!(Query.IsWindowed || session.IdleClock.IsDue) || !await read.CoversAllEventsAsync(services.Log, ct)) return false;
        if (Query.IsWindowed)
        {
            var byClock = clock.EventTime - Micros.Of(clock.Delay) + Micros.Of(services.Time.GetUtcNow() - clock.Arrival);
            return await CloseAsync(session.Task.AheadOf(read.Time.Watermark ?? Micros.Earliest, byClock), ct);
        }

        if (session.IdleClock.Advance(clock, LatestRow) is not { } watermark) return false;
        AdvanceTo(watermark);
        await session.AddRowsAsync(watermark, readers[0].Mode.OfEvents, ct);
        return true;
    }

    /// <summary>When <see cref="FollowClockAsync"/> next has something to do; null for never.</summary>
    public DateTimeOffset? ClockDueAt(WriterProgress? read)
    {
        if (read?.Time is not { IsIdle: true, Clock: { } clock } || session.State.Keys == 0 || Query.IsTotal) return null;
        return Query.IsWindowed
            ? DueTime.Of(session.Task.NextClosing(), clock.EventTime - Micros.Of(clock.Delay), clock.Arrival) : session.IdleClock.DueAt;
    }

    /// <summary>Adds all results to the next commit, as at the end of the input.</summary>
    /// <returns>Whether that needs a commit.</returns>
    public async Task<bool> FinishAsync(CancellationToken ct)
    {
        if (Query.Plan is RowPlan) return false;
        if (!Query.IsWindowed)
        {
            await session.AddLastRowsAsync(readers[0].Mode.OfEvents, ct);
            AdvanceToHorizon(session.Task.Position.Horizon);
            return true;
        }

        if (Query.HasWaitingRows) session.Task.Finish(ct);
        session.Totals.Hurry();
        return (Query.IsTotal ? 0 : session.Task.CompletionOfAll()) is { } last && await CloseAsync(last, ct);
    }

    /// <summary>Adds the results up to where an earlier generation had emitted its results.</summary>
    public async Task EmitUpToAsync(long delivered, CancellationToken ct)
    {
        if (!Query.IsWindowed)
        {
            if (Query.HasHistory) AdvanceToHorizon(delivered);
            await session.AddRowsAsync(Intake.Watermark, readers[0].Mode.OfEvents, ct);
        }
        else if (delivered > Micros.Earliest)
        {
            await session.CloseWindowsAsync(delivered, delivered, settled: Micros.Earliest, ct);
        }
    }

    private void AdvanceToHorizon(long horizon)
    {
        if (horizon > Micros.Earliest) AdvanceTo(horizon + Micros.Of(session.Spec.Late.Allowed));
    }

    private void AdvanceTo(long watermark)
    {
        foreach (var reader in readers) reader.Intake.AdvanceTo(watermark);
    }

    private Task<bool> CloseAsync(long watermark, CancellationToken ct) =>
        session.CloseWindowsAsync(watermark, LatestRow ?? watermark, Intake.Watermark ?? Micros.Earliest, ct);
}
