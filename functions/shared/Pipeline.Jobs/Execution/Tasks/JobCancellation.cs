using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Tells a running task that its job was cancelled. An orchestration that is terminated does not reach the activities that
/// other instances run for it, so the word goes through a blob.</summary>
internal sealed class JobCancellation : IAsyncDisposable
{
    /// <summary>How often a task looks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // When a task of this instance last began a look that found its job running.
    private static readonly ConditionalWeakTable<IObjectStore, ClassicLru<string, long>> s_looks = [];

    private readonly IObjectStore _store;
    private readonly TimeProvider _time;
    private readonly string _jobId;
    private readonly CancellationToken _host;
    private readonly CancellationTokenSource _cancelled;
    private readonly CancellationTokenSource _done = new();
    private readonly Task _watch;

    private JobCancellation(IObjectStore store, string jobId, TimeProvider time, CancellationToken cancellationToken)
    {
        (_store, _jobId, _time, _host) = (store, jobId, time, cancellationToken);
        _cancelled = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _watch = WatchAsync(time);
    }

    /// <summary>Leaves the word for the tasks.</summary>
    public static Task MarkAsync(IObjectStore store, string jobId, DateTimeOffset at, CancellationToken cancellationToken) =>
        store.WriteAsync(JobFiles.Container, JobFiles.Cancelled(jobId), new MemoryStream(Encoding.UTF8.GetBytes(at.ToString("O", CultureInfo.InvariantCulture))), WriteCondition.None, cancellationToken);

    /// <summary>Takes away the word that an earlier run of the job was cancelled: a job that is started again is no longer cancelled. One that
    /// was cancelled since it began still is, though its first task may come late.</summary>
    /// <param name="store">Where the word is.</param>
    /// <param name="jobId">The job.</param>
    /// <param name="startedAt">When this run began.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task ForgetAsync(IObjectStore store, string jobId, DateTime? startedAt, CancellationToken cancellationToken)
    {
        DataFlow.EnterJob(jobId);
        if (await store.TryReadAllAsync(JobFiles.Container, JobFiles.Cancelled(jobId), cancellationToken) is not { } mark)
            return;
        var isOfThisRun = DateTimeOffset.TryParse(Encoding.UTF8.GetString(mark), CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var at) && at.UtcDateTime >= startedAt;
        if (!isOfThisRun)
            await store.DeleteAsync(JobFiles.Container, JobFiles.Cancelled(jobId), cancellationToken);
    }

    /// <summary>Whether a job is marked as cancelled.</summary>
    internal static async Task<bool> IsMarkedAsync(IObjectStore store, string jobId, CancellationToken cancellationToken) =>
        await store.FindAsync(JobFiles.Container, JobFiles.Cancelled(jobId), cancellationToken) is not null;

    /// <summary>Starts to watch, with the first look after <see cref="Interval"/>; dispose it to stop.</summary>
    public static JobCancellation Watch(IObjectStore store, string jobId, TimeProvider time, CancellationToken cancellationToken) =>
        new(store, jobId, time, cancellationToken);

    /// <summary>Cancelled when the job is, or when the host stops.</summary>
    public CancellationToken Token => _cancelled.Token;

    /// <summary>Whether a task has found the job running so recently that one which starts now still stops before the cleanup.</summary>
    internal bool WasJustRunning => Looks.TryGet(_jobId, out var at) && _time.GetElapsedTime(at) < Interval / 2;

    private ClassicLru<string, long> Looks => s_looks.GetValue(_store, _ => new ClassicLru<string, long>(capacity: 64));

    /// <summary>Looks at once. False where it is the host that stops.</summary>
    public async Task<bool> IsJobCancelledAsync() => !_host.IsCancellationRequested && (Token.IsCancellationRequested || await IsMarkedAsync());

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _done.CancelAsync();
        await _watch;
        _done.Dispose();
        _cancelled.Dispose();
    }

    private async Task WatchAsync(TimeProvider time)
    {
        try
        {
            using var timer = new PeriodicTimer(Interval, time);
            while (await timer.WaitForNextTickAsync(_done.Token))
            {
                if (!await IsMarkedAsync())
                    continue;
                await _cancelled.CancelAsync();
                return;
            }
        }
        catch (OperationCanceledException)
        {
            // The task has ended first.
        }
    }

    private async Task<bool> IsMarkedAsync()
    {
        try
        {
            var began = _time.GetTimestamp();
            var isMarked = await IsMarkedAsync(_store, _jobId, _done.Token);
            if (isMarked) Looks.TryRemove(_jobId);
            else Looks.AddOrUpdate(_jobId, began);
            return isMarked;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return false; // The store is away for a moment: no reason to fail a task that may be doing well. We look again.
        }
    }
}
