namespace Pipeline.Streams;

/// <summary>
/// What the timers do for streams. Where waiting is free, <c>StreamTick</c> keeps a search for partitions without an owner going. Where
/// streams run on demand, each timer runs a <see cref="Round"/> over its own streams, and returns.
/// </summary>
internal sealed class StreamTimer(StreamCatalog catalog, PartitionWorkers workers, PartitionScheduler scheduler, WorkerServices services)
{
    /// <summary>The time between two firings of <c>StreamRound</c>.</summary>
    public static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(10);

    // A function has a timeout, so an invocation ends at some point. It does so shortly before the next firing.
    private const int LastSecond = 55;

    private static readonly TimeSpan s_longestStay = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan s_untilNextFiring = TimeSpan.FromSeconds(65);

    // MinuteTick has other duties, and must not miss its next firing.
    private static readonly TimeSpan s_longestWake = TimeSpan.FromSeconds(50);

    private InvocationGate Gate => services.Gate;

    private bool InRounds => services.Options.InRounds;

    /// <summary><c>StreamTick</c>, once a minute. On demand, it serves only Kafka topics, which have no trigger.</summary>
    public async Task FireAsync(CancellationToken ct)
    {
        if (!Gate.IsOnDemand)
        {
            scheduler.AdoptOrphansFor(s_untilNextFiring);
            await scheduler.AdoptOrphansAsync().WaitAsync(ct);
        }
        else if (!InRounds)
        {
            await UntilStoppedAsync(PollAsync(stream => stream.ReadsTopics, ct), ct);
        }
    }

    /// <summary><c>StreamRound</c>, every ten seconds. It serves all streams of an app on Azure that does not scale them out.</summary>
    public Task RunRoundAsync(CancellationToken ct) =>
        Gate.IsOnDemand && InRounds ? UntilStoppedAsync(PollAsync(_ => true, ct), ct) : Task.CompletedTask;

    /// <summary><c>MinuteTick</c>. It does what has become due without an event, and what a trigger's instance has left undone.</summary>
    public Task WakeAsync(CancellationToken ct) =>
        Gate.IsOnDemand && !InRounds ? UntilStoppedAsync(WakeDueAsync(ct), ct) : Task.CompletedTask;

    private static async Task UntilStoppedAsync(Task work, CancellationToken ct)
    {
        try
        {
            await work;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The host is stopping, which is no failure.
        }
    }

    private async Task WakeDueAsync(CancellationToken ct)
    {
        using var background = Gate.Open(Background.Leases);
        var started = services.Time.GetTimestamp();
        await RunRoundAsync(stream => !stream.ReadsTopics, keepsActive: false, ct);
        if (workers.All.Any(worker => worker.IsOwner)) await ReadBacklogsAsync(started, ct);
        await scheduler.WhenIdleAsync();
    }

    private async Task ReadBacklogsAsync(long started, CancellationToken ct)
    {
        using (Gate.Open(Background.Ticks))
        {
            while (workers.All.Any(worker => worker.IsCatchingUp) && services.Time.GetElapsedTime(started) < s_longestWake)
                await Task.Delay(services.Options.TickInterval, services.Time, ct);
        }

        await scheduler.WhenIdleAsync();
        await RunRoundAsync(wakes: null, keepsActive: false, ct);
        // The next minute continues a backlog from its last commit.
        await Task.WhenAll(workers.All.Where(worker => worker.IsCatchingUp).Select(workers.RemoveAsync));
    }

    private async Task PollAsync(Func<ActiveStream, bool> isPolled, CancellationToken ct)
    {
        using var background = Gate.Open(Background.Leases);
        var started = services.Time.GetTimestamp();
        await PollOnceAsync(isPolled, ct);
        while (!MustLeave(started) && await MustStayAsync(isPolled, ct))
        {
            await StayAsync(async () => !IsTimeToLeave(started) && await MustStayAsync(isPolled, ct), ct);
            await PollOnceAsync(isPolled, ct);
        }

        await Task.WhenAll(workers.All.Where(worker => worker.IsCatchingUp && isPolled(worker.Stream)).Select(workers.RemoveAsync));
        await scheduler.WhenIdleAsync();
    }

    // A timer that is running misses its next firing, so a round that waits for one slow sink must not hold up the other streams.
    private async Task PollOnceAsync(Func<ActiveStream, bool> isPolled, CancellationToken ct)
    {
        var round = RunRoundAsync(isPolled, keepsActive: InRounds, ct);
        await round.WaitAsync(RoundInterval, services.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!round.IsCompleted && !ct.IsCancellationRequested) await StayAsync(() => Task.FromResult(!round.IsCompleted), ct);
        await round;
    }

    private async Task RunRoundAsync(Func<ActiveStream, bool>? wakes, bool keepsActive, CancellationToken ct)
    {
        await scheduler.ResumeAsync(ct);
        await new Round(catalog, workers, scheduler, services) { Wakes = wakes, KeepsActive = keepsActive }.RunAsync(ct);
    }

    // Receives events as they arrive, as a host does where waiting is free.
    private async Task StayAsync(Func<Task<bool>> mustStay, CancellationToken ct)
    {
        try
        {
            using var receivers = Gate.Open(Background.Receivers);
            using var ticks = new PeriodicTimer(services.Options.TickInterval, services.Time);
            do
            {
                await scheduler.AdoptOrphansAsync();
            }
            while (await ticks.WaitForNextTickAsync(ct) && await mustStay());
        }
        finally
        {
            if (scheduler.Pump is { } pump) await pump.DisposeAsync();
        }
    }

    private bool MustLeave(long started) => services.Time.GetElapsedTime(started) >= s_longestStay;

    private bool IsTimeToLeave(long started) => MustLeave(started) && services.Time.GetUtcNow().Second >= LastSecond;

    private async Task<bool> MustStayAsync(Func<ActiveStream, bool> isPolled, CancellationToken ct)
    {
        if (workers.All.Any(worker => worker.IsCatchingUp)) return true;
        foreach (var stream in (await catalog.StreamsAsync(ct)).Where(one => one.Definition.Status == StreamStatus.Running).Where(isPolled))
        {
            var pace = await services.Followers.PaceOfAsync(stream, hasEvents: true, ct);
            var isAwaited = (pace.IsUrgent || !stream.Compiled.WritesOnlyDatasets) && !(stream.Spec.Latency >= RoundInterval);
            var mustStay = InRounds
                ? isAwaited && (stream.Spec.Latency is not null || HasHadEvents(stream, RoundInterval / 2))
                : isAwaited || HasHadEvents(stream, 2 * RoundInterval);
            if (mustStay) return true;
        }

        return false;
    }

    private bool HasHadEvents(ActiveStream stream, TimeSpan within) =>
        workers.All.Any(worker => worker.Place.Stream == stream.Name && services.Time.GetUtcNow() - worker.LastArrival < within);
}
