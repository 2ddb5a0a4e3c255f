using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Records which instance owns each partition. A lease names its owner and is valid while that instance writes its heartbeat, so renewal
/// takes one write however many partitions it owns. Leases prevent repeated work; correctness rests on the conditional write of a state.
/// </summary>
internal sealed class PartitionLeases(IObjectStore store, TimeProvider time) : IPartitionOwnership, IDisposable
{
    /// <summary>How long after its last heartbeat an instance loses its partitions.</summary>
    public static readonly TimeSpan Expiry = TimeSpan.FromSeconds(20);

    /// <summary>How long a handover may take. It outlasts the leases of an owner that has just died.</summary>
    public static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(25);

    /// <summary>The default of <see cref="AdoptionDelay"/>.</summary>
    public static readonly TimeSpan DefaultAdoptionDelay = TimeSpan.FromSeconds(3);

    // Not in a folder: the folders of this container are streams, and follow their data policies.
    private const string Prefix = "_lease.";
    private const string HeartbeatPrefix = Prefix + "_instance.";

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly SemaphoreSlim _heartbeat = new(1, 1);
    private readonly ConcurrentDictionary<string, (Lease Lease, string? ETag)> _cache = new(StringComparer.Ordinal);
    private long? _heartbeatAt;
    private TimeSpan _clockOffset;

    // Ages are measured on the store's clock: those of the instances may differ.
    private DateTimeOffset StoreTime => time.GetUtcNow() + _clockOffset;

    /// <inheritdoc/>
    public TimeSpan AdoptionDelay { get; init; } = DefaultAdoptionDelay;

    /// <summary>Whether this instance's leases have expired, or are about to.</summary>
    public bool HasLapsed => _heartbeatAt is { } last && time.GetElapsedTime(last) >= Expiry - (HeartbeatInterval / 2);

    /// <inheritdoc/>
    public async Task RenewAsync(CancellationToken cancellationToken)
    {
        await _heartbeat.WaitAsync(cancellationToken);
        try
        {
            if (_heartbeatAt is { } last && time.GetElapsedTime(last) < HeartbeatInterval)
                return;
            var now = time.GetTimestamp();
            var written = await store.WriteAsync(
                StateStore.Container, HeartbeatPrefix + _id, new MemoryStream([1]), WriteCondition.None, cancellationToken);
            (_heartbeatAt, _clockOffset) = (now, written.LastModified - time.GetUtcNow());
        }
        finally
        {
            _heartbeat.Release();
        }
    }

    /// <inheritdoc/>
    public async Task<bool> TryAcquireAsync(StreamPlace place, bool requestsHandover, CancellationToken cancellationToken)
    {
        await RenewAsync(cancellationToken);
        var path = PathOf(place);
        while (true)
        {
            var (lease, etag) = await ReadAsync(path, cancellationToken);
            var isFree = lease.Owner is null || lease.Owner == _id
                || !IsAlive(await store.FindAsync(StateStore.Container, HeartbeatPrefix + lease.Owner, cancellationToken));
            if (!isFree && (!requestsHandover || lease.Next is not null))
                return false;
            // Also written if it is this instance's already, so that a concurrent ReleaseUnusedAsync fails.
            if (await TryWriteAsync(path, isFree ? new Lease(_id) : lease with { Next = _id }, etag, cancellationToken))
                return isFree;
        }
    }

