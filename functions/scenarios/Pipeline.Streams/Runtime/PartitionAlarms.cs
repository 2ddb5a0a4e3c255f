using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Derives alarms from a partition's state.</summary>
internal static class PartitionAlarms
{
    // A state that is kept below its limit by closing windows exceeds it only for moments.
    private static readonly TimeSpan AlarmLasts = TimeSpan.FromMinutes(1);

    // Clocks differ by less.
    private static readonly TimeSpan UsualSkew = TimeSpan.FromMinutes(1);

    /// <summary>Stores the alarm of a failure after which the partition cannot commit.</summary>
    public static async Task RaiseAsync(StreamPlace place, Exception error, WorkerServices services, CancellationToken cancellationToken)
    {
        var kind = error is SqlMemoryException or MemoryBudgetException ? StreamAlarm.OutOfMemory : StreamAlarm.Failing;
        var message = $"Partition {place.Origin(0).Place} cannot continue and is retrying; the hub retains its events. {error.Message}";
        if (error is SqlMemoryException)
            message += $"\nThat limit is the partition's share of the setting {MemoryBudget.Setting}.";
        var (state, etag) = await services.States.LoadAsync(place, cancellationToken);
        if (state.Alarms.Any(a => a.Kind == kind))
            return;
        var alarm = new StreamAlarm(kind, message, services.Time.GetUtcNow());
        await services.States.SaveAsync(place, state with { Alarms = [.. state.Alarms, alarm] }, etag, cancellationToken);
    }

    /// <summary>A state that follows another, and remembers the alarms that end with it. Their messages may quote data.</summary>
    public static PartitionState NoteEnded(PartitionState last, PartitionState next, DateTimeOffset now)
    {
        List<EndedAlarm> ended =
        [
            .. last.Alarms.ExceptBy(next.Alarms.Select(alarm => alarm.Kind), alarm => alarm.Kind)
                .Select(alarm => new EndedAlarm(alarm with { Message = "It has ended." }, now))
                .UnionBy(last.EndedAlarms ?? [], one => one.Alarm.Kind).Where(one => now - one.EndedAt < TimeSpan.FromDays(1)),
        ];
        return next with { EndedAlarms = ended.Count > 0 ? ended : null };
    }

    /// <summary>The alarm for stored rows that lack a value; null if there are none.</summary>
    public static StreamAlarm? OfMissingValues(IPartitionRows rows, PartitionState last, DateTimeOffset now)
    {
        var raised = last.Alarms.FirstOrDefault(alarm => alarm.Kind == StreamAlarm.ValuesMissing);
        var engine = rows.HasTask ? rows.Task.Incremental : null;
        return (engine?.HasIncompleteRows ?? raised is not null) ? raised ?? new StreamAlarm(StreamAlarm.ValuesMissing,
            "Updates left out the unchanged TOAST values of rows that the stream had not stored, so these values are null. "
            + "Rewind to Debezium's snapshot, or have it send a new one.", now) : null;
    }

    /// <summary>The alarms of the commit <paramref name="next"/>, which follows <paramref name="last"/>.</summary>
    public static IEnumerable<StreamAlarm> Of(StreamPlace place, StreamStateSpec limits, PartitionState last, PartitionState next)
    {
        if (next.CommittedAt - next.FullAt < AlarmLasts)
        {
            var keys = Math.Max(next.Keys, last.Keys);
            yield return Since(StreamAlarm.StateFull, StreamFullException.Describe(place, limits, keys, next.Bytes));
        }
        if (next.Watermark - next.LastEnqueued is { } ahead && ahead > Micros.Of(UsualSkew)
            && (next.Counters.Late > last.Counters.Late || last.Alarms.Any(a => a.Kind == StreamAlarm.TimeAhead)))
        {
            yield return Since(StreamAlarm.TimeAhead,
                $"Partition {place.Partition}: event time has reached {Micros.ToTime(next.Watermark):u}, "
                + $"{Duration.Format(TimeSpan.FromMinutes(ahead / 60_000_000))} ahead of the hub's clock, so earlier events are late. "
                + "Correct the sender's clock, lower watermark.maxAhead, and rewind the stream to before those events.");
        }
        if (next.Counters.Lost > next.DiscardedLost)
        {
            yield return Since(StreamAlarm.EventsLost,
                $"The hub deleted {next.Counters.Lost - next.DiscardedLost} events before they were read. Increase its retention, or read "
                + $"faster; and accept the loss with 'pipeline stream dead-letters {place.Stream} --discard'.");
        }

        StreamAlarm Since(string kind, string message) =>
            new(kind, message, last.Alarms.FirstOrDefault(a => a.Kind == kind)?.Since ?? next.CommittedAt);
    }
}
