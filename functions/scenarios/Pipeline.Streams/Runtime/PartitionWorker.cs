using Microsoft.Extensions.Logging;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Runs one partition on this instance. Triggers, the follower and the scheduler only post commands, and only commands change its state.
/// After a failure the session is discarded, and the next command starts from the last commit.
/// </summary>
internal sealed partial class PartitionWorker(
    ActiveStream stream, StreamPlace place, WorkerServices services, IPartitionOwnership ownership) : IAsyncDisposable
{
    /// <summary>How often a partition is ticked whose state is not in memory.</summary>
    public static readonly TimeSpan ColdTickInterval = TimeSpan.FromSeconds(15);

    // The tick retries sooner, but another instance may run it.
    private static readonly TimeSpan DeliveryBackoff = TimeSpan.FromSeconds(5);

    private readonly CommandLoop _loop = new();
    private readonly List<string> _garbage = [];
    private readonly DataFlow _flow = DataFlow.Of(stream.Compiled.Use(stream.Name));
    private volatile WorkerState _state;
    private volatile bool _isInterrupted;
    private Loaded? _loaded;
    private Command _command;
    private Task? _flush;
    private int _isWoken;
    private long _failedAt;
    private long? _tickedAt;

    //   Unowned ──tick──────────────────────────────▶ Owner ◀──▶ CatchingUp (a backlog is read in the background)
    //      └──deliver, finish, suspend──▶ Acquiring ──▶ ┘
    // An owner that is fenced and finds its lease gone is Unowned again. Suspend and release end in Retired, from any state; so does
    // a tick that finds another owner while it is Unowned. A round takes an Owner to Resting, which is left as Unowned is.
    private enum WorkerState
    {
        Unowned,
        Acquiring,
        Owner,
        CatchingUp,
        Resting,
        Retired,
    }

    // Only Deliver and Finish acquire the partition. Finish has a caller who waits for all of it, so it is not interrupted.
    private enum Command
    {
        Deliver,
        Finish,
        Continue,
    }

    /// <summary>The partition.</summary>
    public StreamPlace Place => place;

    /// <summary>The stream, at one version of its definition.</summary>
    public ActiveStream Stream => stream;

    /// <summary>What reads the partition's source while its state is in memory; null where a trigger delivers the events.</summary>
    public PartitionFollower? Follower { get; set; }

    /// <summary>Whether it may work on the partition.</summary>
    public bool IsOwner => _state is WorkerState.Owner or WorkerState.CatchingUp;

    /// <summary>Whether it reads a backlog in the background. Deliveries and ticks may skip it meanwhile.</summary>
    public bool IsCatchingUp => _state == WorkerState.CatchingUp;

    /// <summary>Whether it works no more: who needs the partition takes another worker.</summary>
    public bool IsRetired => _state == WorkerState.Retired;

    /// <summary>Whether the partition's state is in memory.</summary>
    public bool IsLoaded => _loaded is not null;

    /// <summary>Whether the result lacked late events of the partition when its state was last in memory.</summary>
    public bool LacksLateEvents { get; private set; }

    /// <summary>Whether <see cref="TickAsync"/> may have something to do.</summary>
    public bool IsTickDue => IsResting ? Note?.DueAt <= services.Time.GetUtcNow() : !IsCatchingUp
        && (_tickedAt is not { } at || IsLoaded || Behind is not null || services.Time.GetElapsedTime(at) >= ColdTickInterval);

    /// <summary>When it was last used, as a timestamp of the clock.</summary>
    public long UsedAt { get; private set; }

    /// <summary>Why events that were delivered are not in the state yet; null where all are.</summary>
    public Exception? Behind { get; private set; }

    /// <summary>Whether deliveries should skip it: it has just failed, or its ticks are waiting for a handover.</summary>
    public bool IsBackingOff =>
        Behind is not null && (_state == WorkerState.Acquiring || services.Time.GetElapsedTime(_failedAt) < DeliveryBackoff);

    /// <summary>Gives the processor what a trigger has delivered, once it owns the partition and the outbox is empty.</summary>
    public Task DeliverAsync(Func<IPartitionProcessor, Task> work, CancellationToken cancellationToken) =>
        PostAsync(Command.Deliver, loaded => work(loaded.Processor), cancellationToken);

    /// <summary>Loads the last commit, sends the output that is due and calls the processor, if it still owns the partition.</summary>
    public Task ContinueAsync(Func<IPartitionProcessor, Task> work, CancellationToken cancellationToken = default) =>
        PostAsync(Command.Continue, loaded => work(loaded.Processor), cancellationToken);

    /// <summary>Acquires the partition if it is free. Otherwise the worker retires, unless it has deliveries to catch up on.</summary>
    public async Task<bool> TryAcquireAsync(CancellationToken cancellationToken)
    {
        // A delivery that is running acquires the partition itself.
        if (!IsOwner && (!_loop.IsBusy || IsResting))
            await _loop.PostAsync(AcquireAsync, cancellationToken);
        return IsOwner;

        async Task AcquireAsync()
        {
            if (IsRetired || IsOwner)
                return;
            if (await ownership.TryAcquireAsync(place, requestsHandover: _state == WorkerState.Acquiring, cancellationToken))
                BecomeOwner();
            else if (_state is WorkerState.Unowned or WorkerState.Resting)
                _state = WorkerState.Retired;
        }
    }

    /// <summary>Advances time, and retries what could not be sent. An empty partition without events does not stay in memory.</summary>
    public Task TickAsync(CancellationToken cancellationToken) => PostAsync(Command.Continue, async loaded =>
    {
        ThrowIfInterrupted();
        await loaded.Processor.TickAsync(isFirst: _tickedAt is null, Behind is not null, cancellationToken);
        await loaded.Session.TidyAsync(cancellationToken);
        _tickedAt = services.Time.GetTimestamp();
        if (Follower is null && !IsCatchingUp && loaded.IsUnused)
        {
            await loaded.Session.RecordSentAsync(cancellationToken);
            Drop();
        }
    }, cancellationToken);

    /// <summary>Emits all results of the events that the hub has, and has the sinks take them at once.</summary>
    /// <param name="endsInput">Whether open windows are emitted too.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public Task FinishAsync(bool endsInput, CancellationToken cancellationToken) => PostAsync(Command.Finish, async loaded =>
    {
        await (endsInput ? loaded.Processor.FinishAsync(cancellationToken) : loaded.Processor.DrainAsync(cancellationToken));
        await loaded.Session.PublishAsync(cancellationToken, isLast: true);
        await loaded.Session.TidyAsync(cancellationToken);
    }, cancellationToken);

    /// <inheritdoc cref="InputProcessor.ResendAsync"/>
    public Task ResendAsync(DeadLetterFile file, IReadOnlyList<StreamEvent> letters, CancellationToken ct) =>
        PostAsync(Command.Finish, loaded => ((InputProcessor)loaded.Processor).ResendAsync(file, letters, ct), ct);

    /// <summary>Stops a replay of the hub's log at its next batch, so that the worker can be retired soon.</summary>
    public void Interrupt() => _isInterrupted = true;

    /// <summary>Acquires the partition and sends its output. Other commands then wait until a task ends, and find it retired.</summary>
    public async Task SuspendAsync(Task until, CancellationToken cancellationToken)
    {
        Interrupt();
        var suspended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var command = _loop.PostAsync(async () =>
        {
            try
            {
                await EnsureOwnerAsync(acquires: true, cancellationToken);
                await CloseAsync();
                suspended.SetResult();
                await until;
            }
            finally
            {
                await RetireAsync();
            }
        }, cancellationToken);
        var first = await Task.WhenAny(suspended.Task, command);
        _isInterrupted = false;
        await first;
    }

    /// <summary>Frees the state's memory, and retains the partition.</summary>
    public Task UnloadAsync() => _loop.PostAsync(CloseAsync, CancellationToken.None);

    /// <summary>Sends what is pending, and releases the partition.</summary>
    public async ValueTask DisposeAsync()
    {
        if (IsCatchingUp)
            Interrupt();
        await _loop.PostAsync(RetireAsync, CancellationToken.None);
    }

    /// <summary>For the processor, between the batches that it reads from the log.</summary>
    public void ThrowIfInterrupted()
    {
        if (_isInterrupted && _command != Command.Finish)
            throw new PartitionInterruptedException(place);
    }

    /// <summary>For the processor: where no further events arrive, those that it has taken must not wait for the next tick.</summary>
    public void FlushLater() => _flush ??= BestEffortAsync(async () =>
    {
        await Task.Delay(CommitPace.MinStepInterval, services.Time);
        await _loop.PostAsync(() =>
        {
            _flush = null;
            return FlushAsync();
        }, CancellationToken.None);
    });

    /// <summary>Has the partition read a view that has just published, if somebody waits for the result. Otherwise its tick does.</summary>
    public void Wake()
    {
        if (_loaded is not { Session.Pace.IsUrgent: true } || Interlocked.Exchange(ref _isWoken, 1) == 1)
            return;
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => BestEffortAsync(() => _loop.PostAsync(() =>
            {
                Volatile.Write(ref _isWoken, 0);
                return FlushAsync();
            }, CancellationToken.None)));
        }
    }

    // After a failure the tick must read the missing events, and a flush that succeeded would hide that from it.
    private Task FlushAsync() => Behind is not null || !IsOwner || !IsLoaded || !services.Gate.Allows(Background.Ticks)
        ? Task.CompletedTask : RunAsync(Command.Continue, loaded => loaded.Processor.FlushAsync(default), default);

    /// <summary>For the processor: has a backlog read in the background.</summary>
    public void CatchUpLater()
    {
        if (_state != WorkerState.Owner)
            return;
        _state = WorkerState.CatchingUp;
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(CatchUpAsync);
    }

    private async Task CatchUpAsync()
    {
        try
        {
            await services.Backlogs.RunAsync(() => _loop.PostAsync(ReadAsync, CancellationToken.None));
            // For the deliveries that skipped it. If they are a backlog again, this starts over.
            await ContinueAsync(processor => processor.TickAsync(isFirst: false, isBehind: true, CancellationToken.None));
        }
        catch (Exception e)
        {
            var level = e is PartitionInterruptedException or RestartException || IsRetired ? LogLevel.Debug : LogLevel.Warning;
            services.Logger.Log(level, e, "{Place} of stream '{Stream}' could not catch up; retrying", place.Origin(0).Place, place.Stream);
        }

        async Task ReadAsync()
        {
            try
            {
                await RunAsync(Command.Continue, loaded => ((InputProcessor)loaded.Processor).CatchUpAsync(default), default);
            }
            finally
            {
                _state = IsCatchingUp ? WorkerState.Owner : _state;
            }
        }
    }

    private Task PostAsync(Command command, Func<Loaded, Task> work, CancellationToken cancellationToken) =>
        _loop.PostAsync(() => RunAsync(command, work, cancellationToken), cancellationToken);

    private async Task RunAsync(Command command, Func<Loaded, Task> work, CancellationToken cancellationToken)
    {
        // A tick that has waited behind a round is no failure: the note holds, and the next delivery must not back off.
        if (command == Command.Continue && IsResting)
            throw new PartitionInterruptedException(place);
        DataFlow.Enter(_flow);
        (UsedAt, _command, Note) = (services.Time.GetTimestamp(), command, null);
        NoteWork(isWorking: true);
        try
        {
            // A state that another instance has changed is loaded again, once: the caller waits before its next attempt.
            if (!await TryRunAsync(work, mayReload: true, cancellationToken))
                await TryRunAsync(work, mayReload: false, cancellationToken);
            Behind = null;
        }
        catch (Exception e)
        {
            (Behind, _failedAt) = (e, services.Time.GetTimestamp());
            throw;
        }
        finally
        {
            NoteWork(IsHolding);
        }
    }

    private void NoteWork(bool isWorking)
    {
        if (services.Gate.IsOnDemand)
            services.Working.Note(place, isWorking && _loaded?.Session.Pace.IsUrgent != true);
    }

    private async Task<bool> TryRunAsync(Func<Loaded, Task> work, bool mayReload, CancellationToken cancellationToken)
    {
        await EnsureOwnerAsync(acquires: _command != Command.Continue, cancellationToken);
        try
        {
            services.Memory.EnsureFits(stream);
            await DropIfStaleAsync(cancellationToken);
            var loaded = _loaded ??= await LoadAsync(cancellationToken);
            await loaded.Session.RefreshPaceAsync(hasEvents: false, cancellationToken);
            await loaded.Session.PublishAsync(cancellationToken);
            await work(loaded);
            LacksLateEvents = loaded.Session.State.Late is not null;
            if (IsCatchingUp || !services.Gate.Allows(Background.Receivers)) Follower?.Dispose();
            else Follower?.Start(loaded.Processor);
            return true;
        }
        catch (Exception e) when (mayReload && e is StreamFencedException or ObjectNotFoundException)
        {
            // Another instance has committed, and may have removed files that the loaded state refers to.
            services.Logger.LogWarning(
                "Another host has committed {Place} of stream '{Stream}'; reloading its state", place.Origin(0).Place, place.Stream);
            Drop();
            // This instance may have stalled for longer than its leases last.
            if (!await ownership.IsOwnerAsync(place, cancellationToken))
                _state = WorkerState.Unowned;
            return false;
        }
        catch (Exception e) when (e is not (SinkFailedException or StreamFullException or PartitionInterruptedException
            or LogReplacedException))
        {
            // Before the state is dropped: the scheduler would take it for an idle partition while the alarm is written.
            (Behind, _failedAt) = (e, services.Time.GetTimestamp());
            Drop();
            if (e is not (StreamFencedException or RestartException) && !cancellationToken.IsCancellationRequested)
                await BestEffortAsync(() => PartitionAlarms.RaiseAsync(place, e, services, cancellationToken));
            // The alarm is stored with the stream's data; logs are elsewhere.
            if (e is SqlExecutionException && DataFlow.Current is { IsConfidential: true })
                throw new ConflictException($"Partition {place.Origin(0).Place} cannot continue. "
                    + $"The error may quote data covered by a policy: see GET /api/streams/{place.Stream}/state.");
            throw;
        }
    }

    private async Task EnsureOwnerAsync(bool acquires, CancellationToken cancellationToken)
    {
        if (IsOwner)
            return;
        if (!acquires)
            throw new PartitionInterruptedException(place);
        if (IsRetired)
        {
            throw new StreamFencedException(
                $"Stream '{place.Stream}' has changed: another worker has taken over {place.Origin(0).Place} on this host.");
        }
        _state = WorkerState.Acquiring;
        await ownership.AcquireAsync(place, cancellationToken);
        BecomeOwner();
    }

    private void BecomeOwner()
    {
        _state = WorkerState.Owner;
        services.Gate.NoteHandover();
    }

    private async Task<Loaded> LoadAsync(CancellationToken cancellationToken)
    {
        var session = await PartitionSession.OpenAsync(stream, place, services, _garbage, cancellationToken);
        if (ReleasedPartitions.HasMisplacedStates(session))
        {
            session.Dispose();
            throw new StateLayoutException(ReleasedPartitions.Mismatch);
        }

        IPartitionProcessor processor = place.Stage switch
        {
            StreamStage.Input when ViewHub.Is(session.Spec.Hub) => new ViewProcessor(session, services, this),
            StreamStage.Input => new InputProcessor(session, services, this),
            _ => new ShuffleProcessor(session, services, this),
        };
        return new Loaded(session, processor, session.State.Commit);
    }

    private async Task RetireAsync()
    {
        var hasRecord = _state is not (WorkerState.Unowned or WorkerState.Resting or WorkerState.Retired);
        _state = WorkerState.Retired;
        NoteWork(isWorking: false);
        services.Gate.NoteHandover();
        await CloseAsync();
        if (hasRecord)
            await BestEffortAsync(() => ownership.ReleaseAsync(place, CancellationToken.None));
    }

    // Buffered output must not wait until the stream is resumed, and the next session must not repeat what was sent.
    private async Task CloseAsync()
    {
        if (_loaded is not { Session: var session })
            return;
        DataFlow.Enter(_flow);
        await BestEffortAsync(async () =>
        {
            if (_mayBeStale || !await ownership.IsOwnerAsync(place, CancellationToken.None))
                return;
            await BestEffortAsync(() => session.PublishAsync(CancellationToken.None, isLast: true));
            await session.RecordSentAsync(CancellationToken.None);
        });
        Drop();
    }

    private async Task BestEffortAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            services.Logger.LogDebug(
                e, "Stream '{Stream}': work on {Place} is left for its next tick or owner", place.Stream, place.Origin(0).Place);
        }
    }

    private void Drop()
    {
        Follower?.Dispose();
        _loaded?.Session.Dispose();
        _loaded = null;
    }

    private sealed record Loaded(PartitionSession Session, IPartitionProcessor Processor, long FirstCommit)
    {
        // Only a partition in memory follows a view, or holds messages for a barrier.
        public bool IsUnused => Processor is not ViewProcessor && !Session.Pace.IsFollowed
            && Session is { State.Keys: 0, IsSending: false } && Session.State.Commit == FirstCommit;
    }
}
