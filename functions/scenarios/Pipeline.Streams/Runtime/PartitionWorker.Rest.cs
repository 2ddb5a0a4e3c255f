namespace Pipeline.Streams;

// Where streams run on demand, a partition that has no work releases its lease, and keeps its state in memory for the next events.
internal sealed partial class PartitionWorker
{
    // A step of the clock can make the next one due at once.
    private const int MaxClockSteps = 4;

    private bool _mayBeStale;

    /// <summary>Whether it has released the partition, and can acquire the partition again.</summary>
    public bool IsResting => _state == WorkerState.Resting;

    /// <summary>How the last round left the partition; null if something has run or failed since.</summary>
    public RestNote? Note { get; private set; }

    /// <summary>Whether a command is running or waiting.</summary>
    public bool IsBusy => _loop.IsBusy;

    /// <summary>Whether it holds messages of the shuffle until those of other senders arrive.</summary>
    public bool IsHolding => IsOwner && _loaded?.Processor is ShuffleProcessor { IsHolding: true };

    /// <summary>Whether its events may wait for the end of a <see cref="CommitCycle"/>.</summary>
    public bool WaitsForCycles => _loaded?.Processor is not InputProcessor { HasCycles: false };

    /// <summary>When it last had events; null if that is not known.</summary>
    public DateTimeOffset? LastArrival => _loaded?.Session.State is { Counters.Events: > 0 } state ? state.LastArrival : null;

    /// <summary>Finishes the partition's work, and rests unless a backlog remains or the partition is to be kept.</summary>
    /// <param name="input">What the round gives the partition.</param>
    /// <param name="definition">See <see cref="RestNote.Definition"/>.</param>
    /// <param name="ct">Cancels the work.</param>
    public Task SettleAsync(RoundInput input, string definition, CancellationToken ct) => _loop.PostAsync(async () =>
    {
        var isKept = false;
        await RunAsync(Command.Continue, async loaded => isKept = await SettleAsync(loaded, input, ct), ct);
        if (IsCatchingUp) return;
        Note = _loaded!.Session.Complete(_loaded.Processor.Describe()) with { Definition = definition };
        if (!isKept) await ReleaseAsync();
    }, ct);

    /// <summary>Rests without a note, so that the next round tries again.</summary>
    public Task RestAsync() => _loop.PostAsync(() => _state == WorkerState.Owner ? ReleaseAsync() : Task.CompletedTask, default);

    // Returns whether the partition keeps its lease.
    private async Task<bool> SettleAsync(Loaded loaded, RoundInput input, CancellationToken ct)
    {
        var (session, commit, steps) = (loaded.Session, loaded.Session.State.Commit, 0);
        session.Totals.IsUnpaced = true;
        try
        {
            do
            {
                await loaded.Processor.SettleAsync(input, Behind is not null, ct);
            }
            while (!IsCatchingUp && ++steps < MaxClockSteps && loaded.Processor.Describe().DueAt <= services.Time.GetUtcNow());

            var expectsCycle = session.ExpectsNextCycle && place.Stage == StreamStage.Shuffle;
            await session.PublishAsync(ct, isLast: true);
            await session.Rows.Compaction.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isKept = input.KeepsActive && session.State.Commit > commit;
            // A commit that is expected soon can record what was sent.
            if (!(session.MayRepeatOutput && (isKept || expectsCycle))) await session.TidyAsync(ct);
            return isKept;
        }
        finally
        {
            session.Totals.IsUnpaced = false;
        }
    }

    private async Task ReleaseAsync()
    {
        (_state, _mayBeStale) = (WorkerState.Resting, true);
        Follower?.Dispose();
        NoteWork(isWorking: false);
        services.Gate.NoteHandover();
        await BestEffortAsync(() => services.Gate.Leases!.ReleaseAsync(place, Note, CancellationToken.None));
    }

    // Another instance may have had the partition while this one rested.
    private async Task DropIfStaleAsync(CancellationToken ct)
    {
        if (_mayBeStale && _loaded is { } loaded && !await loaded.Session.IsCurrentAsync(ct)) Drop();
        _mayBeStale = false;
    }
}
