namespace Pipeline.Streams;

// What a round calls.
internal sealed partial class InputProcessor
{
    // Set while a round reads the log.
    private RoundLogs? _round;

    /// <summary>Whether a steady flow is committed once in a <see cref="CommitCycle"/>.</summary>
    public bool HasCycles => _cycle is not null && !session.Pace.IsUrgent;

    /// <inheritdoc/>
    public async Task SettleAsync(RoundInput input, bool isBehind, CancellationToken cancellationToken)
    {
        await session.FollowReferencesAsync(cancellationToken);
        var outcome = await ReadAsync(input.Logs, cancellationToken);
        if (_intake.IsDirty || session.Totals.IsOwing)
            await StepAsync(mustCommit: true, cancellationToken);
        // Events that wait in the log come before any passing of time.
        if (outcome == CatchUp.Nothing)
            await IdleAsync(services.Time.GetUtcNow() - session.State.LastArrival, cancellationToken);
    }

    /// <inheritdoc/>
    public RestNote Describe()
    {
        var idleAt = session.State.LastArrival + _stream.Spec.Watermark.Idle;
        var owesIdleness = session.Changelog is not null && session.Pace.IsFollowed && !session.State.Idle;
        return new RestNote
        {
            DueAt = owesIdleness ? idleAt : DueTime.NotBefore(Mode.DueAt, idleAt),
            Positions = new Dictionary<int, long> { [session.Place.Partition] = Mode.Read.Position },
        };
    }

    private async Task<CatchUp> ReadAsync(RoundLogs logs, CancellationToken ct)
    {
        var end = await logs.RangeAsync(session.Spec.Hub, session.Partition, ct);
        // The partition may have read beyond the round's end, which must not look like a log that was replaced.
        var range = end.Last >= _intake.LastSequence && await IsIdentifiedAsync(ct) ? end : await RangeAsync(comparesRecord: false, ct);
        var last = Math.Min(range.Last, end.Last);
        try
        {
            _round = logs;
            var outcome = last > _intake.LastSequence ? await CatchUpAsync(range, last, MaxEventsInCall, ct) : CatchUp.Nothing;
            if (outcome == CatchUp.Nothing) Mode.LogEnd = last;
            return outcome;
        }
        finally
        {
            _round = null;
        }
    }
}
