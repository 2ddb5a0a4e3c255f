using Microsoft.Extensions.Logging;
using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Journaling;

/// <summary>Sends the calls of a shard's hosts to its log while they are few, and to a journal while this instance is busy.</summary>
/// <remarks>It goes by the rate of calls and not by conflicts: an instance that commits without a pause never sees one.</remarks>
internal sealed class CallRouter(GridShard shard, GridSettings settings, GridWakeups wakeups, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    /// <summary>A journal is opened when so many calls come within the first time below, and closed when they take the second.</summary>
    public const int BusyCalls = 16;

    private static readonly TimeSpan s_busyWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_quietAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_syncInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<long> _arrivals = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Dispatcher _dispatcher = new(settings);
    private readonly List<Task> _lives = [];
    private Task<JournaledCalls>? _journaled;
    private int _pending;

    /// <summary>False if no other process writes the log.</summary>
    public required bool UsesJournals { get; init; }

    /// <exception cref="GridRefusedException">Too many calls wait.</exception>
    public async Task<T> RouteAsync<T>(Func<IHostCalls, Task<T>> call, CancellationToken ct)
    {
        if (UsesJournals && JournalForNewCall() is { } journaled)
        {
            try
            {
                if (Interlocked.Increment(ref _pending) > settings.MaxPending) throw GridShard.Busy();
                return await call(await journaled.WaitAsync(ct));
            }
            catch (JournalClosedException)
            {
                Detach(journaled);
            }
            finally
            {
                Interlocked.Decrement(ref _pending);
            }
        }
        return await call(new LoggedCalls(shard, new HostCommands(_dispatcher)));
    }

    /// <summary>Leaves an open journal to the other instances, as a crash does.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Task lives;
        lock (_gate) lives = Task.WhenAll(_lives);
        await lives;
        _stop.Dispose();
    }

    private Task<JournaledCalls>? JournalForNewCall()
    {
        lock (_gate)
        {
            if (_arrivals.Count == BusyCalls) _arrivals.Dequeue();
            _arrivals.Enqueue(time.GetTimestamp());
            if (_journaled is not null || !CallsCameWithin(s_busyWithin)) return _journaled;
            var opened = new TaskCompletionSource<JournaledCalls>(TaskCreationOptions.RunContinuationsAsynchronously);
            var stopping = _stop.Token;
            _lives.RemoveAll(life => life.IsCompleted);
            // It outlives the request, so it must not act as its caller.
            using (ExecutionContext.SuppressFlow()) _lives.Add(Task.Run(() => RunJournalAsync(opened, stopping), CancellationToken.None));
            return _journaled = opened.Task;
        }
    }

    private bool CallsCameWithin(TimeSpan period) => _arrivals.Count == BusyCalls && time.GetElapsedTime(_arrivals.Peek()) < period;

    private bool IsInUse(Task<JournaledCalls> journaled)
    {
        lock (_gate) return _journaled == journaled && CallsCameWithin(s_quietAfter);
    }

    private void Detach(Task<JournaledCalls> journaled)
    {
        lock (_gate)
        {
            if (_journaled == journaled) _journaled = null;
        }
    }

    private async Task RunJournalAsync(TaskCompletionSource<JournaledCalls> opened, CancellationToken stopping)
    {
        var journal = new Journal(shard, _dispatcher, time, stopping);
        try
        {
            await journal.OpenAsync();
            var peers = new PeerJournals(journal, shard.Journals, stopping);
            opened.SetResult(new JournaledCalls(journal, peers, new HostCommands(_dispatcher), wakeups));
            await SyncWhileInUseAsync(journal, opened.Task, stopping);
            await journal.CloseAsync();
        }
        catch (Exception e)
        {
            opened.TrySetException(e);
            if (e is not OperationCanceledException)
                logger.LogWarning(e, "Journal {Id} of the grid has failed. What it has acknowledged is merged from its file.", journal.Id);
        }
        finally
        {
            journal.View.Close();
            Detach(opened.Task);
        }
    }

    private async Task SyncWhileInUseAsync(Journal journal, Task<JournaledCalls> journaled, CancellationToken stopping)
    {
        try
        {
            while (IsInUse(journaled))
            {
                await Task.Delay(s_syncInterval, time, stopping);
                await journal.SyncAsync();
            }
        }
        catch (JournalClosedException)
        {
            // It was revoked or sealed, and is closed like any other.
        }
    }
}
