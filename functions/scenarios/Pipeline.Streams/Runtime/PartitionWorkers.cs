using System.Collections.Concurrent;

namespace Pipeline.Streams;

/// <summary>The workers of this instance: at most one for each partition.</summary>
/// <param name="catalog">The streams.</param>
/// <param name="services">What all workers share.</param>
/// <param name="ownership">Where workers acquire their partitions.</param>
internal sealed class PartitionWorkers(StreamCatalog catalog, WorkerServices services, IPartitionOwnership ownership)
{
    // Each holds a database in memory.
    private const int MaxWarm = 256;
    private const int MaxAttempts = 5;

    private readonly ConcurrentDictionary<StreamPlace, PartitionWorker> _workers = new();

    /// <summary>A snapshot of all workers.</summary>
    public ICollection<PartitionWorker> All => _workers.Values;

    /// <summary>The partitions whose workers may need a lease.</summary>
    public IEnumerable<StreamPlace> Active => All.Where(worker => !worker.IsResting).Select(worker => worker.Place);

    /// <summary>A partition's worker; null if it has none.</summary>
    public PartitionWorker? Find(StreamPlace place) => _workers.GetValueOrDefault(place);

    /// <summary>Creates a partition's worker; null if it has one already.</summary>
    public PartitionWorker? TryAdd(ActiveStream stream, StreamPlace place) =>
        Create(stream, place) is var worker && _workers.TryAdd(place, worker) ? worker : null;

    /// <summary>A partition's worker for a version of its stream.</summary>
    public async Task<PartitionWorker> GetAsync(ActiveStream stream, StreamPlace place, CancellationToken cancellationToken)
    {
        while (true)
        {
            var worker = _workers.GetOrAdd(place, _ => Create(stream, place));
            if (worker.Stream.ETag == stream.ETag && !worker.IsRetired)
                return worker;
            // Its successor begins where it has committed.
            await RemoveAsync(worker).WaitAsync(cancellationToken);
        }
    }

    /// <summary>Calls a partition's worker, or its successor if it is retired while the call waits for its turn.</summary>
    public async Task CallAsync(
        ActiveStream stream, StreamPlace place, Func<PartitionWorker, Task> call, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var worker = await GetAsync(stream, place, cancellationToken);
            try
            {
                await call(worker);
                return;
            }
            catch (StreamFencedException) when (worker.IsRetired && attempt < MaxAttempts)
            {
                if (!(await catalog.StreamsAsync(cancellationToken)).Any(s => s.Name == stream.Name && s.ETag == stream.ETag))
                    throw;
            }
        }
    }

    /// <summary>Retires a worker. It stays registered until it has finished, so that its successor cannot work beside it.</summary>
    public async Task RemoveAsync(PartitionWorker worker)
    {
        await worker.DisposeAsync();
        _workers.TryRemove(KeyValuePair.Create(worker.Place, worker));
    }

    /// <summary>Wakes the workers that read a view.</summary>
    public void WakeReadersOf(string view)
    {
        var hub = ViewHub.NameOf(view);
        foreach (var (place, worker) in _workers)
        {
            var spec = worker.Stream.Spec;
            if (place.Stage == StreamStage.Input && (spec.Hub == hub || spec.Joins.Any(joined => joined.Events.Hub == hub))) worker.Wake();
        }
    }

    /// <summary>Frees the memory of the least recently used workers, if there are too many.</summary>
    public async Task TrimAsync()
    {
        if (_workers.Count <= MaxWarm)
            return;
        var warm = All.Where(w => w.IsLoaded && !w.IsCatchingUp);
        foreach (var worker in warm.OrderByDescending(w => w.UsedAt).Skip(MaxWarm))
            await worker.UnloadAsync();
    }

    private PartitionWorker Create(ActiveStream stream, StreamPlace place)
    {
        var worker = new PartitionWorker(stream, place, services, ownership);
        worker.Follower = PartitionFollower.Of(worker, catalog, services);
        return worker;
    }
}
