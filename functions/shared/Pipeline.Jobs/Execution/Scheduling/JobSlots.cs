using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>
/// Keeps an orchestration within its job's share of the slots. The queue of several instances is first in, first out, so a job's share
/// follows from its window: how many tasks it has queued or running. The others wait here.
/// </summary>
/// <param name="context">The orchestration.</param>
/// <param name="share">Null to hold nothing back and to add nothing to the history: see <see cref="OrchestrationInput.FirstWindow"/>.</param>
/// <param name="firstWindow">The window until the share is known.</param>
/// <param name="isContinued">Whether an earlier history of the orchestration may have left a claim.</param>
internal sealed class JobSlots(TaskOrchestrationContext context, JobShare? share, int firstWindow = 0, bool isContinued = false)
{
    /// <summary>A brief job of up to this many tasks at a time never asks.</summary>
    public const int SmallWindow = 4;

    // The work that waits in the queue for each slot. It covers the time from a task's end until its successor is queued.
    private const double BacklogSeconds = 1;
    private const double MinTaskSeconds = 0.05;
    private const double Smoothing = 0.2;

    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_turn = TimeSpan.FromSeconds(30);

    private readonly Queue<TaskCompletionSource> _waiting = [];
    private Task _asking = Task.CompletedTask;
    private bool _hasClaim = isContinued;
    private DateTime? _askedAt;
    private double? _allotted;
    private double? _taskSeconds;
    private int _claimed;
    private int _reserved;
    private int _outstanding;

    public JobShare? Share => share;

    public int FirstWindow => firstWindow;

    private bool IsStale => context.CurrentUtcDateTime - _askedAt >= s_refreshInterval;

    // By Little's law, equal backlogs in seconds give jobs their shares whatever their tasks' lengths.
    private double Window => _allotted * (1 + (BacklogSeconds / Math.Max(_taskSeconds ?? BacklogSeconds, MinTaskSeconds)))
        ?? Math.Max(firstWindow, SmallWindow);

    public static JobShare? ShareOf(bool sharesSlots, string job, Owner? owner, int? priority) =>
        sharesSlots ? new JobShare(job, owner?.Name ?? "", priority ?? 0) : null;

    /// <summary>Calls a short task once the window has room.</summary>
    /// <param name="width">How many such tasks the caller would run at a time.</param>
    /// <param name="call">Calls the activity.</param>
    /// <param name="milliseconds">How long a task has run, if its result says so.</param>
    public Task<T> RunAsync<T>(int width, Func<Task<T>> call, Func<T, double>? milliseconds = null) =>
        share is null ? call() : RunInWindowAsync(width, call, milliseconds);

    /// <summary>Waits until all peers may start their next tasks. After each turn, jobs that have waited go first.</summary>
    public async Task ReserveAsync(int peers, double taskSeconds)
    {
        if (share is null || (peers == _reserved && context.CurrentUtcDateTime - _askedAt < s_turn * Math.Min(share.Weight(), 1)))
            return;
        await _asking;
        var since = context.CurrentUtcDateTime;
        while (await ClaimAsync(TaskClass.Peer, peers, since, taskSeconds) == 0)
            await context.CreateTimer(SlotClaim.PauseAfter(context.CurrentUtcDateTime - since), CancellationToken.None);
        _reserved = peers;
    }

    /// <summary>Ends the claim, if there is one. A later task makes a new one.</summary>
    public async Task ReleaseAsync()
    {
        while (!_asking.IsCompleted)
            await _asking;
        if (share is not null && _hasClaim)
            await (_asking = ClaimAsync(TaskClass.Short, 0, context.CurrentUtcDateTime, 0));
    }

    private async Task<T> RunInWindowAsync<T>(int width, Func<Task<T>> call, Func<T, double>? milliseconds)
    {
        var turn = new TaskCompletionSource();
        _waiting.Enqueue(turn);
        _askedAt ??= context.CurrentUtcDateTime;
        var ready = Math.Max(width, _outstanding + _waiting.Count);
        if (IsStale || ready > Math.Max(SmallWindow, 2 * _claimed))
            Refresh(ready);
        Grant();
        await turn.Task;
        try
        {
            var result = await call();
            if (milliseconds?.Invoke(result) / 1_000 is { } seconds)
                _taskSeconds = double.Lerp(_taskSeconds ?? seconds, seconds, Smoothing);
            return result;
        }
        finally
        {
            if (IsStale && _outstanding + _waiting.Count > 1)
                Refresh(_outstanding + _waiting.Count);
            _outstanding--;
            Grant();
        }
    }

    private void Grant()
    {
        while (_outstanding < Math.Max(1, Window) && _waiting.TryDequeue(out var next))
        {
            _outstanding++;
            next.SetResult();
        }
    }

    // Tasks go on under the old window meanwhile.
    private void Refresh(int ready)
    {
        if (_asking.IsCompleted)
            _asking = AskAsync();

        async Task AskAsync()
        {
            _allotted = await ClaimAsync(TaskClass.Short, ready, context.CurrentUtcDateTime, _taskSeconds ?? 0);
            Grant();
        }
    }

    private async Task<double> ClaimAsync(TaskClass kind, int width, DateTime since, double taskSeconds)
    {
        _hasClaim = width > 0;
        _claimed = width;
        _reserved = 0;
        var demand = new SlotDemand(Fingerprint.Of(context.InstanceId), width, since, taskSeconds) { Share = share!, Class = kind };
        try
        {
            return await context.CallActivityAsync<double>(nameof(SlotActivities.ClaimSlots), demand, JobOrchestration.Retries);
        }
        catch (TaskFailedException)
        {
            // The host has logged it. Fairness is not worth a job's work.
            return width;
        }
        finally
        {
            _askedAt = context.CurrentUtcDateTime;
        }
    }
}
