using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Drives this instance's partitions. The timer function fires on one instance only, so each owner ticks its own partitions
/// in the background, independently of each other, and releases those that stop, change or are requested elsewhere.
/// A partition without an owner is adopted by the instance that receives its hub partition or, failing that, by the timer's.
/// </summary>
internal sealed partial class PartitionScheduler(
    StreamCatalog catalog, PartitionWorkers workers, IPartitionOwnership ownership, WorkerServices services,
    Func<ActiveStream, RestartException, CancellationToken, Task> restart,
    Func<ActiveStream, CancellationToken, Task> repartition, Func<ActiveStream, CancellationToken, Task> replay) : IAsyncDisposable
{
    // A tick that loads a state may go on to replay the hub's log. One stream must not take all of these slots.
    private const int MaxLoads = 16;
    private const int MaxLoadsPerStream = 4;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = services.Logger;
    private readonly ConcurrentDictionary<(string Hub, int Partition), bool> _received = new();
    private readonly Dictionary<(Activity Activity, StreamPlace? Place), Task> _running = [];
    private readonly SemaphoreSlim _loads = new(MaxLoads);
    private readonly ConditionalWeakTable<ActiveStream, SemaphoreSlim> _loadsOfStream = [];
    private readonly ConditionalWeakTable<ActiveStream, object> _replayed = [];
    private readonly CancellationTokenSource _stopping = new();
    private Dictionary<StreamPlace, long> _freeSince = [];
    private Listed? _listed;
    private long? _sweptAt;
    private long _adoptsUntil;
    private volatile bool _hasRunningStreams;
    private ITimer? _timer;
    private bool _isStopped;

    private enum Activity
    {
        Repartition,
        Adopt,
        Renew,
        Schedule,
        Trim,
        Tick,
        Release,
    }

    /// <summary>What receives the hubs while this instance searches for orphans; null where triggers do.</summary>
    public HubPump? Pump { get; init; }

    /// <summary>Whether the last search for orphans found a running stream, or this instance owns a partition.</summary>
    public bool HasWork => _hasRunningStreams || workers.All.Count > 0;

    /// <summary>Starts the background loop, unless it is running.</summary>
    public void Start()
    {
        lock (_running)
        {
            if (_timer is not null || _isStopped)
                return;
            // The loop outlives the invocation that starts it, and must not inherit its trace or data flow.
            using (ExecutionContext.SuppressFlow())
                _timer = services.Time.CreateTimer(_ => Poll(), null, services.Options.TickInterval, services.Options.TickInterval);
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
            _ = Run(Activity.Renew, null, ownership.RenewAsync);
        if (hasWorkers || !_received.IsEmpty)
            _ = Run(Activity.Schedule, null, ScheduleAsync);
        if (services.Time.GetTimestamp() < Volatile.Read(ref _adoptsUntil))
            _ = Run(Activity.Adopt, null, AdoptAllAsync);
    }

    /// <summary>Makes each round of the loop adopt orphans, for some time.</summary>
    public void AdoptOrphansFor(TimeSpan duration) => Volatile.Write(
        ref _adoptsUntil, services.Time.GetTimestamp() + (long)(duration.TotalSeconds * services.Time.TimestampFrequency));

    /// <summary>Starts adopting the partitions that no other instance has taken.</summary>
    /// <returns>The end of the search. The partitions' work goes on in the background.</returns>
    public Task AdoptOrphansAsync()
    {
        Start();
        return Run(Activity.Adopt, null, AdoptAllAsync);
    }

    /// <summary>Starts a stream that was just applied or resumed, unless it is left to the instances that receive its events.</summary>
    public void AdoptSoon()
    {
        if (ownership.AdoptionDelay == TimeSpan.Zero)
            _ = AdoptOrphansAsync();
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
        if (Pump is not null)
            await Pump.DisposeAsync();
        _stopping.Dispose();
        _loads.Dispose();
    }

    private static bool IsRunning(ActiveStream stream) => stream.Definition.Status == StreamStatus.Running;

    private async Task AdoptAllAsync(CancellationToken cancellationToken)
    {
        var (streams, time) = (await catalog.StreamsAsync(cancellationToken), services.Time);
        _hasRunningStreams = streams.Any(IsRunning);
        if (Pump is not null)
            await Pump.RenewAsync(cancellationToken);
        var freeSince = new Dictionary<StreamPlace, long>();
        foreach (var stream in streams)
        {
            // Events that are on their way through the shuffle cannot be handed over; such a stream has an alarm instead.
            if (IsRunning(stream) && stream.SplitsSinkKeys && !stream.Compiled.GathersEvents)
            {
                _ = Run(Activity.Repartition, stream.Place(StreamStage.Input, 0), token => repartition(stream, token));
                continue;
            }

            var places = await PlacesAsync(stream, cancellationToken);
            var listing = _listed is { } listed && time.GetElapsedTime(listed.At) < 2 * services.Options.TickInterval
                ? listed.Listing
                : await ListAsync(cancellationToken);
            // The owner of a paused stream sends its buffered output before it releases a partition, unless it dies.
            foreach (var place in places.Where(p => IsRunning(stream) ? listing.IsFree(p) : listing.IsExpired(p)))
            {
                freeSince[place] = _freeSince.GetValueOrDefault(place, time.GetTimestamp());
                if (time.GetElapsedTime(freeSince[place]) >= ownership.AdoptionDelay)
                    Adopt(stream, place);
            }
        }
        _freeSince = freeSince;
        if (_sweptAt is { } swept && time.GetElapsedTime(swept) < SweepInterval)
            return;
        _sweptAt = time.GetTimestamp();
        await ownership.SweepAsync(streams, cancellationToken);
    }

    // Empty while a hub of the stream is unreachable.
    private async Task<List<StreamPlace>> PlacesAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        try
        {
            var inputs = await stream.InputsAsync(services.Log, cancellationToken);
            return [.. inputs.Select(partition => stream.Place(StreamStage.Input, partition)), .. stream.Shuffles];
        }
        catch (EventHubException e)
        {
            if (IsRunning(stream))
                LogHub(e, stream.Spec.Hub, stream.Name);
            return [];
        }
    }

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
            else if (worker.Behind is RestartException reached)
                _ = Run(Activity.Tick, worker.Place, token => restart(worker.Stream, reached, token));
            else if (worker.Behind is StateLayoutException && _replayed.TryAdd(worker.Stream, worker.Place))
                _ = Run(Activity.Repartition, worker.Place, token => ReplayAsync(worker.Stream, token));
            else if (worker.IsTickDue)
                _ = Run(Activity.Tick, worker.Place, token => TickAsync(worker, token));
        }
        _ = Run(Activity.Trim, null, _ => workers.TrimAsync());
        if (running.Values.Any(stream => Adoptable(stream, listing).Any()))
        {
            // Whoever changes a stream releases its partitions afterwards, and the cached definition may predate that.
            catalog.Invalidate();
            foreach (var stream in (await catalog.StreamsAsync(cancellationToken)).Where(IsRunning))
                Adoptable(stream, listing).ToList().ForEach(place => Adopt(stream, place));
        }
        await listing.ReleaseUnusedAsync(workers.All.Select(worker => worker.Place), cancellationToken);
    }

    private IEnumerable<StreamPlace> Adoptable(ActiveStream stream, IPartitionOwners listing)
    {
        var inputs = stream.Spec.Sources.SelectMany((source, index) =>
            Received(source.Hub).Select(partition => stream.Place(StreamStage.Input, HubPartition.Number(index, partition))));
        var shuffles = stream.Shuffles.IntersectBy(Received(services.Shuffle.Hub), place => place.Partition);
        return inputs.Concat(shuffles).Where(place => !workers.Contains(place) && listing.IsFree(place));

        IEnumerable<int> Received(string hub) =>
            _received.Keys.Where(key => key.Hub.Equals(hub, StringComparison.OrdinalIgnoreCase)).Select(key => key.Partition);
    }

    private void Adopt(ActiveStream stream, StreamPlace place)
    {
        if (workers.TryAdd(stream, place) is not { } worker)
            return;
        if (IsRunning(stream))
            _ = Run(Activity.Tick, place, token => TickAsync(worker, token));
        else
            _ = Run(Activity.Release, place, token => RecoverAsync(worker, token));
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

    // A stream that cannot be replayed keeps its alarm, and is not examined again.
    private async Task ReplayAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        try
        {
            await replay(stream, cancellationToken);
        }
        catch
        {
            _replayed.Remove(stream);
            throw;
        }
    }

    private async Task RecoverAsync(PartitionWorker worker, CancellationToken cancellationToken)
    {
        if (await worker.TryAcquireAsync(cancellationToken))
            await worker.ContinueAsync(_ => Task.CompletedTask, cancellationToken);
        await workers.RemoveAsync(worker);
    }

    private void Release(PartitionWorker worker)
    {
        worker.Interrupt();
        _ = Run(Activity.Release, worker.Place, _ => workers.RemoveAsync(worker));
    }

    private async Task<IPartitionOwners> ListAsync(CancellationToken cancellationToken) =>
        (_listed = new Listed(services.Time.GetTimestamp(), await ownership.ListAsync(cancellationToken))).Listing;

    // Skipped while the previous run is still going; the next round retries what fails.
    private Task Run(Activity activity, StreamPlace? place, Func<CancellationToken, Task> work)
    {
        lock (_running)
        {
            if (_isStopped || _running.ContainsKey((activity, place)))
                return Task.CompletedTask;
            using (ExecutionContext.SuppressFlow())
                return _running[(activity, place)] = Task.Run(RunAsync, CancellationToken.None);
        }

        async Task RunAsync()
        {
            try
            {
                await work(_stopping.Token);
            }
            catch (Exception e) when (e is PartitionInterruptedException or RestartException || _stopping.IsCancellationRequested)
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

    [LoggerMessage(3, LogLevel.Warning, "Could not query hub '{Hub}' of stream '{Stream}'; retrying")]
    private partial void LogHub(Exception error, string hub, string stream);

    [LoggerMessage(5, LogLevel.Warning, "{Place} of stream '{Stream}' could not continue; retrying")]
    private partial void LogTick(Exception error, string stream, string place);

    [LoggerMessage(6, LogLevel.Warning, "Could not check or renew the ownership of stream partitions; retrying")]
    private partial void LogRound(Exception error);

    private sealed record Listed(long At, IPartitionOwners Listing);
}
