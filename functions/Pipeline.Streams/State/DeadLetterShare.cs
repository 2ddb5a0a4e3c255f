namespace Pipeline.Streams;

/// <summary>The dead letters among an input partition's latest events.</summary>
/// <param name="Events">About so many events.</param>
/// <param name="DeadLetters">The dead letters among them.</param>
/// <param name="Since">When the first of them came.</param>
/// <param name="LastAt">When the last of them came.</param>
internal sealed record DeadLetterShare(double Events, double DeadLetters, DateTimeOffset Since, DateTimeOffset LastAt)
{
    private const double MaxEvents = 1_000;
    private const double MinDeadLetters = 5;
    private const double AlarmingShare = 0.1;
    private static readonly TimeSpan s_lifetime = TimeSpan.FromDays(1);

    /// <summary>That of the commit after a state; null if none of the latest events is a dead letter.</summary>
    public static DeadLetterShare? Next(PartitionState last, StreamCounters counters, DateTimeOffset now)
    {
        var (events, added) = (counters.Events - last.Counters.Events, counters.DeadLettered - last.Counters.DeadLettered);
        var before = last.DeadLetters ?? new DeadLetterShare(Math.Min(last.Counters.Events, MaxEvents), 0, now, now);
        // New events take the place of as many earlier ones.
        var retained = before.Events == 0 ? 0 : Math.Clamp((MaxEvents - events) / before.Events, 0, 1);
        var deadLetters = (before.DeadLetters * retained) + added;
        return deadLetters < 0.5 ? null
            : new DeadLetterShare((before.Events * retained) + events, deadLetters, before.Since, added > 0 ? now : before.LastAt);
    }

    /// <summary>The alarm of a stream, given the states of its input partitions; null if the share is low in each source.</summary>
    public static StreamAlarm? Alarm(
        StreamDefinition stream, IEnumerable<KeyValuePair<StreamPlace, PartitionState>> inputs, DateTimeOffset now)
    {
        foreach (var source in inputs.GroupBy(input => HubPartition.Of(input.Key.Partition).Source, input => input.Value))
        {
            var shares = source.Select(state => state.DeadLetters).OfType<DeadLetterShare>()
                .Where(own => now - own.LastAt < s_lifetime).ToList();
            var deadLetters = shares.Sum(share => share.DeadLetters);
            var events = source.Sum(state => state.DeadLetters?.Events ?? Math.Min(state.Counters.Events, MaxEvents));
            if (deadLetters < MinDeadLetters || deadLetters < AlarmingShare * events) continue;
            return new StreamAlarm(StreamAlarm.DeadLetters,
                $"{Math.Min(100, 100 * deadLetters / events):F0}% of the latest events of '{stream.Hubs[source.Key]}' are dead letters. "
                + $"'pipeline stream dead-letters {stream.Name}' shows why.", shares.Min(share => share.Since));
        }

        return null;
    }
}
