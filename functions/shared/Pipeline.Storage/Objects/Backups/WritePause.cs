using System.Diagnostics;

namespace Pipeline.Storage;

/// <summary>
/// Lets a backup ask all instances to hold their writes, by a marker that it keeps rewriting. An instance looks for the marker in the
/// background while it writes, so a few writes slip through: the backup detects those itself.
/// </summary>
/// <param name="store">The account of <see cref="Container"/>.</param>
internal sealed class WritePause(IObjectStore store)
{
    /// <summary>The marker's container. Writes to it never wait.</summary>
    public const string Container = "monitoring";

    /// <summary>The marker.</summary>
    public const string Path = "backup-pause";

    /// <summary>How often an instance that writes looks for the marker.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private Task _watch = Task.CompletedTask;
    private volatile TaskCompletionSource? _paused;

    /// <summary>How long a marker lasts that is not rewritten, as after a backup was killed.</summary>
    public TimeSpan Expiry { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Waits while writes are known to be paused.</summary>
    public Task WaitAsync(string container, CancellationToken ct)
    {
        if (container == Container) return Task.CompletedTask;
        lock (_lock)
        {
            if (_watch.IsCompleted)
            {
                using (ExecutionContext.SuppressFlow()) _watch = Task.Run(WatchAsync, CancellationToken.None);
            }
        }

        return _paused?.Task.WaitAsync(ct) ?? Task.CompletedTask;
    }

    /// <summary>Runs an action while writes are paused.</summary>
    public async Task HoldAsync(Func<Task> action, CancellationToken ct)
    {
        using var done = new CancellationTokenSource();
        await MarkAsync(ct);
        var renewal = RenewAsync(done.Token);
        try
        {
            await action();
        }
        finally
        {
            await done.CancelAsync();
            await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await store.DeleteAsync(Container, Path, CancellationToken.None);
        }
    }

    private Task<ObjectInfo> MarkAsync(CancellationToken ct) => store.WriteAsync(Container, Path, new MemoryStream(), default, ct);

    private async Task RenewAsync(CancellationToken done)
    {
        while (true)
        {
            await Backoff.WaitAsync(Expiry / 5, done);
            await MarkAsync(CancellationToken.None);
        }
    }

    private async Task WatchAsync()
    {
        try
        {
            var (version, since) = ("", 0L);
            while (await store.FindAsync(Container, Path, CancellationToken.None) is { } marker)
            {
                _paused ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                if (marker.ETag != version) (version, since) = (marker.ETag, Stopwatch.GetTimestamp());
                if (Stopwatch.GetElapsedTime(since) > Expiry) await store.DeleteAsync(Container, Path, CancellationToken.None);
                await Backoff.WaitAsync(s_pollInterval, CancellationToken.None);
            }
        }
        catch (StorageException)
        {
            // The writes report an outage themselves.
        }
        finally
        {
            Interlocked.Exchange(ref _paused, null)?.SetResult();
        }

        await Backoff.WaitAsync(CheckInterval, CancellationToken.None);
    }
}
