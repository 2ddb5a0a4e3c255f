namespace Pipeline.Streams;

/// <summary>Decides what a partition emits of running totals or a changing table, and which earlier rows an output replaces.</summary>
internal sealed class TotalsOutput(PartitionSession session, StateStore states, TimeProvider time)
{
    private ActiveStream Stream => session.Stream;

    private KeptResult? Last => session.State.Results is [.., var last] ? last : null;

    private bool SinksHaveInherited =>
        Stream.Definition.Delivered == new DeliveredResult(Stream.Definition.Generation, Stream.Definition.SpecVersion);

    /// <summary>Whether the partition emits totals.</summary>
    public bool IsEmitter => Stream.Query.IsTotal && session.Place.Stage == Stream.LastStage;

    /// <summary>Whether the sinks have rows of another version of the spec, so that all rows must be emitted, changed or not.</summary>
    public bool IsOutdated => IsEmitter && (Last is { } last
        ? last.SpecVersion is { } version ? version != Stream.Definition.SpecVersion : !(last.CommittedAt >= Stream.Definition.UpdatedAt)
        : session.State.IsSeeded || HasRowWithoutEvents);

    /// <summary>Whether the partition has the one row of a total without GROUP BY, which is there before any event counts.</summary>
    private bool HasRowWithoutEvents =>
        IsEmitter && session.Partition == 0 && session.Task.Incremental is null && Stream.Query.State!.EmptyStateSql is not null;

    /// <inheritdoc cref="PartitionSession.FollowReferencesAsync"/>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        if (!IsEmitter || session.Task.Incremental is not { } engine)
            return;
        await session.RefreshReferencesAsync(cancellationToken);
        if (engine.AdvanceClock(Micros.Of(time.GetUtcNow())))
            session.Totals.Owe();
    }

    /// <summary>Tells the engine what the next output must be.</summary>
    public void Prepare()
    {
        session.Task.Incremental?.AdvanceClock(Micros.Of(time.GetUtcNow()));
        if (IsOutdated)
            session.Task.Repeat();
        if (session.Task.Incremental is not { } engine)
            return;
        // The engine knows what was emitted only from its own first output on.
        engine.AllowsPart = Last?.SpecVersion is not null && Stream.Compiled.Sinks.All(sink => sink.TakesChanges);
        engine.RebuildsFewRows = session.Pace.IsUrgent;
    }

    /// <summary>What the output that was just computed replaces; null if there is nothing, or no sink needs to know.</summary>
    public async Task<TotalsBase?> BaseAsync(WindowResults closed, CancellationToken cancellationToken)
    {
        if (!Stream.Query.IsTotal)
        {
            return Stream.Compiled.Sinks.Any(sink => WindowRetractions.AreFor(sink, Stream.Query))
                ? await FormerAsync(closed, cancellationToken) : null;
        }

        if (!Stream.Compiled.Sinks.Any(sink => sink.TakesChanges))
            return null;
        if (Last is not { } last)
            return session.State.Inherited is { } inherited ? new TotalsBase(inherited, RepeatsAll: !SinksHaveInherited) : null;
        if (!last.IsPart && session.Task.Incremental?.IsPart != true)
            return new TotalsBase(last.Blob, IsOutdated);
        return await FormerAsync(closed, cancellationToken);
    }

    private async Task<TotalsBase?> FormerAsync(WindowResults closed, CancellationToken cancellationToken)
    {
        var file = session.NewFile("parquet");
        if (!session.Task.WriteFormer(closed, file, cancellationToken))
            return null;
        file = await session.Scorer.ScoreAsync(file, cancellationToken, areRetracted: true);
        var blob = await states.PutAsync(
            session.Place, $"{session.State.Commit + 1:D12}-former", file, states.HeldResults, cancellationToken);
        PortableFile.Delete(file);
        return new TotalsBase(blob, IsOutdated);
    }
}
