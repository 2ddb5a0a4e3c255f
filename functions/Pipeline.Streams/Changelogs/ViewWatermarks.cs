using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Derives a view's watermark from its stream's checkpoints. So it costs no write, and advances without new rows.</summary>
internal sealed class ViewWatermarks(StreamCatalog catalog, StateStore states, IPartitionLog log, TimeProvider time)
{
    /// <summary>Checkpoints have smaller times for "not yet".</summary>
    public const long Earliest = long.MinValue / 8;

    // An idle partition emits by the clock, at its next tick.
    private static readonly TimeSpan s_tickDelay = TimeSpan.FromSeconds(5);

    // One that is further behind the others has had events of the past, and would not catch up.
    private static readonly TimeSpan s_maxIdleLag = TimeSpan.FromMinutes(5);

    /// <summary>The columns of a view that have a watermark. Those of a view that often replaces rows do not.</summary>
    public static IReadOnlyList<TimeAttribute> AttributesOf(CompiledStream view) =>
        view.Sinks is [DatasetSink, ..] && (!view.Query.IsWindowed || view.Spec.Late.Allowed == TimeSpan.Zero)
            ? view.Query.Plan.TimeAttributes : [];

    /// <summary>Reads a column's watermark; null while the view's stream cannot run.</summary>
    /// <param name="view">The view.</param>
    /// <param name="column">The column.</param>
    /// <param name="coversAllWindows">Whether it passes each emitted window, although other partitions may still add rows to it.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="EventHubException">The column has none.</exception>
    public async Task<ViewWatermark?> ReadAsync(string view, string column, bool coversAllWindows, CancellationToken ct)
    {
        var name = StreamingViews.StreamOf(view);
        if ((await catalog.StreamsAsync(ct)).FirstOrDefault(one => one.Name == name) is not { } stream) return null;
        var attribute = stream.Query.Plan.TimeAttributes.FirstOrDefault(one => NameScope.Same(one.Column, column));
        if (attribute is null || stream.Compiled.Sinks is not [DatasetSink sink, ..])
            throw new EventHubException($"The view '{view}' has no watermark for '{column}'. Drop this reader, and create it again.");

        List<StreamPlace> places = stream.Compiled.IsShuffled ? [.. stream.Shuffles]
            : [.. (await stream.InputsAsync(log, ct)).Select(partition => stream.Place(StreamStage.Input, partition))];
        var partitions = await Concurrent.SelectAsync(places, place => LoadAsync(stream, place, ct), ct);
        var latest = partitions.Max(partition => partition.Emitted);
        var bounds = partitions.Select(partition => BoundOf(stream, partition, latest)).ToList();
        var slowest = bounds.Contains(null) ? null : bounds.Min();
        var writers = partitions.Select(one =>
            new WriterProgress(sink.IdOf(one.Place.Origin(0)), one.State.Commit, PendingOf(one.State), InColumn(one.Emitted)));
        return new ViewWatermark(InColumn(coversAllWindows && stream.Query.IsWindowed ? latest : slowest), [.. writers])
        {
            CommittedAt = partitions.Max(partition => partition.State.CommittedAt),
            IsIdle = partitions.All(partition => partition.IsIdle),
            PassesLateEvents = stream.Query.Plan is RowPlan && partitions.All(one => one.State.Upstream?.PassesLateEvents != false),
        };

        long? InColumn(long? emitted) => emitted is { } at ? EarliestAfter(at, attribute, stream) : null;
    }

    // The least value that a row can have which is emitted after some event time.
    private static long EarliestAfter(long emitted, TimeAttribute attribute, ActiveStream stream) => attribute.Kind switch
    {
        TimeAttributeKind.WindowStart => stream.Query.Window!.OldestOpen(emitted),
        TimeAttributeKind.WindowEnd when stream.Query.Window!.Kind != StreamWindowKind.Sliding => emitted + 1,
        TimeAttributeKind.EventTime when stream is { Query.HasHistory: true, Spec.Rules.HasViewWatermark: true } => emitted + 1,
        _ => emitted,
    };

    private static long PendingOf(PartitionState state) =>
        state.Outbox.LastOrDefault(entry => entry is { Kind: OutboxKind.Results, Rows: > 0 } && !entry.IsTakenBy(0))?.Commit ?? 0;

    private static long? Known(long position) => position > Earliest ? position : null;

    private static long? EmittedBy(StreamQuery query, PartitionState state) => query switch
    {
        { IsWindowed: true } => Known(state.Position.Watermark),
        { History: { Waits: false } join } => Known(state.Position.Horizon) - join.Tables.Max(table => Math.Max(table.Keep, table.Reach)),
        { HasHistory: true } => Known(state.Position.Horizon),
        _ => state.Watermark,
    };

    // How far a partition lets the watermark go.
    private long? BoundOf(ActiveStream stream, Partition partition, long? latest)
    {
        var state = partition.State;
        var expectsCorrections = stream.Query.IsWindowed && state.WokeAt is not null && state.Sources.Values.Any(sender => sender.Idle);
        if (expectsCorrections) return Known(state.Position.Horizon);
        if (!partition.IsIdle || latest is not { } limit) return partition.Emitted;
        if (partition.Emitted is not { } emitted) return limit;
        var from = stream.Query.IsWindowed ? state.Watermark ?? emitted : emitted;
        var byClock = Math.Max(emitted, from + Micros.Of(time.GetUtcNow() - state.LastArrival - s_tickDelay));
        return byClock < limit - Micros.Of(s_maxIdleLag) ? limit : Math.Min(byClock, limit);
    }

    private async Task<Partition> LoadAsync(ActiveStream stream, StreamPlace place, CancellationToken ct)
    {
        var (state, _) = await states.LoadAsync(place, ct);
        var isIdle = stream.Definition.Status == StreamStatus.Running && await IsIdleAsync(stream, place, state, ct);
        return new Partition(place, state, EmittedBy(stream.Query, state), isIdle);
    }

    private async Task<bool> IsIdleAsync(ActiveStream stream, StreamPlace place, PartitionState state, CancellationToken ct)
    {
        if (place.Stage == StreamStage.Shuffle)
            return state.Sources.Values.Count(sender => sender.Idle) >= (await stream.InputsAsync(log, ct)).Count;
        if (stream.Spec.Rules.HasViewWatermark) return state.Upstream?.IsIdle == true;
        if (state.LastEnqueued is not null && time.GetUtcNow() - state.LastArrival < stream.Spec.Watermark.Idle) return false;
        var (source, partition) = HubPartition.Of(place.Partition);
        var range = await log.RangeAsync(stream.Definition.Hubs[source], partition, ct);
        return state.HasReadAll(range, stream.Definition.From, place.Partition);
    }

    private sealed record Partition(StreamPlace Place, PartitionState State, long? Emitted, bool IsIdle);
}
