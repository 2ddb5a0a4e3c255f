using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// The progress of a long task. An orchestration learns of it only when the task ends, so the task writes it to a blob meanwhile, and
/// readers of the job add it to the orchestration's status.
/// </summary>
internal sealed class LiveProgress : IAsyncDisposable
{
    /// <summary>How often it is written, if it has changed.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly PeriodicTimer _timer;
    private readonly Task _writing;

    /// <summary>Writes what <paramref name="current"/> returns, on another thread, until disposed.</summary>
    public LiveProgress(IObjectStore store, TimeProvider time, JobRun run, Func<Update> current, CancellationToken cancellationToken)
    {
        _timer = new PeriodicTimer(Interval, time);
        _writing = WriteAsync(store, PathOf(run), current, cancellationToken);
    }

    /// <summary>The blob, in the container of jobs.</summary>
    public static string PathOf(JobRun run) => $"{run.Folder}progress.json";

    /// <summary>Returns a job with the progress of its running task, if that is ahead of the orchestration's.</summary>
    public static async Task<JobView> ApplyAsync(IObjectStore store, JobView job, string run, CancellationToken cancellationToken)
    {
        try
        {
            return job.Progress is { } progress
                && await store.TryReadAllAsync(JobFiles.Container, PathOf(new JobRun(job.Id, run)), cancellationToken) is { } json
                && JsonSerializer.Deserialize<Update>(json, StoredJson.Options) is { } live && live.TasksDone > progress.TasksDone
                ? job with { Progress = progress with { TasksDone = live.TasksDone, Note = live.Note ?? progress.Note } }
                : job;
        }
        catch (Exception e) when (e is StorageException or JsonException)
        {
            return job;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WriteAsync(IObjectStore store, string path, Func<Update> current, CancellationToken cancellationToken)
    {
        Update? written = null;
        while (await _timer.WaitForNextTickAsync(cancellationToken))
        {
            var update = current();
            if (update == written)
                continue;
            try
            {
                var json = JsonSerializer.SerializeToUtf8Bytes(update, StoredJson.Options);
                await store.WriteAsync(JobFiles.Container, path, new MemoryStream(json), WriteCondition.None, cancellationToken);
                written = update;
            }
            catch (StorageException)
            {
                // Progress must not fail the task. The next tick retries.
            }
        }
    }

    /// <summary>The fields of <see cref="JobProgress"/> that change within a task; a null note leaves the orchestration's.</summary>
    internal sealed record Update(int TasksDone, string? Note = null);
}