    /// <inheritdoc/>
    public async Task AcquireAsync(StreamPlace place, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (!await TryAcquireAsync(place, requestsHandover: true, cancellationToken))
        {
            if (time.GetElapsedTime(began) >= HandoverTimeout)
            {
                throw new StreamFencedException(
                    $"Another instance is still working on partition {place.Origin(0).Place} of stream '{place.Stream}'. Try again.");
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async Task<bool> IsOwnerAsync(StreamPlace place, CancellationToken cancellationToken) =>
        (await ReadAsync(PathOf(place), cancellationToken)).Lease.Owner == _id;

    /// <inheritdoc/>
    public Task ReleaseAsync(StreamPlace place, CancellationToken cancellationToken) => ReleaseAsync(place, note: null, cancellationToken);

    /// <summary>Releases a partition, and leaves a note in its lease unless another instance has requested the partition.</summary>
    public async Task ReleaseAsync(StreamPlace place, RestNote? note, CancellationToken cancellationToken)
    {
        var path = PathOf(place);
        while (await ReadAsync(path, cancellationToken) is var (lease, etag) && (lease.Owner == _id || lease.Next == _id))
        {
            var owner = lease.Owner == _id ? lease.Next : lease.Owner;
            if (await TryWriteAsync(path, new Lease(owner, Note: owner is null ? note : null), etag, cancellationToken))
                return;
        }
    }

    /// <inheritdoc/>
    async Task<IPartitionOwners> IPartitionOwnership.ListAsync(CancellationToken cancellationToken) => await ListAsync(cancellationToken);

    /// <summary>Lists all leases. This takes one request, and a read of each lease that has changed.</summary>
    public async Task<Listing> ListAsync(CancellationToken cancellationToken)
    {
        var leases = new Dictionary<string, (Lease Lease, string? ETag)>(StringComparer.Ordinal);
        var alive = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var file in store.ListAsync(StateStore.Container, Prefix, cancellationToken))
        {
            if (!file.Path.StartsWith(HeartbeatPrefix, StringComparison.Ordinal))
            {
                leases[file.Path] = _cache.TryGetValue(file.Path, out var cached) && cached.ETag == file.ETag
                    ? cached
                    : _cache[file.Path] = await ReadAsync(file.Path, cancellationToken);
            }
            else if (IsAlive(file))
            {
                alive.Add(file.Path[HeartbeatPrefix.Length..]);
            }
        }
        foreach (var path in _cache.Keys.Where(path => !leases.ContainsKey(path)))
            _cache.TryRemove(path, out _);
        return new Listing(this, leases, alive);
    }

    /// <inheritdoc/>
    public async Task SweepAsync(IEnumerable<ActiveStream> streams, CancellationToken cancellationToken)
    {
        var current = streams.Select(stream => PrefixOf(stream.Name, stream.Definition.Generation)).ToList();
        await foreach (var file in store.ListAsync(StateStore.Container, Prefix, cancellationToken))
        {
            if (StoreTime - file.LastModified > Retention && !current.Exists(p => file.Path.StartsWith(p, StringComparison.Ordinal)))
                await store.DeleteAsync(StateStore.Container, file.Path, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _heartbeat.Dispose();

    private static string PrefixOf(string stream, int generation) => $"{Prefix}{stream}.{generation}.";

    private static string PathOf(StreamPlace place) => PrefixOf(place.Stream, place.Generation) + place.Origin(0).Place;

    private bool IsAlive(ObjectInfo? heartbeat) => StoreTime - heartbeat?.LastModified < Expiry;

    private async Task<(Lease Lease, string? ETag)> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await store.FindJsonAsync<Lease>(StateStore.Container, path, StoredJson.Options, cancellationToken) is var (lease, etag)
                ? (lease, etag)
                : (new Lease(), null);
        }
        catch (DamagedObjectException)
        {
            // A corrupt lease has no owner, and the next one overwrites it.
            return (new Lease(), (await store.FindAsync(StateStore.Container, path, cancellationToken))?.ETag);
        }
    }

    private async Task<bool> TryWriteAsync(string path, Lease lease, string? etag, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(lease, StoredJson.Options));
        try
        {
            var condition = etag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(etag);
            await store.WriteAsync(StateStore.Container, path, content, condition, cancellationToken);
            return true;
        }
        catch (ConditionFailedException)
        {
            return false;
        }
    }

    /// <summary>A partition's lease, as it is stored.</summary>
    /// <param name="Owner">The instance that owns the partition; null once it is released.</param>
    /// <param name="Next">The instance that has requested a handover; null for none.</param>
    /// <param name="Note">What the last owner has left; null while there is an owner, and if that owner has not finished its work.</param>
    internal sealed record Lease(string? Owner = null, string? Next = null, RestNote? Note = null);

    /// <summary>The leases at one moment.</summary>
    /// <param name="Self">Those of this instance.</param>
    /// <param name="Leases">The leases and their versions, by path.</param>
    /// <param name="Alive">The instances with a recent heartbeat.</param>
    internal sealed record Listing(
        PartitionLeases Self, IReadOnlyDictionary<string, (Lease Lease, string? ETag)> Leases, IReadOnlySet<string> Alive)
        : IPartitionOwners
    {
        public bool IsFree(StreamPlace place) => Of(place).Owner is not { } owner || !Alive.Contains(owner);

        public bool IsExpired(StreamPlace place) => Of(place).Owner is { } owner && !Alive.Contains(owner);

        public bool MayRetain(StreamPlace place) => Of(place) == new Lease(Self._id);

        public RestNote? NoteOf(StreamPlace place) => Of(place).Note;

        public async Task ReleaseUnusedAsync(IEnumerable<StreamPlace> used, CancellationToken cancellationToken)
        {
            var paths = used.Select(PathOf).ToHashSet(StringComparer.Ordinal);
            foreach (var (path, (lease, etag)) in Leases.Where(l => l.Value.Lease.Owner == Self._id && !paths.Contains(l.Key)))
                await Self.TryWriteAsync(path, new Lease(lease.Next), etag, cancellationToken);
        }

        private Lease Of(StreamPlace place) => Leases.TryGetValue(PathOf(place), out var found) ? found.Lease : new Lease();
    }
}
