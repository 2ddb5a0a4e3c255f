using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Reads a stream's progress and alarms from its checkpoints and its hubs. A lag that cannot be measured is null.</summary>
internal sealed class StreamStatusReader(
    StateStore states, StreamCatalog catalog, IPartitionLog log, HubProbe probe, MissingEvents missing, TimeProvider time)
{
    public async Task<StreamStateView> ReadAsync(StreamDefinition stream, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var stored = new Dictionary<StreamPlace, PartitionState>();
        foreach (var place in await states.PlacesAsync(stream.Name, stream.Generation, ct))
            stored[place] = (await states.LoadAsync(place, ct)).State;
        var sources = await Task.WhenAll(stream.Hubs.Select((_, source) => LagsAsync(stream, source, stored, ct)));
        var lags = sources.SelectMany(source => source.Lags)
            .ToDictionary(lag => lag.Key, lag => lag.Value + CommitMark.EventsInShuffle(stream, lag.Key, stored));

        // Events may wait for a partition that has not begun.
        var partitions = stored.Keys.Union(lags.Where(lag => lag.Value > 0).Select(lag => lag.Key))
            .OrderBy(place => (place.Stage, place.Partition))
            .Select(place => View(stream, place, stored.GetValueOrDefault(place) ?? new(), lags.GetValueOrDefault(place), now)).ToList();
        var alarms = stored.Values.SelectMany(state => state.Alarms).ToList();
        // An idle partition does not notice that its hub is gone, and without partitions the stream has no worker.
        if (!alarms.Exists(alarm => alarm.Kind == StreamAlarm.Failing))
            alarms.AddRange(sources.Select(source => source.Alarm).OfType<StreamAlarm>().DistinctBy(alarm => alarm.Message));
        var samples = stored.Where(one => one.Value.KeySample is not null).Select(one => (one.Key.Partition, one.Value.KeySample!));
        if (KeySample.Compare([.. samples], now) is { } split)
            alarms.Add(split);
        var all = await catalog.StreamsAsync(ct);
        var active = all.FirstOrDefault(one => one.Name == stream.Name);
        // A correction is planned against the logs, so it needs the hubs to respond.
        var shortfall = await missing.FindAsync(stream, sources.All(source => source.IsComplete) ? active : null, stored, ct);
        alarms.AddRange(shortfall.Alarms);
        if (active is not null && DefectOf(active, all) is { } defect)
            alarms.Add(new StreamAlarm(StreamAlarm.OutdatedPlan, defect, stream.UpdatedAt));
        if (catalog.FaultOf(stream.Name) is { } fault)
            alarms.Add(new StreamAlarm(StreamAlarm.CannotRun, fault, now));

        var warnings = EmptyColumns.Warnings(stream, stored).ToList();
        var scoring = active?.Spec.Score?.Options ?? ScoreOptions.Default;
        var drift = RecentDrift.Report(stored.Values, scoring.DriftTolerance);
        var driftWarnings = DriftCounts.WarningsOf(drift);
        if (scoring.OnDrift == ScoreOptions.Notify && driftWarnings.Count > 0)
            alarms.Add(new StreamAlarm(StreamAlarm.Drift, string.Join(' ', driftWarnings), stored.Values.Max(state => state.CommittedAt)));
        else
            warnings.AddRange(driftWarnings);

        var inputs = partitions.FindAll(p => p.Stage == StreamStage.Input);
        var closing = stream.ShufflePartitions > 0 ? partitions.FindAll(p => p.Stage == StreamStage.Shuffle) : inputs;
        return new StreamStateView(
            stream.Name, stream.Status, stream.Generation, closing.Min(p => p.Watermark),
            sources.All(source => source.IsComplete) ? lags.Values.Sum() + shortfall.Correcting : null,
            inputs.Sum(p => p.EventsPerSecond), Total(partitions), partitions.Sum(p => p.Keys), partitions.Sum(p => p.Bytes), alarms,
            partitions)
        {
            Warnings = warnings.Count > 0 ? warnings : null,
            Drift = drift,
            EndedAlarms = [.. stored.Values.SelectMany(state => state.EndedAlarms ?? [])],
        };
    }

    private async Task<(Dictionary<StreamPlace, long?> Lags, bool IsComplete, StreamAlarm? Alarm)> LagsAsync(
        StreamDefinition stream, int source, Dictionary<StreamPlace, PartitionState> stored, CancellationToken ct)
    {
        var (hub, lags) = (stream.Hubs[source], new Dictionary<StreamPlace, long?>());
        var reader = stored.Values.FirstOrDefault(state => state.Views?.ContainsKey(source) == true);
        var (count, alarm) = await probe.AskAsync(hub, null, async () => await log.CountPartitionsAsync(hub, CancellationToken.None), ct);
        for (var partition = 0; partition < count; partition++)
        {
            var place = new StreamPlace(stream.Name, stream.Generation, StreamStage.Input, HubPartition.Number(source, partition));
            var last = reader?.Views![source].Position.Version ?? stored.GetValueOrDefault(place)?.LastSequence ?? -1;
            (lags[place], alarm) = await probe.AskAsync(hub, partition, () => LagAsync(stream, hub, place.Partition, last), ct);
            if (lags[place] is null)
                return (lags, false, alarm);
        }
        return (lags, count is not null, alarm);
    }

    private async Task<long> LagAsync(StreamDefinition stream, string hub, int number, long last)
    {
        var range = await log.RangeAsync(hub, HubPartition.Of(number).Partition, CancellationToken.None);
        var next = last >= 0 ? last + 1 : await ReplayStart.FirstAsync(stream.From, hub, number, range, log, CancellationToken.None);
        return Math.Max(0, range.Last + 1 - Math.Max(next, range.First));
    }

    private static string? DefectOf(ActiveStream stream, IReadOnlyList<ActiveStream> all)
    {
        if (stream.Query.Plan.Defect is { } defect) return defect;
        var inlined = (stream.Spec.DefinedBy?.Sources ?? []).Where(name => !stream.Definition.Hubs.Contains(ViewHub.NameOf(name)));
        if (all.Any(lower => inlined.Contains(lower.Spec.DefinedBy?.Name) && InliningCheck.LosesWatermark(stream.Query, lower.Query)))
        {
            return "This stream computes a live view again without its watermark, so it has open windows and late events that the view "
                + "lacks. Run its definition again with CREATE OR REPLACE or, if it also reads a source, drop it and create it again.";
        }

        if (stream.SplitsSinkKeys)
        {
            return "Version 1.1 partitioned this stream so that a sink with a key can lose rows. "
                + (stream.Compiled.GathersEvents ? "Rewind it to 'earliest'." : "It is repartitioned as soon as it runs.");
        }

        var rewind = stream.Query.IsTotal && stream.Spec.Format.IsDebezium ? ", or rewind to 'earliest'" : "";
        return stream.Query.Plan is not StatePlan { RetractsThroughReferences: true } ? null
            : "If a reference table changes, this stream's result keeps rows that are deleted or updated afterwards. Use the format "
                + $"debezium with a 'primaryKey'{rewind}.";
    }

    // Messages of the shuffle are no events, but what is late or dropped there was one.
    private static StreamCounters Total(List<StreamPartitionView> partitions) => partitions.Aggregate(
        new StreamCounters(), (sum, p) => sum + (p.Stage == StreamStage.Input ? p.Counters : p.Counters with { Events = 0 }));

    private static StreamPartitionView View(
        StreamDefinition stream, StreamPlace place, PartitionState state, long? lag, DateTimeOffset now) =>
        new(place.Stage, place.Partition, Micros.ToTime(state.Watermark), Micros.ToTime(state.MaxEventTime), state.LastSequence, lag,
            Math.Round(state.Rate.Shown(now), 1), state.Counters, state.Keys, state.Bytes, state.Outbox.Count, state.Commit,
            state.CommittedAt, state.TimeUnit,
            place.Stage == StreamStage.Input && HubPartition.Of(place.Partition).Source is > 0 and var source ? stream.Hubs[source] : null);
}
