using Microsoft.Extensions.Logging;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Runs the processor of one partition on this host, one call at a time. After a failure, the processor is discarded and the next call starts
/// from the last commit.
/// </summary>
/// <param name="stream">The stream, at one version of its definition.</param>
/// <param name="place">The partition.</param>
/// <param name="services">What all workers share.</param>
/// <param name="leases">Where it holds the partition's lease, from its first work until it is retired; null in a single process.</param>
internal sealed class PartitionWorker(ActiveStream stream, StreamPlace place, WorkerServices services, PartitionLeases? leases)
    : IAsyncDisposable
{
    /// <summary>How often a partition is ticked whose state is not in memory.</summary>
    public static readonly TimeSpan ColdTickInterval = TimeSpan.FromSeconds(15);

    // The tick retries sooner, but another host may run it.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly List<string> _garbage = [];
    private readonly DataFlow _flow = DataFlow.Of(stream.Compiled.Use(stream.Name));
    private PartitionSession? _session;
    private IPartitionProcessor? _processor;
    private long _behindAt;
    private bool _retired;
    private int _flushing;
    private int _catchingUp;
    private volatile bool _hasLease;
    private volatile bool _isInterrupted;
    private bool _awaitsHandover;
    private bool _isFinishing;
    private bool _isActive;
    private bool _hasTicked;

    /// <summary>The partition.</summary>
    public StreamPlace Place => place;

    /// <summary>What reads the partition's source while its state is in memory; null where a trigger delivers the events.</summary>
    public PartitionFollower? Follower { get; set; }

    /// <summary>Whether it may work on the partition.</summary>
    public bool IsOwner => leases is null || _hasLease;

    /// <summary>Whether the partition's state is in memory.</summary>
    public bool IsLoaded => _session is not null;

    /// <summary>Whether <see cref="TickAsync(CancellationToken)"/> may have something to do.</summary>
    public bool IsTickDue =>
        !IsCatchingUp && (!_hasTicked || IsLoaded || Behind is not null || services.Time.GetElapsedTime(UsedAt) >= ColdTickInterval);

    /// <summary>The stream, at one version of its definition.</summary>
    public ActiveStream Stream => stream;

    /// <summary>When it was last used, as a timestamp of the clock.</summary>
    public long UsedAt { get; private set; }

    /// <summary>Whether it works no more: who needs the partition takes another worker.</summary>
    public bool IsRetired => Volatile.Read(ref _retired);

    /// <summary>Why events that were delivered are not in the state yet; null where all are.</summary>
    public Exception? Behind { get; private set; }

    /// <summary>Whether deliveries should skip it: it has just failed, or its ticks are waiting for a handover.</summary>
    public bool IsResting => Behind is not null && (_awaitsHandover || services.Time.GetElapsedTime(_behindAt) < Rest);

    /// <summary>Whether it reads a backlog in the background. Deliveries and ticks may skip it meanwhile.</summary>
    public bool IsCatchingUp => Volatile.Read(ref _catchingUp) == 1;

    /// <summary>Runs a call of the processor in its turn, once it owns the partition and the outbox is empty.</summary>
    public Task RunAsync<TProcessor>(Func<TProcessor, Task> work, CancellationToken cancellationToken) where TProcessor : IPartitionProcessor =>
        InTurnAsync(acquires: true, (_, processor) =>
        {
            _isActive = true;
            return work((TProcessor)processor);
        }, cancellationToken);

    /// <summary>Runs a call of the <see cref="Follower"/> in its turn, if it still owns the partition.</summary>
    public Task FeedAsync(Func<IPartitionProcessor, Task> work) =>
        InTurnAsync(acquires: false, (_, processor) => work(processor), CancellationToken.None);

    /// <summary>Acquires the partition if it is free. Otherwise the worker retires, unless it has deliveries to catch up on.</summary>
    public async Task<bool> TryAcquireAsync(CancellationToken cancellationToken)
    {
        // A call that has the turn acquires the partition itself.
        if (IsOwner || !await _turn.WaitAsync(0, cancellationToken))
            return IsOwner;
        try
        {
            if (!_retired && !IsOwner)
            {
                _hasLease = await leases!.TryAcquireAsync(place, _awaitsHandover, cancellationToken);
                _retired = !_hasLease && !_awaitsHandover;
                _awaitsHandover &= !_hasLease;
            }
            return IsOwner;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Loads the last commit, and sends the output that is due.</summary>
    public Task LoadAsync(CancellationToken cancellationToken) =>
        InTurnAsync(acquires: false, (_, _) => Task.CompletedTask, cancellationToken);

    /// <summary>Ticks a partition that it owns. An empty one that has had no events does not stay in memory.</summary>
    public Task TickAsync(CancellationToken cancellationToken) => InTurnAsync(acquires: false, async (session, processor) =>
    {
        ThrowIfInterrupted();
        _isActive |= await TickAsync(session, processor, !_hasTicked, cancellationToken);
        _hasTicked = true;
        if (!_isActive && Follower is null && session is { State.Keys: 0, IsSending: false })
        {
            await session.RecordSentAsync(cancellationToken);
            Drop();
        }
    }, cancellationToken);

    /// <summary>Advances time where no events arrive, and retries what could not be sent.</summary>
    /// <param name="isFirst">Whether the stream has just started or resumed on this host, so that it may have missed something.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <returns>Whether there was anything to commit.</returns>
    public async Task<bool> TickAsync(bool isFirst, CancellationToken cancellationToken)
    {
        var committed = false;
        await InTurnAsync(
            acquires: false, async (session, processor) => committed = await TickAsync(session, processor, isFirst, cancellationToken),
            cancellationToken);
        return committed;
    }

    /// <summary>Gives out all results of the events that the hub has, and has the sinks take them at once.</summary>
    public Task FinishAsync(CancellationToken cancellationToken) => InTurnAsync(acquires: true, async (session, processor) =>
    {
        _isFinishing = true;
        await processor.FinishAsync(cancellationToken);
        await session.PublishAsync(cancellationToken, isLast: true);
        await session.TidyAsync(cancellationToken);
    }, cancellationToken);

    /// <summary>Stops a replay of the hub's log at its next batch, so that the worker can be retired soon.</summary>
    public void Interrupt() => _isInterrupted = true;

    /// <summary>Acquires the partition, sends its output, and blocks all other calls until <see cref="EndSuspension"/>.</summary>
    public async Task SuspendAsync(CancellationToken cancellationToken)
    {
        Interrupt();
        try
        {
            await _turn.WaitAsync(cancellationToken);
        }
        finally
        {
            _isInterrupted = false;
        }
        try
        {
            await EnsureOwnerAsync(acquires: true, cancellationToken);
            await CloseAsync();
        }
        catch
        {
            EndSuspension();
            throw;
        }
    }

    /// <summary>Ends a suspension, and retires the worker.</summary>
    public void EndSuspension()
    {
        _retired = true;
        _turn.Release();
    }

    /// <summary>Frees the state's memory, and retains the lease.</summary>
    public async Task UnloadAsync()
    {
        await _turn.WaitAsync();
        await CloseAsync();
        _turn.Release();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (IsCatchingUp)
            Interrupt();
        await _turn.WaitAsync();
        _retired = true;
        await CloseAsync();
        if (_hasLease || _awaitsHandover)
            await BestEffortAsync(() => leases!.ReleaseAsync(place, CancellationToken.None));
        (_hasLease, _awaitsHandover) = (false, false);
        _turn.Release();
    }

    private async Task<bool> TickAsync(
        PartitionSession session, IPartitionProcessor processor, bool isFirst, CancellationToken cancellationToken)
    {
        var before = session.State.Commit;
        await processor.TickAsync(isFirst, Behind is not null, cancellationToken);
        await session.TidyAsync(cancellationToken);
        return session.State.Commit != before;
    }

    // Buffered output must not wait until the stream is resumed, and the next session must not repeat what was sent.
    private async Task CloseAsync()
    {
        if (_session is not { } session) return;
        DataFlow.Enter(_flow);
        await BestEffortAsync(async () =>
        {
            if (leases is not null && !await leases.IsOwnerAsync(place, CancellationToken.None))
                return;
            await BestEffortAsync(() => session.PublishAsync(CancellationToken.None, isLast: true));
            await session.RecordSentAsync(CancellationToken.None);
        });
        Drop();
        _isActive = false;
    }

    private async Task BestEffortAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            services.Logger.LogDebug(e,
                "Stream '{Stream}': the rest of {Place} is left for the partition's next owner", place.Stream, place.Origin(0).Place);
        }
    }

    private void ThrowIfInterrupted()
    {
        // A flush has a caller who waits for all of it.
        if (_isInterrupted && !_isFinishing)
            throw new PartitionInterruptedException(place);
    }

    private async Task EnsureOwnerAsync(bool acquires, CancellationToken cancellationToken)
    {
        if (leases is not null && !acquires && (_retired || !_hasLease))
            throw new PartitionInterruptedException(place);
        if (_retired)
        {
            throw new StreamFencedException(
                $"Stream '{place.Stream}' has changed: another worker has taken over {place.Origin(0).Place} on this host.");
        }
        if (IsOwner)
            return;
        _awaitsHandover = true;
        await leases!.AcquireAsync(place, cancellationToken);
        (_hasLease, _awaitsHandover) = (true, false);
    }

    private async Task InTurnAsync(
        bool acquires, Func<PartitionSession, IPartitionProcessor, Task> work, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        DataFlow.Enter(_flow);
        try
        {
            (UsedAt, _isFinishing) = (services.Time.GetTimestamp(), false);
            await EnsureOwnerAsync(acquires, cancellationToken);
            await TryAsync(acquires, work, cancellationToken);
            Behind = null;
        }
        catch (Exception e)
        {
            (Behind, _behindAt) = (e, services.Time.GetTimestamp());
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    // A state that another host has changed is loaded again, once: the caller waits before its next attempt.
    private async Task TryAsync(bool acquires, Func<PartitionSession, IPartitionProcessor, Task> work, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var session = _session ??= await PartitionSession.OpenAsync(stream, place, services, _garbage, cancellationToken);
                var processor = _processor ??= place.Stage == StreamStage.Input
                    ? new InputProcessor(session, services, FlushLater, ThrowIfInterrupted, CatchUpLater)
                    : new ShuffleProcessor(session, services, (await stream.InputsAsync(services.Log, cancellationToken)).Count);
                await session.PublishAsync(cancellationToken);
                await work(session, processor);
                if (IsCatchingUp) Follower?.Dispose();
                else Follower?.Start(processor);
                return;
            }
            catch (Exception e) when (attempt == 1 && e is StreamFencedException or ObjectNotFoundException)
            {
                // Another host has committed, and may have removed files that the loaded state refers to.
                services.Logger.LogWarning("Another host has committed {Place} of stream '{Stream}'; reloading its state", place.Origin(0).Place, place.Stream);
                Drop();
                // This instance may have stalled for longer than its leases last.
                _hasLease = leases is not null && await leases.IsOwnerAsync(place, cancellationToken);
                await EnsureOwnerAsync(acquires, cancellationToken);
            }
            catch (Exception e) when (e is not SinkFailedException and not StreamFullException and not PartitionInterruptedException)
            {
                Drop();
                if (e is not StreamFencedException && !cancellationToken.IsCancellationRequested)
                    await RaiseAsync(e is SqlMemoryException ? StreamAlarm.OutOfMemory : StreamAlarm.Failing, e.Message, cancellationToken);
                // The alarm is kept with the stream's data; logs are elsewhere.
                if (e is SqlExecutionException && DataFlow.Current is { IsConfidential: true })
                    throw new ConflictException($"Partition {place.Origin(0).Place} cannot continue. "
                        + $"The error may quote data covered by a policy: see GET /api/streams/{place.Stream}/state.");
                throw;
            }
        }
    }

    // Where no further events arrive, those that were taken must not wait for the next tick.
    private void FlushLater()
    {
        if (Interlocked.Exchange(ref _flushing, 1) == 0)
            _ = FlushAsync();

        async Task FlushAsync()
        {
            await Task.Delay(CommitPace.MinStepInterval, services.Time);
            Volatile.Write(ref _flushing, 0);
            try
            {
                await InTurnAsync(
                    acquires: false, (_, processor) => ((InputProcessor)processor).FlushAsync(CancellationToken.None),
                    CancellationToken.None);
            }
            catch (Exception e)
            {
                services.Logger.LogDebug(e, "Stream '{Stream}': buffered events will wait for the next delivery or tick", place.Stream);
            }
        }
    }

    private void CatchUpLater()
    {
        if (Interlocked.Exchange(ref _catchingUp, 1) == 1)
            return;
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(RunAsync);

        async Task RunAsync()
        {
            try
            {
                try
                {
                    await services.Backlogs.RunAsync(() => CatchUpAsync(processor => processor.CatchUpAsync(CancellationToken.None)));
                }
                finally
                {
                    Volatile.Write(ref _catchingUp, 0);
                }
                // For the deliveries that skipped it. If they are a backlog again, this starts over.
                await CatchUpAsync(processor => processor.TickAsync(isFirst: false, isBehind: true, CancellationToken.None));
            }
            catch (Exception e)
            {
                var level = e is PartitionInterruptedException || IsRetired ? LogLevel.Debug : LogLevel.Warning;
                services.Logger.Log(level, e, "{Place} of stream '{Stream}' could not catch up; retrying", place.Origin(0).Place,
                    place.Stream);
            }
        }

        Task CatchUpAsync(Func<InputProcessor, Task> work) => InTurnAsync(acquires: false, (_, processor) =>
        {
            _isActive = true;
            return work((InputProcessor)processor);
        }, CancellationToken.None);
    }

    // No commit of the processor can show this alarm.
    private async Task RaiseAsync(string kind, string reason, CancellationToken cancellationToken)
    {
        try
        {
            var (state, etag) = await services.States.LoadAsync(place, cancellationToken);
            if (state.Alarms.Any(a => a.Kind == kind))
                return;
            var alarm = new StreamAlarm(kind,
                $"Partition {place.Origin(0).Place} cannot continue and is retrying; the hub retains its events. {reason}",
                services.Time.GetUtcNow());
            await services.States.SaveAsync(place, state with { Alarms = [.. state.Alarms, alarm] }, etag, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // Another host has the partition and raises its own alarms, or the store is failing, which the log shows.
            services.Logger.LogDebug(e, "Stream '{Stream}': could not save an alarm", place.Stream);
        }
    }

    private void Drop()
    {
        Follower?.Dispose();
        _session?.Dispose();
        (_session, _processor) = (null, null);
    }
}

/// <summary>Processes one partition from a commit on. Its members are called one at a time.</summary>
internal interface IPartitionProcessor
{
    /// <summary>Advances time where no events arrive.</summary>
    /// <param name="isFirst">Whether the stream has just started or resumed on this host.</param>
    /// <param name="isBehind">Whether the last call failed, so that events that were delivered are missing.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken);

    /// <summary>Processes what the hub has, and gives out all open windows, as at the end of the input. Events that still come correct them.</summary>
    /// <param name="cancellationToken">Cancels the work.</param>
    Task FinishAsync(CancellationToken cancellationToken);
}

/// <summary>What the workers of all streams share.</summary>
internal sealed record WorkerServices(
    DefinitionStore Definitions, StateStore States, ReferenceTables References, IObjectStore Store, IPartitionLog Log, IShuffleChannel Shuffle, TimeProvider Time, ILogger<StreamRuntime> Logger,
    PseudonymKeys Keys, StateCompactor Compactor, BacklogSlots Backlogs, BatchInterval Batches);
