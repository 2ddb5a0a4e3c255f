using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Drives this instance's partitions when the app runs on several. The timer function fires on one instance only, so each owner ticks its
/// own partitions in the background, independently of each other, and releases those that stop, change or are requested elsewhere.
/// A partition without an owner is adopted by the instance that receives its hub partition or, failing that, by the timer's.
/// </summary>
internal sealed partial class PartitionScheduler(
    StreamCatalog catalog, PartitionWorkers workers, PartitionLeases leases, WorkerServices services) : IAsyncDisposable
{
    /// <summary>How long the timer leaves a partition without an owner to the instances that receive events.</summary>
    public static readonly TimeSpan AdoptionDelay = TimeSpan.FromSeconds(3);

    // A tick that loads a state may go on to replay the hub's log. One stream must not take all of these slots.
    private const int MaxLoads = 16;
    private const int MaxLoadsPerStream = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = services.Logger;
    private readonly ConcurrentDictionary<(string Hub, int Partition), bool> _received = new();
    private readonly Dictionary<(Activity Activity, StreamPlace? Place), Task> _running = [];
    private readonly SemaphoreSlim _loads = new(MaxLoads);
    private readonly ConditionalWeakTable<ActiveStream, SemaphoreSlim> _loadsOfStream = [];
    private readonly CancellationTokenSource _stopping = new();
    private Dictionary<StreamPlace, long> _freeSince = [];
    private Listed? _listed;
    private long? _sweptAt;
    private ITimer? _timer;
    private bool _isStopped;

    private enum Activity
    {
        Renew,
        Schedule,
        Trim,
        Tick,
        Release,
    }

    /// <summary>Starts the background loop, unless it is running.</summary>
    public void Start()
    {
        lock (_running)
        {
            if (_timer is not null || _isStopped)
                return;
            // The loop outlives the invocation that starts it, and must not inherit its trace or data flow.
            using (ExecutionContext.SuppressFlow())
                _timer = services.Time.CreateTimer(_ => Poll(), null, Interval, Interval);
        }
    }

    /// <summary>Notes that a hub's trigger delivers a partition to this instance.</summary>
    public void Receives(string hub, int partition)
    {
        if (_received.TryAdd((hub.ToUpperInvariant(), partition), true))
            Start();
    }

    /// <summary>Starts one round of the loop.</summary>
    public void Poll()
    {
        var hasWorkers = workers.All.Count > 0;
        if (hasWorkers)
            Run(Activity.Renew, null, leases.RenewAsync);
        if (hasWorkers || !_received.IsEmpty)
            Run(Activity.Schedule, null, ScheduleAsync);
    }

    /// <summary>Adopts the partitions that no other instance has taken. Their work runs in the background.</summary>
    /// <param name="partitionsOf">Gives a stream's partitions.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    public async Task AdoptOrphansAsync(Func<ActiveStream, Task<List<StreamPlace>>> partitionsOf, CancellationToken cancellationToken)
    {
        Start();
        var (streams, time) = (await catalog.StreamsAsync(cancellationToken), services.Time);
        var freeSince = new Dictionary<StreamPlace, long>();
        foreach (var stream in streams)
        {
            var places = await partitionsOf(stream);
            var listing = _listed is { } listed && time.GetElapsedTime(listed.At) < 2 * Interval
                ? listed.Listing
                : await ListAsync(cancellationToken);
            // The owner of a paused stream sends its buffered output before it releases a partition, unless it dies.
            foreach (var place in places.Where(p => IsRunning(stream) ? listing.IsFree(p) : listing.IsExpired(p)))
            {
                freeSince[place] = _freeSince.GetValueOrDefault(place, time.GetTimestamp());
                if (time.GetElapsedTime(freeSince[place]) >= AdoptionDelay)
                    Adopt(stream, place);
            }
        }
        _freeSince = freeSince;
        if (_sweptAt is { } swept && time.GetElapsedTime(swept) < SweepInterval)
            return;
        _sweptAt = time.GetTimestamp();
        await leases.SweepAsync(streams, cancellationToken);
    }

    /// <summary>Completes when no background work is running.</summary>
    /// <param name="except">A stream whose work is not waited for; null for none.</param>
    public async Task WhenIdleAsync(string? except = null)
    {
        while (true)
        {
            List<Task> running;
            lock (_running)
                running = [.. _running.Where(work => except is null || work.Key.Place?.Stream != except).Select(work => work.Value)];
            if (running.Count == 0)
                return;
            await Task.WhenAll(running);
        }
    }

    /// <summary>Stops the loop. Ticks get a moment to finish: one that is cancelled cannot record what it has sent.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_running)
        {
            if (_isStopped)
                return;
            _isStopped = true;
            _timer?.Dispose();
        }
        foreach (var worker in workers.All)
            worker.Interrupt();
        _stopping.CancelAfter(ShutdownTimeout);
        await WhenIdleAsync();
        _stopping.Dispose();
        _loads.Dispose();
    }

    private static bool IsRunning(ActiveStream stream) => stream.Definition.Status == StreamStatus.Running;

    private async Task ScheduleAsync(CancellationToken cancellationToken)
    {
        // Taken first, so that the definitions and leases are at least as recent as these workers.
        var own = workers.All.Select(worker => (worker, worker.IsOwner)).ToList();
        var running = (await catalog.StreamsAsync(cancellationToken)).Where(IsRunning).ToDictionary(s => s.Name, StringComparer.Ordinal);
        if (running.Count == 0 && own.Count == 0)
            return;
        var listing = await ListAsync(cancellationToken);
        foreach (var (worker, isOwner) in own)
        {
            var isCurrent = running.GetValueOrDefault(worker.Place.Stream)?.ETag == worker.Stream.ETag;
            if (!isCurrent || worker.IsRetired || (isOwner && !listing.MayRetain(worker.Place)))
                Release(worker);
            else if (worker.IsTickDue)
                Run(Activity.Tick, worker.Place, token => TickAsync(worker, token));
        }
        Run(Activity.Trim, null, _ => workers.TrimAsync());
        if (running.Values.Any(stream => Adoptable(stream, listing).Any()))
        {
            // Whoever changes a stream releases its partitions afterwards, and the cached definition may predate that.
            catalog.Invalidate();
            foreach (var stream in (await catalog.StreamsAsync(cancellationToken)).Where(IsRunning))
                Adoptable(stream, listing).ToList().ForEach(place => Adopt(stream, place));
        }
        await leases.ReleaseUnusedAsync(listing, workers.All.Select(worker => worker.Place), cancellationToken);
    }

    private IEnumerable<StreamPlace> Adoptable(ActiveStream stream, PartitionLeases.Listing listing)
    {
        var inputs = stream.Spec.Sources.SelectMany((source, index) =>
            Received(source.Hub).Select(partition => stream.Place(StreamStage.Input, HubPartition.Number(index, partition))));
        var shuffles = Received(services.Shuffle.Hub)
            .Where(partition => stream.Compiled.IsShuffled && partition < stream.Definition.ShufflePartitions)
            .Select(partition => stream.Place(StreamStage.Shuffle, partition));
        return inputs.Concat(shuffles).Where(place => !workers.Contains(place) && listing.IsFree(place));

        IEnumerable<int> Received(string hub) =>
            _received.Keys.Where(key => key.Hub.Equals(hub, StringComparison.OrdinalIgnoreCase)).Select(key => key.Partition);
    }

    private void Adopt(ActiveStream stream, StreamPlace place)
    {
        if (workers.TryAdd(stream, place) is not { } worker)
            return;
        if (IsRunning(stream))
            Run(Activity.Tick, place, token => TickAsync(worker, token));
        else
            Run(Activity.Release, place, token => RecoverAsync(worker, token));
    }

    private async Task TickAsync(PartitionWorker worker, CancellationToken cancellationToken)
    {
        if (!await worker.TryAcquireAsync(cancellationToken))
            return;
        if (worker.IsLoaded)
        {
            await worker.TickAsync(cancellationToken);
            return;
        }
        var ofStream = _loadsOfStream.GetValue(worker.Stream, _ => new SemaphoreSlim(MaxLoadsPerStream));
        await LimitAsync(ofStream, () => LimitAsync(_loads, () => worker.TickAsync(cancellationToken)));

        async Task LimitAsync(SemaphoreSlim slots, Func<Task> work)
        {
            await slots.WaitAsync(cancellationToken);
            try
            {
                await work();
            }
            finally
            {
                slots.Release();
            }
        }
    }

    private async Task RecoverAsync(PartitionWorker worker, CancellationToken cancellationToken)
    {
        if (await worker.TryAcquireAsync(cancellationToken))
            await worker.LoadAsync(cancellationToken);
        await workers.RemoveAsync(worker);
    }

    private void Release(PartitionWorker worker)
    {
        worker.Interrupt();
        Run(Activity.Release, worker.Place, _ => workers.RemoveAsync(worker));
    }

    private async Task<PartitionLeases.Listing> ListAsync(CancellationToken cancellationToken) =>
        (_listed = new Listed(services.Time.GetTimestamp(), await leases.ListAsync(cancellationToken))).Listing;

    // Skipped while the previous run is still going; the next round retries what fails.
    private void Run(Activity activity, StreamPlace? place, Func<CancellationToken, Task> work)
    {
        lock (_running)
        {
            if (_isStopped || _running.ContainsKey((activity, place)))
                return;
            using (ExecutionContext.SuppressFlow())
                _running[(activity, place)] = Task.Run(RunAsync, CancellationToken.None);
        }

        async Task RunAsync()
        {
            try
            {
                await work(_stopping.Token);
            }
            catch (Exception e) when (e is PartitionInterruptedException || _stopping.IsCancellationRequested)
            {
                // The partition's next owner continues from its last commit.
            }
            catch (Exception e)
            {
                if (place is null)
                    LogRound(e);
                else
                    LogTick(e, place.Stream, place.Origin(0).Place);
            }
            finally
            {
                lock (_running)
                    _running.Remove((activity, place));
            }
        }
    }

    [LoggerMessage(5, LogLevel.Warning, "{Place} of stream '{Stream}' could not continue; retrying")]
    private partial void LogTick(Exception error, string stream, string place);

    [LoggerMessage(6, LogLevel.Warning, "Could not renew or check the leases of stream partitions; retrying")]
    private partial void LogRound(Exception error);

    private sealed record Listed(long At, PartitionLeases.Listing Listing);
}
