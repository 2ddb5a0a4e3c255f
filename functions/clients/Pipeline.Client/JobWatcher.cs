using Pipeline.Jobs;

namespace Pipeline.Client;

/// <summary>Follows a job to its end. The app answers when something has changed; one of an earlier version answers at once, and is asked again and
/// again: often at first, because most jobs are short, and rarely later.</summary>
/// <param name="client">The app.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="longestPause">The longest pause between two questions.</param>
internal sealed class JobWatcher(PipelineClient client, TimeProvider time, TimeSpan longestPause)
{
    // Shorter than what the app allows: a proxy between may have less patience.
    private const int WaitSeconds = 20;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    // A Functions host that restarts or is redeployed may be unavailable for over a minute.
    private static readonly TimeSpan MaxOutage = TimeSpan.FromMinutes(3);

    /// <summary>Waits until the job has ended.</summary>
    /// <param name="id">The job's id.</param>
    /// <param name="onChange">Is told every state that is seen, the last one too.</param>
    /// <param name="cancellationToken">Stops watching; the job goes on.</param>
    /// <returns>The job as it ended.</returns>
    public async Task<JobView> WatchAsync(string id, Action<JobView> onChange, CancellationToken cancellationToken)
    {
        var pause = FirstPause;
        long? silentSince = null;
        JobView? seen = null;
        while (true)
        {
            var (asked, isNews) = (time.GetTimestamp(), false);
            try
            {
                var job = await client.GetNextAsync(id, seen is null ? 0 : WaitSeconds, cancellationToken).ConfigureAwait(false);
                silentSince = null;
                onChange(job);
                if (job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled)
                    return job;
                isNews = job.Status != seen?.Status || job.Progress != seen.Progress;
                seen = job;
            }
            catch (Exception e) when (client.IsUnreachable(e))
            {
                silentSince ??= time.GetTimestamp();
                if (time.GetElapsedTime(silentSince.Value) > MaxOutage)
                    throw client.LostContact(id, e);
            }
            if (isNews || (silentSince is null && time.GetElapsedTime(asked) > longestPause))
                continue;
            await Task.Delay(pause, time, cancellationToken).ConfigureAwait(false);
            pause = pause * 1.25 < longestPause ? pause * 1.25 : longestPause;
        }
    }
}
