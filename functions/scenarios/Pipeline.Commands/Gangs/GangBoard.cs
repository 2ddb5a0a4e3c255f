using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>What a host of a gang tells the others.</summary>
internal sealed record HostState
{
    /// <summary>A heartbeat.</summary>
    public long Beat { get; init; }

    /// <summary>Whether it has its inputs.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether it has succeeded, and so sends no more heartbeats.</summary>
    public bool IsDone { get; init; }

    /// <summary>Of host 0: for each host, the arguments by which it joins.</summary>
    public IReadOnlyList<string>? Launch { get; init; }

    /// <summary>The version of its latest snapshot; 0 before it changes a file.</summary>
    public int Snapshot { get; init; }

    /// <summary>Whether its checkpoint folder differs from that snapshot.</summary>
    public bool IsChanging { get; init; }

    /// <summary>Of host 0: the version of each host for the next checkpoint.</summary>
    public IReadOnlyList<int>? Proposed { get; init; }

    /// <summary>The proposal after which it has found its folder unchanged.</summary>
    public IReadOnlyList<int>? Confirmed { get; init; }
}

/// <summary>A gang's attempt has ended for a reason other than this host's program.</summary>
internal sealed class GangStoppedException(string message, bool hasStarted = true) : Exception(message)
{
    public bool HasStarted => hasStarted;
}

/// <summary>Exchanges the states of a gang's hosts through blobs. Host 0 reads all others; they read host 0.</summary>
internal sealed class GangBoard(IObjectStore store, GangAttempt attempt, GangTask task, int hosts, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(45);

    private readonly Lock _gate = new();
    private readonly HostState?[] _states = new HostState?[hosts];
    private readonly long[] _heardAt = [.. Enumerable.Repeat(time.GetTimestamp(), hosts)];
    private HostState _written = new();

    /// <summary>The latest states; null for a host that has not started, or that this one does not read.</summary>
    public IReadOnlyList<HostState?> States
    {
        get
        {
            lock (_gate)
                return [.. _states];
        }
    }

    /// <summary>Claims this host's place. False if it is taken: this is a redelivery, and the ranks of the first one are lost.</summary>
    public Task<bool> TryJoinAsync(CancellationToken ct) =>
        store.TryAddAsync(attempt.StateOf(task.Host), _states[task.Host] = _written, ct);

    public void Update(Func<HostState, HostState> change)
    {
        lock (_gate)
            _states[task.Host] = change(_states[task.Host]!);
    }

    public async Task WaitAsync(Func<IReadOnlyList<HostState?>, bool> condition, CancellationToken ct)
    {
        while (!condition(States))
            await Task.Delay(Interval / 10, time, ct);
    }

    /// <summary>Exchanges states until it is cancelled.</summary>
    /// <exception cref="GangStoppedException">The attempt was stopped, or a host is silent.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        // From a runner, each read is a request to the app. A single host only reads whether it was stopped.
        var interval = task.IsOnPool ? TimeSpan.FromSeconds(hosts == 1 ? 10 : 1) : Interval;
        for (var beatAt = time.GetTimestamp(); ; await Task.Delay(interval, time, ct))
        {
            if (await attempt.IsStoppedAsync(ct))
                throw new GangStoppedException("Another host has stopped.", States[0]?.Launch is not null || hosts == 1);
            if (hosts == 1)
                continue;
            if (time.GetElapsedTime(beatAt) > s_heartbeat)
            {
                beatAt = time.GetTimestamp();
                Update(state => state with { Beat = state.Beat + 1 });
            }
            await PublishAsync(ct);
            await Task.WhenAll((task.Host == 0 ? Enumerable.Range(1, hosts - 1) : [0]).Select(host => ReadAsync(host, ct)));
        }
    }

    public async Task PublishAsync(CancellationToken ct)
    {
        if (States[task.Host] is not { } own || own == _written)
            return;
        await store.PutAsync(attempt.StateOf(task.Host), own, ct);
        _written = own;
    }

    private async Task ReadAsync(int host, CancellationToken ct)
    {
        var state = await store.FindAsync<HostState>(attempt.StateOf(host), ct);
        lock (_gate)
        {
            if (state?.Beat != _states[host]?.Beat)
                _heardAt[host] = time.GetTimestamp();
            _states[host] = state;
        }
        var silence = time.GetElapsedTime(_heardAt[host]);
        if (state is null && silence.TotalSeconds > task.StartSeconds)
            throw new GangStoppedException($"Host {host} did not start within {task.StartSeconds} s.", hasStarted: false);
        if (state is { IsDone: false } && silence > s_peerTimeout)
            throw new GangStoppedException($"Host {host} has been silent for {s_peerTimeout.TotalSeconds} s.");
    }
}
