using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Stops a crash loop: a file is rejected once three processes have died while reading the same part of it.</summary>
/// <remarks>
/// An attempt writes a marker and deletes it when it ends or is cancelled, so only a crash leaves one behind. A crash also leaves
/// markers for healthy files that were being read. Tasks with a marker therefore run one at a time, and the next crash counts for one.
/// A process that something else keeps killing soon after its start would blame whichever file it reads first. So the last attempt waits
/// until the process has stayed up.
/// </remarks>
internal sealed class ImportAttempts(TimeProvider time) : IDisposable
{
    private const int MaxCrashes = 3;

    private static readonly TimeSpan s_stableAfter = TimeSpan.FromSeconds(30);

    private readonly string _process = Guid.NewGuid().ToString("n");
    private readonly SemaphoreSlim _suspects = new(1);
    private readonly long _started = time.GetTimestamp();

    /// <summary>The attempts of this process.</summary>
    public static ImportAttempts Shared { get; } = new(TimeProvider.System);

    /// <summary>Runs one attempt to read a part of the file at <paramref name="path"/>.</summary>
    /// <exception cref="DamagedFileException">Three earlier attempts ended with a crash.</exception>
    public async Task<T> RunAsync<T>(IObjectStore store, ImportPart part, string path, Func<Task<T>> read, CancellationToken ct)
    {
        var prefix = FormattableString.Invariant($"{JobFiles.Work(part.JobId, part.Run)}attempt-{part.File}-{part.Part + 1}-");
        var own = prefix + _process;
        var crashes = await store.ListAsync(JobFiles.Container, prefix, ct).Select(f => f.Path).Where(p => p != own).ToListAsync(ct);
        if (crashes.Count >= MaxCrashes)
        {
            throw new DamagedFileException(path, "The process ended abruptly three times while reading it, so it is not retried. "
                + "Check the app's log and memory. Then split the file or save it as Parquet, and upload it again.");
        }

        if (crashes.Count == MaxCrashes - 1 && s_stableAfter - time.GetElapsedTime(_started) is { Ticks: > 0 } left)
            await Task.Delay(left, time, ct);
        var isSuspect = crashes.Count > 0;
        if (isSuspect) await _suspects.WaitAsync(ct);
        try
        {
            var result = await RunMarkedAsync(store, own, read, ct);
            // The part is readable, so the earlier crash had another cause.
            foreach (var marker in crashes) await store.DeleteAsync(JobFiles.Container, marker, ct);
            return result;
        }
        finally
        {
            if (isSuspect) _suspects.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _suspects.Dispose();

    private static async Task<T> RunMarkedAsync<T>(IObjectStore store, string marker, Func<Task<T>> read, CancellationToken ct)
    {
        Task<T> reading;
        try
        {
            await store.WriteAsync(JobFiles.Container, marker, Stream.Null, WriteCondition.None, ct);
            reading = Task.Run(read, ct);
            // A host that shuts down does not wait for native code, so the marker is deleted as soon as the task is cancelled.
            await ((Task)reading).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            await store.DeleteAsync(JobFiles.Container, marker, CancellationToken.None);
        }

        return await reading;
    }
}
