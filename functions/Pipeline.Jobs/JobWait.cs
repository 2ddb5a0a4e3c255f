using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Lets a request wait for what comes next of a job, without a thread.</summary>
internal static class JobWait
{
    /// <summary>The longest wait. Load balancers end connections that are silent for a few minutes.</summary>
    public const int MaxSeconds = 30;

    // The end is told by the task hub; only progress has to be looked for.
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>A job once its status or progress is another than now, or the time is over; at once if it has ended.</summary>
    /// <param name="find">Finds the job as it stands.</param>
    /// <param name="client">The task hub.</param>
    /// <param name="patience">The longest wait.</param>
    /// <param name="time">Measures it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<JobView> ForChangeAsync(Func<Task<JobView>> find, DurableTaskClient client, TimeSpan patience, TimeProvider time, CancellationToken cancellationToken)
    {
        var job = await find();
        if (patience == TimeSpan.Zero || job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled)
            return job;
        using var over = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellationToken);
        var end = client.WaitForInstanceCompletionAsync(job.Id, either.Token);
        try
        {
            var (seen, pause) = (job, FirstPause);
            while (!over.IsCancellationRequested && job.Status == seen.Status && job.Progress == seen.Progress)
            {
                var next = Task.Delay(pause, time, either.Token);
                // A task hub tells of the end once, or cannot: the job may show it a moment later.
                await (end.IsCompleted ? next : Task.WhenAny(end, next)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                job = await find();
                pause = pause * 1.5 < LongestPause ? pause * 1.5 : LongestPause;
            }
            return job;
        }
        finally
        {
            await either.CancelAsync();
            await ((Task)end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
