using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Long polling for jobs. All requests that wait for the same job share one polling loop.</summary>
internal sealed class JobWait(Topology topology, TimeProvider time, IEndSignals? signals = null)
{
    /// <summary>The longest wait. Load balancers end connections that are silent for a few minutes.</summary>
    public const int MaxSeconds = 30;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    // A small write ends within this time, and a usual pause would be a large part of it.
    private static readonly TimeSpan s_smallJob = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pauseOfSmallJob = TimeSpan.FromMilliseconds(15);

    // Where the end is signalled, polls only find progress.
    private static readonly TimeSpan s_firstPauseWithSignals = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, Loop> _loops = new(StringComparer.Ordinal);

    /// <summary>Returns a job when its status or progress changes or the timeout expires; at once if it has ended.</summary>
    /// <param name="id">The job.</param>
    /// <param name="find">Reads the job. It may be called for other requests after this one has returned.</param>
    /// <param name="client">The task hub.</param>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="cancellationToken">Cancels this request's wait.</param>
    public async Task<JobView> ForChangeAsync(
        string id, Func<CancellationToken, Task<JobView>> find, DurableTaskClient client, TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        var signal = signals?.NextEndAsync(id);
        var job = await find(cancellationToken);
        if (timeout == TimeSpan.Zero || HasEnded(job))
            return job;
        var waiter = new Waiter(job);
        var (loop, isNew) = Join(job.Id, waiter);
        try
        {
            if (isNew)
                _ = PollAsync(job, loop, find, client, signal);
            Task changed = waiter.Changed.Task;
            await changed.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            return changed.IsCompleted ? await waiter.Changed.Task : waiter.Latest;
        }
        finally
        {
            if (Leave(job.Id, loop, waiter))
            {
                await loop.Stop.CancelAsync();
                loop.Stop.Dispose();
            }
        }
    }

    private static bool HasEnded(JobView job) => job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled;

    private static bool Differ(JobView one, JobView other) => one.Status != other.Status || one.Progress != other.Progress;

    private (Loop Loop, bool IsNew) Join(string id, Waiter waiter)
    {
        lock (_loops)
        {
            if (!_loops.TryGetValue(id, out var loop))
                _loops[id] = loop = new Loop([], new CancellationTokenSource());
            loop.Waiters.Add(waiter);
            return (loop, loop.Waiters.Count == 1);
        }
    }

    // True for the last waiter of a loop.
    private bool Leave(string id, Loop loop, Waiter waiter)
    {
        lock (_loops)
            return loop.Waiters.Remove(waiter) && loop.Waiters.Count == 0 && _loops.Remove(id);
    }

    private List<Waiter> WaitersOf(Loop loop)
    {
        lock (_loops)
            return [.. loop.Waiters];
    }

    private async Task PollAsync(
        JobView job, Loop loop, Func<CancellationToken, Task<JobView>> find, DurableTaskClient client, Task? signal)
    {
        var stop = loop.Stop.Token;
        // The embedded task hub signals completion. A shared one would poll for it, beside this loop.
        var end = topology.IsSingleProcess ? WaitForEndAsync(client, job.Id, stop) : Task.CompletedTask;
        var pause = signal is null ? FirstPause : s_firstPauseWithSignals;
        while (true)
        {
            var isYoung = signal is null && !topology.IsSingleProcess && (time.GetUtcNow() - job.CreatedAt).Duration() < s_smallJob;
            var next = Task.Delay(isYoung ? s_pauseOfSmallJob : pause, time, stop);
            if (!isYoung) pause = pause * 1.5 < LongestPause ? pause * 1.5 : LongestPause;
            // The embedded task hub's signal comes once, and the job may show its end a moment later.
            await Task.WhenAny(signal ?? (end.IsCompleted ? next : end), next);
            if (stop.IsCancellationRequested)
                return;
            signal = signals?.NextEndAsync(job.Id);
            // A request that joins during the read may have seen a later state than it returns.
            var waiters = WaitersOf(loop);
            try
            {
                job = await find(stop);
                (HasEnded(job) ? WaitersOf(loop) : waiters).ForEach(waiter => waiter.Offer(job));
            }
            catch (Exception e)
            {
                if (!stop.IsCancellationRequested)
                    waiters.ForEach(waiter => waiter.Changed.TrySetException(e));
            }
        }
    }

    private static async Task WaitForEndAsync(DurableTaskClient client, string id, CancellationToken cancellationToken)
    {
        try
        {
            await client.WaitForInstanceCompletionAsync(id, cancellationToken);
        }
        catch (Exception)
        {
            // Polling finds the end, too.
        }
    }

    private sealed record Loop(List<Waiter> Waiters, CancellationTokenSource Stop);

    private sealed class Waiter(JobView seen)
    {
        public TaskCompletionSource<JobView> Changed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public JobView Latest { get; private set; } = seen;

        public void Offer(JobView job)
        {
            if (Differ(job, Latest))
                Changed.TrySetResult(job);
            Latest = job;
        }
    }
}
