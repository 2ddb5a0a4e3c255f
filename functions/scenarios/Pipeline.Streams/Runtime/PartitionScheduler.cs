using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Drives this instance's partitions. The timer function fires on one instance only, so each owner ticks its own partitions
/// in the background, independently of each other, and releases those that stop, change or are requested elsewhere.
/// A partition without an owner is adopted by the instance that receives its hub partition or, failing that, by the timer's.
/// On demand, the loop does only what the <see cref="InvocationGate"/> allows, and a <see cref="Round"/> adopts partitions.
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

    // On demand: deliveries arrive just after a full second, and come before the tick.
    private static readonly TimeSpan TickPhase = TimeSpan.FromMilliseconds(300);

    // On demand, every fourth tick lists the leases: a listing is billed as a write.
    private static readonly TimeSpan ListingLifetime = TimeSpan.FromMilliseconds(3_500);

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

    // When an invocation last began while this instance owned nothing.
    private long _resumedAt;
    private ITimer? _timer;
    private bool _isStopped;

    private enum Activity
    {
        Repartition,
        Correct,
        Adopt,
        Renew,
        Schedule,
        Trim,
        Tick,
        Release,
    }

    /// <summary>What receives the hubs while this instance searches for orphans; null where triggers do.</summary>
    public HubPump? Pump { get; init; }

    /// <summary>Whether no background work is running.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_running)
                return _running.Count == 0;
        }
    }

    private InvocationGate Gate => services.Gate;

    /// <summary>Starts the background loop, unless it is running.</summary>
    public void Start()
    {
        lock (_running)
        {
            if (_timer is not null || _isStopped)
                return;
            var interval = services.Options.TickInterval;
            var first = !Gate.IsOnDemand || interval <= TimeSpan.Zero ? interval
                : interval - TimeSpan.FromTicks((services.Time.GetUtcNow() - TickPhase).UtcTicks % interval.Ticks);
            // The loop outlives the invocation that starts it, and must not inherit its trace or data flow.
            using (ExecutionContext.SuppressFlow())
                _timer = services.Time.CreateTimer(_ => Poll(), null, first, interval);
        }
    }

    /// <summary>Notes that a hub's trigger delivers a partition to this instance.</summary>
    public void Receives(string hub, int partition)
    {
        if (!Gate.IsOnDemand && _received.TryAdd((hub.ToUpperInvariant(), partition), true))
            Start();
    }

    /// <summary>Starts one round of the loop.</summary>
    public void Poll()
    {
        if (!Gate.Allows(Background.Leases))
            return;
        var hasWorkers = workers.Active.Any();
        if (hasWorkers)
            _ = Run(Activity.Renew, null, ownership.RenewAsync);
        if (hasWorkers || !_received.IsEmpty)
            _ = Run(Activity.Schedule, null, ScheduleAsync);
        if (services.Time.GetTimestamp() < Volatile.Read(ref _adoptsUntil))
            _ = Run(Activity.Adopt, null, AdoptAllAsync);
    }

    /// <summary>Begins an invocation. Partitions whose leases have lapsed since the last invocation may have other owners now.</summary>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        Start();
        if (!workers.All.Any(worker => worker.IsOwner))
            _resumedAt = services.Time.GetTimestamp();
        else if (Gate.Leases!.HasLapsed)
            await Task.WhenAll(workers.All.Where(worker => worker.IsOwner).Select(workers.RemoveAsync)).WaitAsync(cancellationToken);
    }

    /// <summary>For a round: repartitions streams, sends what dead owners of paused streams have left, and deletes old leases.</summary>
    public async Task TendAsync(IReadOnlyList<ActiveStream> streams, IPartitionOwners listing, CancellationToken cancellationToken)
    {
        foreach (var stream in streams.Where(stream => !TryRepartition(stream) && !IsRunning(stream)))
        {
            foreach (var place in (await PlacesAsync(stream, cancellationToken)).Where(listing.IsExpired))
                Adopt(stream, place);
        }
        await WhenIdleAsync();
        // The instance may be new each time.
        var now = services.Time.GetUtcNow();
        if (now.UtcTicks % SweepInterval.Ticks < StreamTimer.RoundInterval.Ticks)
            await ownership.SweepAsync(streams, cancellationToken);
    }

    /// <summary>Begins the next generation of a stream if the failure of one of its workers calls for that.</summary>
    public Task RecoverAsync(PartitionWorker worker) => TryRecover(worker) ?? Task.CompletedTask;

    /// <summary>The owners of all partitions.</summary>
    public async Task<IPartitionOwners> ListAsync(CancellationToken cancellationToken) =>
        (_listed = new Listed(services.Time.GetTimestamp(), await ownership.ListAsync(cancellationToken))).Listing;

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
        if (ownership.AdoptionDelay == TimeSpan.Zero && !Gate.IsOnDemand)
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
        if (Pump is not null)
            await Pump.RenewAsync(cancellationToken);
        var freeSince = new Dictionary<StreamPlace, long>();
        // On demand, an instance that stays for Kafka topics leaves the rest to the triggers.
        var leavesHubs = Gate.IsOnDemand && Pump is null;
        foreach (var stream in streams.Where(stream => (!leavesHubs || stream.ReadsTopics) && !TryRepartition(stream)))
        {
            var places = await PlacesAsync(stream, cancellationToken);
            if (leavesHubs)
                places.RemoveAll(place => place.Stage == StreamStage.Shuffle || !IsOfTopic(stream, place));
            var listing = _listed is { } listed && time.GetElapsedTime(listed.At) < 2 * services.Options.TickInterval
                ? listed.Listing
                : await ListAsync(cancellationToken);
            // The owner of a paused stream sends its buffered output before it releases a partition, unless it dies.
            foreach (var place in places.Where(p => IsRunning(stream) ? listing.IsFree(p) : listing.IsExpired(p)))
            {
                freeSince[place] = _freeSince.GetValueOrDefault(place, time.GetTimestamp());
                if (Gate.IsOnDemand || time.GetElapsedTime(freeSince[place]) >= ownership.AdoptionDelay)
                    Adopt(stream, place);
            }
        }
        _freeSince = freeSince;
        if (_sweptAt is { } swept && time.GetElapsedTime(swept) < SweepInterval)
            return;
        _sweptAt = time.GetTimestamp();
        await ownership.SweepAsync(streams, cancellationToken);
    }

    private static bool IsOfTopic(ActiveStream stream, StreamPlace input) =>
        KafkaTopic.Of(stream.Spec.Sources[HubPartition.Of(input.Partition).Source].Hub) is not null;

    // Events that are on their way through the shuffle cannot be handed over; such a stream has an alarm instead.
    private bool TryRepartition(ActiveStream stream)
    {
        if (!IsRunning(stream) || !stream.SplitsSinkKeys || stream.Compiled.GathersEvents)
            return false;
        _ = Run(Activity.Repartition, stream.Place(StreamStage.Input, 0), token => repartition(stream, token));
        return true;
    }

    private Task? TryRecover(PartitionWorker worker) => worker.Behind switch
    {
        RestartException reached => Run(Activity.Tick, worker.Place, token => restart(worker.Stream, reached, token)),
        StateLayoutException when _replayed.TryAdd(worker.Stream, worker.Place) =>
            Run(Activity.Repartition, worker.Place, token => ReplayAsync(worker.Stream, token)),
        _ => null,
    };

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
        var isListed = Gate.IsOnDemand && services.Time.GetElapsedTime(Math.Max(_listed?.At ?? 0, _resumedAt)) < ListingLifetime;
        var listing = isListed ? null : await ListAsync(cancellationToken);
        var ticks = Gate.Allows(Background.Ticks);
        foreach (var (worker, isOwner) in own)
        {
            var isCurrent = running.GetValueOrDefault(worker.Place.Stream)?.ETag == worker.Stream.ETag;
            if (!isCurrent || worker.IsRetired || (isOwner && worker.IsOwner && listing?.MayRetain(worker.Place) == false))
                Release(worker);
            else if (ticks && TryRecover(worker) is null && worker.IsTickDue)
                _ = Run(Activity.Tick, worker.Place, token => TickAsync(worker, token));
        }
        _ = Run(Activity.Trim, null, _ => workers.TrimAsync());
        if (!ticks)
            return;
        StartCorrections(running);
        if (listing is null)
        {
            // Readers need not wait for the first listing. A reader that has an owner retires at once.
            if (services.Time.GetElapsedTime(_resumedAt) < ListingLifetime)
                AdoptReaders(running.Values);
            return;
        }
        if (running.Values.Any(stream => Adoptable(stream, listing).Any()))
        {
            // Whoever changes a stream releases its partitions afterwards, and the cached definition may predate that.
            catalog.Invalidate();
            foreach (var stream in (await catalog.StreamsAsync(cancellationToken)).Where(IsRunning))
                Adoptable(stream, listing).ToList().ForEach(place => Adopt(stream, place));
        }
        await listing.ReleaseUnusedAsync(workers.Active, cancellationToken);
    }

    private IEnumerable<StreamPlace> Adoptable(ActiveStream stream, IPartitionOwners listing)
    {
        var inputs = stream.Spec.Sources.SelectMany((source, index) =>
            Received(source.Hub).Select(partition => stream.Place(StreamStage.Input, HubPartition.Number(index, partition))));
        var shuffles = stream.Shuffles.IntersectBy(Received(services.Shuffle.Hub), place => place.Partition);
        return inputs.Concat(shuffles).Concat(ViewInputs(stream))
            .Where(place => workers.Find(place) is null or { IsResting: true } && listing.IsFree(place));

        IEnumerable<int> Received(string hub) =>
            _received.Keys.Where(key => key.Hub.Equals(hub, StringComparison.OrdinalIgnoreCase)).Select(key => key.Partition);
    }

    // On demand, the instance that writes a view also runs the view's readers.
    private IEnumerable<StreamPlace> ViewInputs(ActiveStream stream)
    {
        if (!Gate.IsOnDemand || !stream.Compiled.ReadsViews)
            return [];
        var written = workers.All.Where(worker => worker.IsOwner && worker.Place.Stage == worker.Stream.LastStage)
            .Select(worker => worker.Stream.Compiled.View).OfType<string>().Select(ViewHub.NameOf).ToHashSet(StringComparer.Ordinal);
        return stream.Spec.Sources.Index().Where(source => written.Contains(source.Item.Hub))
            .Select(source => stream.Compiled.ReadsViewsTogether ? 0 : source.Index)
            .Select(source => stream.Place(StreamStage.Input, HubPartition.Number(source, 0)));
    }

    private void AdoptReaders(IEnumerable<ActiveStream> running)
    {
        foreach (var stream in running)
            ViewInputs(stream).ToList().ForEach(place => Adopt(stream, place));
    }

    private void Adopt(ActiveStream stream, StreamPlace place)
    {
        var resting = workers.Find(place) is { IsResting: true } known && known.Stream.ETag == stream.ETag ? known : null;
        if ((resting ?? workers.TryAdd(stream, place)) is not { } worker)
            return;
        if (IsRunning(stream))
            _ = Run(Activity.Tick, place, token => TickAsync(worker, token));
        else
            _ = Run(Activity.Release, place, token => SendPendingAsync(worker, token));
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

    private async Task SendPendingAsync(PartitionWorker worker, CancellationToken cancellationToken)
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
