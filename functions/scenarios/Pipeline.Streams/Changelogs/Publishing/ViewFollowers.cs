using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>How often a stream checkpoints, and whether the stream publishes its checkpoints.</summary>
/// <param name="IsFollowed">
/// Whether another stream or a subscriber reads the stream's view, or the stream's own shuffle aligns views.
/// </param>
/// <param name="IsUrgent">
/// Whether a subscriber, an alert or a sink other than a table waits for it, directly or through other views.
/// </param>
/// <param name="Interval">The least time between two published checkpoints, or two outputs of urgent totals.</param>
internal sealed record ViewPace(bool IsFollowed, bool IsUrgent, TimeSpan Interval)
{
    /// <summary>Whether its checkpoints must match those of other writers: its own, or those of a view that it is joined with.</summary>
    public bool NeedsBarriers { get; init; }

    /// <summary>Whether the stream takes no step between two barriers, even if it has nothing else to do.</summary>
    public bool StopsOnlyAtBarriers { get; init; }

    public static ViewPace Unfollowed { get; } = new(IsFollowed: false, IsUrgent: false, TimeSpan.Zero);
}

/// <summary>Knows who follows each view. Streams are in the catalog, and a subscriber leaves a lease for the other instances.</summary>
internal sealed class ViewFollowers(
    StreamCatalog catalog, IObjectStore store, IPartitionOwnership ownership, StreamOptions options, TimeProvider time)
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_leaseCache = TimeSpan.FromSeconds(5);

    // Each checkpoint is a billed write in a storage account, and nearly free in a directory.
    private static readonly TimeSpan s_sharedInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_unhurriedInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_tableInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _own = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (DateTimeOffset Until, DateTimeOffset ReadAt)> _others = new(StringComparer.Ordinal);
    private Readers? _readers;

    private bool IsOneProcess => ownership is SoleOwnership;

    /// <summary>Notes that somebody waits for the results of a stream, now and in the next minute.</summary>
    public async Task SubscribeAsync(string stream, CancellationToken ct)
    {
        AccessContext.Leave();
        var until = time.GetUtcNow() + s_lease;
        if (_own.GetValueOrDefault(stream) > until - (s_lease / 2)) return;
        if (!IsOneProcess)
        {
            using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new Lease(until), StateStore.Json));
            await store.WriteAsync(StateStore.Container, PathOf(stream), content, WriteCondition.None, ct);
        }

        _own[stream] = until;
    }

    /// <summary>Deletes the lease of a stream that was deleted.</summary>
    public Task RemoveAsync(string stream, CancellationToken ct)
    {
        _own.TryRemove(stream, out _);
        return store.DeleteAsync(StateStore.Container, PathOf(stream), ct);
    }

    /// <summary>The pace of a stream.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="hasEvents">Whether the stream has work. A quiet stream does not ask storage for the leases of other instances.</param>
    /// <param name="ct">Cancels the reads.</param>
    public async ValueTask<ViewPace> PaceOfAsync(ActiveStream stream, bool hasEvents, CancellationToken ct)
    {
        if (stream.Spec.DefinedBy is null && !stream.Compiled.ReadsViews) return ViewPace.Unfollowed;
        var all = await catalog.StreamsAsync(ct);
        var readers = _readers is { } known && ReferenceEquals(known.Streams, all) ? known : _readers = new Readers(all);
        var (isSubscribed, isUrgent) = (await IsSubscribedAsync(stream, hasEvents, ct), false);
        foreach (var one in readers.Above(stream).Prepend(stream))
        {
            // On Azure, subscribers ask once in a cycle, unless their view has a latency of its own.
            var servesAtOnce = !options.ScalesToZero || one.Spec.Latency is not null;
            isUrgent = isUrgent || !one.Compiled.WritesOnlyDatasets || (servesAtOnce && await IsSubscribedAsync(one, hasEvents, ct));
        }

        var shortest = IsOneProcess ? Barriers.Shortest : s_sharedInterval;
        var usual = isUrgent || shortest > s_unhurriedInterval ? shortest : s_unhurriedInterval;
        var isFollowed = isSubscribed || readers.Above(stream).Count > 0 || stream.Compiled is { ReadsViews: true, IsShuffled: true };
        var isJoined = readers.Above(stream).Exists(one => one.Spec.Joins.Count > 0);
        var pace = new ViewPace(isFollowed, isUrgent, Barriers.AtMost(stream.Spec.Latency ?? usual))
        {
            NeedsBarriers = isJoined || stream.Definition.ShufflePartitions > 1
                || stream.Compiled is { ReadsViews: true, IsShuffled: true },
        };
        return pace is { IsFollowed: true, NeedsBarriers: true } && stream.Compiled.ChangesOnlyInTable ? OfTable(pace, isJoined) : pace;
    }

    /// <summary>Whether the stream of each view that a stream reads is running.</summary>
    public async Task<bool> AreInputsRunningAsync(ActiveStream stream, CancellationToken ct)
    {
        var running = (await catalog.StreamsAsync(ct)).Where(one => one.Definition.Status == StreamStatus.Running)
            .Select(one => one.Compiled.View);
        return !stream.Definition.Hubs.Where(ViewHub.Is).Select(ViewHub.ViewOf).Except(running).Any();
    }

    // Readers can stop only where the table stands, so all writers must commit one barrier to the table before the next barrier comes.
    // Other views are sure to stop only at the required barriers.
    private static ViewPace OfTable(ViewPace pace, bool isJoined)
    {
        var shortest = isJoined ? Barriers.ShortestRequired : s_tableInterval;
        return pace with { Interval = pace.Interval > shortest ? pace.Interval : shortest, StopsOnlyAtBarriers = true };
    }

    // A lease has no data, so it lies outside the stream's folder, which follows the policies of the stream's inputs.
    private static string PathOf(string stream) => $"{stream}.subscribed";

    private async ValueTask<bool> IsSubscribedAsync(ActiveStream stream, bool mayRead, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        if (_own.GetValueOrDefault(stream.Name) > now) return true;
        var known = _others.GetValueOrDefault(stream.Name);
        if (!IsOneProcess && mayRead && known.Until <= now && now - known.ReadAt >= s_leaseCache)
        {
            var lease = await store.FindJsonAsync<Lease>(StateStore.Container, PathOf(stream.Name), StateStore.Json, ct);
            _others[stream.Name] = known = (lease?.Value.Until ?? default, now);
        }

        return known.Until > now;
    }

    private sealed record Lease(DateTimeOffset Until);

    // The running streams that read each view.
    private sealed class Readers(IReadOnlyList<ActiveStream> streams)
    {
        private readonly ConcurrentDictionary<string, List<ActiveStream>> _above = new(StringComparer.Ordinal);

        private readonly ILookup<string, ActiveStream> _byHub = streams.Where(stream => stream.Definition.Status == StreamStatus.Running)
            .SelectMany(stream => stream.Spec.Sources, (stream, source) => (source.Hub, Stream: stream))
            .ToLookup(read => read.Hub, read => read.Stream, StringComparer.Ordinal);

        public IReadOnlyList<ActiveStream> Streams => streams;

        /// <summary>The streams that read a view, directly or through other views.</summary>
        public List<ActiveStream> Above(ActiveStream view) => _above.GetOrAdd(view.Name, _ =>
        {
            var found = Of(view).ToList();
            for (var i = 0; i < found.Count; i++)
                found.AddRange([.. Of(found[i]).ExceptBy(found.Select(one => one.Name), one => one.Name)]);
            return found;
        });

        private IEnumerable<ActiveStream> Of(ActiveStream view) => view.Compiled.View is { } name ? _byHub[ViewHub.NameOf(name)] : [];
    }
}
