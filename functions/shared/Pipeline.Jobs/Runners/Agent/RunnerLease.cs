using System.Net;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A runner's side of a lease. The task's requests are repeated until they succeed or the lease is lost.</summary>
internal sealed class RunnerLease(LeasedTask task, RunnerClient client, TimeProvider time) : IDisposable
{
    private static readonly AsyncLocal<RunnerLease?> s_current = new();
    private static readonly TimeSpan s_maxRenewInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromMinutes(10);

    // It also ends by itself: a runner that is cut off must not keep running what another has taken over.
    private readonly CancellationTokenSource _lost = new(TimeSpan.FromSeconds(task.LeaseSeconds), time);
    private volatile bool _isJobCancelled;

    /// <summary>The lease of the running task.</summary>
    public static RunnerLease Current => s_current.Value ?? throw new InvalidOperationException("Only a task can reach the app's store.");

    public string JobId => task.JobId;

    public CancellationToken Lost => _lost.Token;

    /// <summary>Cancelled when the runner stops. The lease is then given up as soon as the app is not reachable.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Why the lease is lost, once it is.</summary>
    public string LossReason { get; private set; } = "The app was not reachable for the length of the lease.";

    /// <summary>As of the last renewal.</summary>
    public bool IsJobCancelled => _isJobCancelled;

    /// <summary>The lines that wait to be sent to the job's log.</summary>
    public RunnerLogBuffer Log { get; } = new();

    /// <summary>Makes this the current lease until the calling asynchronous method ends.</summary>
    public void Enter() => s_current.Value = this;

    /// <summary>Renews the lease until it is lost, or the token is cancelled.</summary>
    public async Task RenewAsync(CancellationToken ct)
    {
        var length = TimeSpan.FromSeconds(task.LeaseSeconds);
        using var timer = new PeriodicTimer(length / 5 < s_maxRenewInterval ? length / 5 : s_maxRenewInterval, time);
        while (await timer.WaitForNextTickAsync(ct) && !_lost.IsCancellationRequested)
        {
            try
            {
                var response = await client.SendAsync(HttpMethod.Post, "renew", task.Token, null, length / 2, ct);
                var renewal = RunnerClient.Parse<LeaseRenewal>(response);
                _lost.CancelAfter(TimeSpan.FromSeconds(renewal.LeaseSeconds));
                _isJobCancelled = renewal.IsCancelled;
            }
            catch (HttpRequestException)
            {
                // Otherwise, the next tick tries again.
                await LoseIfStoppingAsync();
            }
            catch (RunnerRejectedException e)
            {
                await LoseAsync(e.Message);
            }
        }
    }

    /// <summary>Sends a request with the task's token.</summary>
    /// <param name="method">The method.</param>
    /// <param name="route">The route and the query.</param>
    /// <param name="body">The body; null for none.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <param name="onRepeat">Called before each further attempt, as the one before may have had its effect.</param>
    /// <exception cref="OperationCanceledException">The lease is lost.</exception>
    /// <exception cref="RunnerRejectedException">The app has rejected the request for another reason.</exception>
    public async Task<byte[]> SendAsync(
        HttpMethod method, string route, ReadOnlyMemory<byte>? body, CancellationToken ct, Action? onRepeat = null)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, Lost);
        for (var pause = s_firstPause; ; pause = Backoff.Doubled(pause, s_maxPause))
        {
            try
            {
                return await client.SendAsync(method, route, task.Token, body, s_requestTimeout, either.Token);
            }
            catch (HttpRequestException)
            {
                await LoseIfStoppingAsync();
                onRepeat?.Invoke();
                await Task.Delay(pause, time, either.Token);
            }
            catch (RunnerRejectedException e) when (e.Status == HttpStatusCode.Unauthorized)
            {
                await LoseAsync(e.Message);
                throw new OperationCanceledException(e.Message, e, Lost);
            }
        }
    }

    public void Dispose()
    {
        _lost.Cancel();
        _lost.Dispose();
    }

    private Task LoseIfStoppingAsync() => Stopping.IsCancellationRequested
        ? LoseAsync("The app is not reachable, and will offer the task again by itself.")
        : Task.CompletedTask;

    private Task LoseAsync(string reason)
    {
        LossReason = reason;
        return _lost.CancelAsync();
    }
}
