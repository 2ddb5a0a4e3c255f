using System.Text.Json.Serialization;

namespace Pipeline.Streams;

/// <summary>What the rows of a view's writer are made from.</summary>
/// <param name="Positions">The last event of each source partition. The rows are the query's result over those prefixes.</param>
/// <param name="Enqueued">When the hub took the latest of those events, in microseconds since 1970.</param>
/// <param name="Time">How far event time has come; null for running totals, and where that is not known yet.</param>
internal sealed record WriterProgress(IReadOnlyList<SourcePosition> Positions, long Enqueued, TimeProgress? Time)
{
    /// <summary>The progress of a checkpoint that version 1.5 or an earlier one has written.</summary>
    public static WriterProgress Unknown { get; } = new([], 0, null);

    /// <summary>Whether the hubs have no event beyond these positions.</summary>
    public async Task<bool> CoversAllEventsAsync(IPartitionLog log, CancellationToken ct)
    {
        foreach (var (hub, partition, sequence) in Positions.Where(position => position.IsOfHub))
        {
            var range = await log.RangeAsync(hub, partition, ct);
            if (range.Last > Math.Max(sequence, range.First - 1)) return false;
        }

        return true;
    }
}

/// <summary>The last event of a source partition that a result covers.</summary>
/// <param name="Log">The hub or topic. Results are aligned by the positions whose log and partition are equal.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Sequence">The event's sequence number; -1 for none.</param>
internal sealed record SourcePosition(string Log, int Partition, long Sequence)
{
    private const char Private = '#';

    /// <summary>Whether <see cref="Log"/> is a hub or a topic, which other streams can read too.</summary>
    [JsonIgnore]
    public bool IsOfHub => !Log.Contains(Private, StringComparison.Ordinal);

    /// <summary>The position of one of a stream's input partitions, given by its <see cref="HubPartition"/> number.</summary>
    public static SourcePosition Of(ActiveStream stream, int input, long sequence)
    {
        var (source, partition) = HubPartition.Of(input);
        var hubs = stream.Spec.Sources.Select(one => KafkaTopic.Of(one.Hub) is null ? one.Hub.ToLowerInvariant() : one.Hub).ToList();
        // The commits of a view's reader, and a second source on one hub, are positions that only the stream's own writers share.
        var isShared = !ViewHub.Is(hubs[source]) && hubs.IndexOf(hubs[source]) == source;
        return new SourcePosition(isShared ? hubs[source] : $"{stream.Name}{Private}{source}", partition, sequence);
    }
}

/// <summary>How far event time has come in a view. All times are in microseconds since 1970.</summary>
/// <param name="Watermark">Later rows are late if they are before this time; null before the first event.</param>
/// <param name="IsIdle">Whether no events arrive and no rows wait, so that the writer holds back no watermark.</param>
/// <param name="IdleTimeout">The <c>watermark.idle</c> of the source.</param>
internal sealed record TimeProgress(long? Watermark, bool IsIdle, TimeSpan IdleTimeout)
{
    /// <summary>Where the slowest source partition stood when it became idle; null for none behind the watermark.</summary>
    public long? Slowest { get; init; }

    /// <summary>Whether events have just begun to arrive, and those of idle partitions are expected to follow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ExpectsEvents { get; init; }

    /// <summary>Whether the view has a row for each event, however late the event is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PassesLateEvents { get; init; }

    /// <summary>From where event time follows the clock while no events arrive; null before the first event.</summary>
    public EventClock? Clock { get; init; }
}

/// <summary>The latest event of a source, by which event time follows the clock.</summary>
/// <param name="EventTime">The event's time, in microseconds since 1970.</param>
/// <param name="Enqueued">When the hub took the last event of that partition, in microseconds since 1970.</param>
/// <param name="Delay">The source's <c>watermark.delay</c>.</param>
/// <param name="Arrival">When the stream last had events.</param>
internal sealed record EventClock(long EventTime, long Enqueued, TimeSpan Delay, DateTimeOffset Arrival)
{
    /// <summary>The clock of an input partition; null before its first event.</summary>
    public static EventClock? Of(PartitionState input, StreamSpec spec) => input is { MaxEventTime: { } latest, LastEnqueued: { } enqueued }
        ? new EventClock(latest, enqueued, spec.Watermark.Delay, input.LastArrival) : null;

    /// <summary>The clock of several partitions together; null if none has had an event.</summary>
    public static EventClock? Latest(IEnumerable<EventClock?> clocks)
    {
        var known = clocks.OfType<EventClock>().ToList();
        return known.MaxBy(clock => clock.EventTime) is { } latest ? latest with { Arrival = known.Max(clock => clock.Arrival) } : null;
    }
}
