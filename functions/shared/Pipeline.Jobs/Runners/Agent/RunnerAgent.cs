using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>How a runner was started.</summary>
/// <param name="Token">Its pool's token.</param>
/// <param name="Name">Its name within the pool.</param>
/// <param name="Platform">Linux, macOS or Windows.</param>
internal sealed record RunnerOptions(string Token, string Name, string Platform)
{
    public int Slots { get; init; } = 1;

    /// <summary>The cores and the memory that tasks can reserve.</summary>
    public Resources Size { get; init; } = Resources.OfMachine;

    /// <inheritdoc cref="RunnerState.Address"/>
    public string? Address { get; init; }

    /// <inheritdoc cref="RunnerState.Network"/>
    public string? Network { get; init; }

    /// <summary>Whether it exits after its first task.</summary>
    public bool Once { get; init; }

    /// <summary>It exits when it has had no task for this long; null for never.</summary>
    public TimeSpan? IdleTimeout { get; init; }
}

/// <summary>A runner: polls its app for tasks, and runs them.</summary>
internal sealed class RunnerAgent(
    RunnerOptions options, RunnerClient client, RunnerTaskKinds kinds, Action<string> report, TimeProvider time)
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxDoorbellPause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_maxOutagePause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_leaveTimeout = TimeSpan.FromSeconds(5);

    private readonly List<(LeasedTask Task, Task Run)> _running = [];
    private TimeSpan _pause = s_firstPause;
    private long _busyAt = time.GetTimestamp();
    private string? _lastJob;
    private string? _pool;
    private long _generation;
    private HttpRequestException? _outage;
    private bool _lacksDoorbell;

    private TimeSpan UntilIdleExit => options.IdleTimeout is { } timeout && _running.Count == 0
        ? timeout - time.GetElapsedTime(_busyAt)
        : TimeSpan.MaxValue;

    /// <summary>Runs until the options or the token say to stop. Running tasks are then returned to the app.</summary>
    /// <exception cref="RunnerRejectedException">The app does not accept this runner, or no longer does.</exception>
    /// <exception cref="HttpRequestException">The address is not that of an app, or the app was never reached.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        // This deletes what a killed runner has left on this machine.
        TaskFolder.Create().Dispose();
        TaskFolder.CreateShort().Dispose();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            await PollUntilDoneAsync(stop.Token);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Stopping a runner is no failure.
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(_running.Select(one => one.Run)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            kinds.DeleteFiles();
            if (_pool is not null)
                await ((Task)SendAsync(RunnerPhase.Leaving, s_leaveTimeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private async Task PollUntilDoneAsync(CancellationToken ct)
    {
        while (true)
        {
            await CollectEndedAsync();
            if (options.Once && _lastJob is not null && _running.Count == 0)
                return;
            ct.ThrowIfCancellationRequested();
            var response = await TryPollAsync(ct);
            if (response?.Task?.JobId is not { } jobId || jobId != _lastJob)
                kinds.DeleteFiles();
            if (response?.Task is { } task)
            {
                _running.Add((task, new LeasedRun(task, client, kinds, report, time).RunAsync(ct)));
                (_lastJob, _pause) = (task.JobId, s_firstPause);
                if (_running.Count < options.Slots)
                    continue;
            }
            if (UntilIdleExit <= TimeSpan.Zero)
            {
                if (_pool is null && _outage is not null)
                    throw _outage;
                report($"No task for {Duration.Format(options.IdleTimeout!.Value)}; exiting.");
                return;
            }
            await WaitAsync(response, ct);
        }
    }

    private async Task CollectEndedAsync()
    {
        foreach (var ended in _running.FindAll(one => one.Run.IsCompleted))
        {
            _running.Remove(ended);
            (_busyAt, _pause) = (time.GetTimestamp(), s_firstPause);
            await ended.Run;
        }
    }

    // Null during an outage.
    private async Task<PollResponse?> TryPollAsync(CancellationToken ct)
    {
        try
        {
            // A poll is not cancelled at once: the task that it may have leased would stay with this runner until the lease expires.
            var polling = SendAsync(_pool is null ? RunnerPhase.Starting : RunnerPhase.Running, s_pollTimeout);
            await ((Task)polling.WaitAsync(ct)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!await polling.CompletesWithinAsync(s_leaveTimeout, time))
                ct.ThrowIfCancellationRequested();
            var response = await polling;
            if (_pool is null || _outage is not null)
                report($"Runner {options.Name} of pool {response.Pool} is waiting for tasks.");
            (_pool, _generation, _outage) = (response.Pool, response.Generation, null);
            return response;
        }
        // A first response such as 404 means a wrong address, and no outage.
        catch (HttpRequestException e) when (_pool is not null || (int?)e.StatusCode is null or 429 or >= 500)
        {
            if (_outage is null)
                report($"Cannot reach the app; trying again. {e.Message}");
            _outage = e;
            return null;
        }
    }

    private async Task<PollResponse> SendAsync(RunnerPhase phase, TimeSpan timeout)
    {
        var free = _running.Aggregate(options.Size, (rest, one) => rest - new Resources(one.Task.Cpus, one.Task.Memory));
        var state = new RunnerState(options.Name, RunnerProtocol.Version, options.Platform, options.Slots, _running.Count, free.Cpus,
            free.Memory, options.Address, options.Network, phase)
        {
            TotalCpus = options.Size.Cpus,
            TotalMemory = options.Size.Memory,
            Generation = _generation,
        };
        return RunnerClient.Parse<PollResponse>(
            await client.SendAsync(HttpMethod.Post, "poll", options.Token, RunnerClient.Format(state), timeout, CancellationToken.None));
    }

    // Until the next poll is due, or a task has ended.
    private async Task WaitAsync(PollResponse? response, CancellationToken ct)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var pause = PauseAsync(response, waiting.Token);
        await Task.WhenAny(_running.Select(one => one.Run).Append(pause));
        await waiting.CancelAsync();
        await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task PauseAsync(PollResponse? response, CancellationToken ct)
    {
        var longest = response is null ? s_maxOutagePause : TimeSpan.FromSeconds(Math.Max(1, response.RetryAfterSeconds));
        if (_running.Count >= options.Slots)
            await DelayAsync(longest, ct);
        else if (response?.Doorbell is not { } doorbell || !await TryWatchAsync(doorbell, ct))
            await DelayAsync(_pause = Backoff.Doubled(_pause, longest), ct);
    }

    // False if the doorbell cannot be read, as behind a private endpoint.
    private async Task<bool> TryWatchAsync(Doorbell doorbell, CancellationToken ct)
    {
        var started = time.GetTimestamp();
        var pause = s_firstPause;
        while (time.GetElapsedTime(started).TotalSeconds < doorbell.RetryAfterSeconds && UntilIdleExit > TimeSpan.Zero)
        {
            await DelayAsync(pause = Backoff.Doubled(pause, s_maxDoorbellPause), ct);
            var hasRung = await client.HasRungAsync(doorbell, ct);
            if (hasRung is null && !_lacksDoorbell)
                report($"Cannot reach {doorbell.Url.Host}, so a task may wait some minutes for this runner.");
            _lacksDoorbell = hasRung is null;
            if (hasRung != false)
                return !_lacksDoorbell;
        }
        return true;
    }

    private Task DelayAsync(TimeSpan pause, CancellationToken ct) =>
        Min(pause, UntilIdleExit) is { Ticks: > 0 } delay ? Task.Delay(delay, time, ct) : Task.CompletedTask;
}
