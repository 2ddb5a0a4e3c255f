using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Stores a stream's definition, and begins its generations. The caller has suspended the stream.</summary>
internal sealed class StreamGenerations(
    StreamCompiler compiler, StreamCatalog catalog, GenerationEnd end, StreamChanges changes, InputHandover inputs, WorkerServices services)
{
    /// <summary>Stores a definition, and ends the generation before it.</summary>
    /// <exception cref="ConflictException">The stored one is not the version that it replaces.</exception>
    public Task WriteAsync(StreamDefinition definition, string? etag, CancellationToken cancellationToken) =>
        WriteAsync(null, definition, etag, cancellationToken);

    /// <summary>Stores a definition that continues the generation of a stream, which is null if it is new or cannot run.</summary>
    /// <inheritdoc cref="WriteAsync(StreamDefinition, string?, CancellationToken)" path="/exception"/>
    public async Task UpdateAsync(ActiveStream? old, StreamDefinition next, CompiledStream compiled, string? etag, CancellationToken ct) =>
        await WriteAsync(old, await WithAlertHistoryAsync(old, next, compiled, ct), etag, ct);

    private async Task WriteAsync(ActiveStream? old, StreamDefinition definition, string? etag, CancellationToken cancellationToken)
    {
        var before = etag is null ? null : (await catalog.StreamsAsync(cancellationToken))
            .FirstOrDefault(s => s.Name == definition.Name && s.Definition.Generation == definition.Generation - 1);
        try
        {
            await services.Definitions.WriteAsync(definition, etag, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            throw Conflict(definition);
        }
        catalog.Invalidate();
        if (before is not null)
            await end.EndAsync(before, cancellationToken);
        if (old is not null)
            await end.ResolveAlertsAsync(old, definition.Alerts, cancellationToken);
        // Who still works on an earlier generation finds its state gone, and stops.
        await services.States.RemoveStreamAsync(definition.Name, generation => generation < definition.Generation, cancellationToken);
    }

    /// <summary>A generation with the shuffle that its spec needs.</summary>
    public async Task<StreamDefinition> LayOutAsync(
        StreamDefinition definition, CompiledStream compiled, CancellationToken cancellationToken)
    {
        var partitions = compiled.IsShuffled ? await services.Shuffle.CountPartitionsAsync(cancellationToken) : 0;
        return definition with
        {
            ShufflePartitions = compiled.IsSmallView ? Math.Min(partitions, 1) : partitions,
            GathersEvents = compiled.GathersEvents,
        };
    }

    /// <summary>Begins a generation, with what it takes over from the last one.</summary>
    /// <param name="old">The stream as it runs; null if it cannot.</param>
    /// <param name="etag">The version of the stored definition.</param>
    /// <param name="next">The new definition.</param>
    /// <param name="retained">The sources whose stored rows remain valid.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    /// <param name="corrects">If it begins only for the sake of late events, the generation that it corrects.</param>
    public async Task<StreamDefinition> BeginAsync(
        ActiveStream? old, string etag, StreamDefinition next, IReadOnlyList<int> retained, CancellationToken cancellationToken,
        CorrectedGeneration? corrects = null)
    {
        if ((await services.Definitions.FindAsync(next.Name, cancellationToken))?.ETag != etag)
            throw Conflict(next);
        // An attempt that failed may have left first states.
        await services.States.RemoveStreamAsync(next.Name, generation => generation == next.Generation, cancellationToken);
        next = next with { CatchUpTo = null, Corrects = corrects, Emitted = null };
        if (old is null)
        {
            await WriteAsync(old, next, etag, cancellationToken);
            return next;
        }

        await using var compiled = await compiler.CompileAsync(next.Name, next.Spec, next.Model, cancellationToken, next);
        var planned = compiled with { GathersEvents = next.GathersEvents };
        next = await LayOutAsync(next, planned, cancellationToken);
        next = await WithAlertHistoryAsync(old, next, compiled, cancellationToken);
        if (old.Query.IsTotal || next.Truncations is not null)
        {
            DataFlow.Enter(old.Compiled.Use(old.Name));
            next = await SeedAsync(old, next, retained, cancellationToken);
        }
        next = await inputs.SeedAsync(old, new ActiveStream(next, "", planned), cancellationToken);
        await WriteAsync(old, next, etag, cancellationToken);
        if (old.Compiled.HasLateness) await inputs.ForgetIncludedAsync(next, cancellationToken);
        return next;
    }

    /// <summary>Begins the generation that a partition has asked for.</summary>
    public Task RestartAsync(ActiveStream stream, RestartException cause, CancellationToken ct) =>
        cause is TableTruncatedException truncate ? TruncateAsync(stream, truncate, ct) : ReadSnapshotsAsync(stream, ct);

    /// <summary>
    /// Applies a TRUNCATE: its source starts again behind it, without rows. Its other partitions start at the same time of the hub's clock.
    /// </summary>
    public async Task TruncateAsync(ActiveStream stream, TableTruncatedException truncate, CancellationToken cancellationToken)
    {
        var (old, now, source) = (stream.Definition, services.Time.GetUtcNow(), HubPartition.Of(truncate.Partition).Source);
        var behind = await changes.BehindAsync(old, now, cancellationToken);
        var after = behind.After!.ToDictionary();
        foreach (var partition in Enumerable.Range(0, await services.Log.CountPartitionsAsync(old.Hubs[source], cancellationToken)))
        {
            var number = HubPartition.Number(source, partition);
            var first = number == truncate.Partition ? truncate.Position.Sequence
                : await services.Log.FirstSinceAsync(old.Hubs[source], partition, Micros.ToTime(truncate.Enqueued), cancellationToken);
            after[number] = Math.Max(first - 1, (old.Origin ?? old.From).After?.GetValueOrDefault(number, -1) ?? -1);
        }

        var truncations = old.Truncations?.ToDictionary() ?? [];
        truncations[truncate.Partition] = truncate.Position;
        // Windows that have closed stay as they are, as with any other change that comes late.
        var since = stream.Query.IsTotal ? null : (await changes.OldestOpenAsync(stream, now, open => open, cancellationToken)).Since;
        var next = old with
        {
            Generation = old.Generation + 1,
            UpdatedAt = now,
            From = behind with { After = after, Since = since },
            Origin = old.Origin ?? old.From,
            IsReplay = true,
            Truncations = truncations,
            StateLayout = old.ReplayLayout,
        };
        await BeginAsync(stream, stream.ETag, next, [.. Enumerable.Range(0, old.Hubs.Count).Except([source])], cancellationToken);
    }

    /// <summary>Hands a stream's state over to partitions that follow the keys of its sinks. These then get all rows again.</summary>
    public async Task RepartitionAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        var old = stream.Definition;
        var now = services.Time.GetUtcNow();
        var next = old with
        {
            Generation = old.Generation + 1,
            UpdatedAt = now,
            From = await changes.BehindAsync(old, now, cancellationToken),
            Origin = old.Origin ?? old.From,
        };
        await BeginAsync(stream, stream.ETag, next, [.. Enumerable.Range(0, old.Hubs.Count)], cancellationToken);
    }

    /// <summary>
    /// The generation that computes running totals again, because their state cannot continue. Null if that would lose events, or emit
    /// rows again that sinks cannot replace.
    /// </summary>
    public async Task<StreamDefinition?> FindReplayAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        var old = stream.Definition;
        var results = (await changes.LoadAsync(old, cancellationToken)).Values.SelectMany(state => state.Results);
        if (!stream.Query.IsTotal || !results.All(result => result.Windows is [{ Start: 0, End: 0 }]))
            return null;
        var next = old with
        {
            Generation = old.Generation + 1,
            UpdatedAt = services.Time.GetUtcNow(),
            From = old.Origin ?? old.From,
            Origin = null,
            IsReplay = true,
            Truncations = null,
            StateLayout = StateLayout.Current,
        };
        var loss = await new ReplayGuard(changes, services.Log).CheckAsync(stream, next, retained: [], allowsLoss: true, cancellationToken);
        return loss is null ? next : null;
    }

    /// <summary>Begins a generation in which all views begin again, and hubs continue with their stored rows.</summary>
    public async Task ReadSnapshotsAsync(ActiveStream stream, CancellationToken ct)
    {
        var (old, now) = (stream.Definition, services.Time.GetUtcNow());
        List<int> hubs = [.. old.Hubs.Index().Where(source => !ViewHub.Is(source.Item)).Select(source => source.Index)];
        var behind = await changes.BehindAsync(old, now, ct);
        var states = (await changes.LoadAsync(old, ct)).Values.ToList();
        var isDelivered = states.TrueForAll(state => state is { Outbox: [], Inherited: null }
            && (state.Results is not [.., var last] || last.SpecVersion == old.SpecVersion));
        var next = old with
        {
            Generation = old.Generation + 1,
            UpdatedAt = now,
            From = behind with { After = behind.After!.Where(read => hubs.Contains(HubPartition.Of(read.Key).Source)).ToDictionary() },
            Origin = old.Origin ?? old.From,
            IsReplay = true,
            Delivered = isDelivered ? new DeliveredResult(old.Generation + 1, old.SpecVersion) : null,
            DeliveredRows = !stream.Query.IsTotal && (stream.Spec.Rules.HasViewWatermark || stream.Compiled.ReadsViewsTogether)
                ? DeliveredBy(stream, states.Find(state => state.Commit > 0)) : null,
        };
        await BeginAsync(stream, stream.ETag, next, hubs, ct);
    }

    private async Task<StreamDefinition> WithAlertHistoryAsync(
        ActiveStream? old, StreamDefinition next, CompiledStream compiled, CancellationToken ct)
    {
        if (old is null || (old.Definition.Alerts is null && AlertHistory.AlertsOf(old.Compiled).Count == 0)) return next;
        var states = (await changes.LoadAsync(old.Definition, ct)).Values.ToList();
        return next with { Alerts = AlertHistory.After(old, compiled, next.Generation != old.Definition.Generation, states) };
    }

    private static DeliveredRows? DeliveredBy(ActiveStream stream, PartitionState? last)
    {
        var next = stream.Definition.Generation + 1;
        if (last is not null) return new DeliveredRows(next, last.LastSequence, last.Position.Watermark) { Views = last.Views };
        // The changes since those rows could not be read, so a query that needs them sends all again.
        return stream is { DeliveredRows: { } earlier, Query.Plan: not Sql.RowPlan } ? earlier with { Generation = next } : null;
    }

    private static ConflictException Conflict(StreamDefinition stream) =>
        new($"Stream '{stream.Name}' was modified concurrently. Reload it and try again.");

    private async Task<StreamDefinition> SeedAsync(
        ActiveStream old, StreamDefinition next, IReadOnlyList<int> retained, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var rows = new GenerationRows(old, services, folder);
        await rows.LoadAsync(cancellationToken);
        var seeded = next with { CatchUpTo = new Dictionary<int, long>() };
        await using var made =
            await compiler.CompileAsync(next.Name, next.Spec, next.Model, cancellationToken, seeded, checksOutputs: false);
        var compiled = made with { GathersEvents = next.GathersEvents };
        if (compiled.Query.IsTotal && (retained.Count > 0 || StateHandover.InheritsResult(old.Compiled, compiled)))
        {
            next = await LayOutAsync(seeded with { IsReplay = false, CatchUpTo = await EndsAsync(next, cancellationToken) }, compiled,
                cancellationToken);
            await new StateHandover(old, new ActiveStream(next, "", compiled), services)
                .SeedAsync(rows, retained, folder, cancellationToken);
        }

        foreach (var (place, state) in rows.States.Where(state => state.Key.Stage == StreamStage.Input))
        {
            if (FirstStateOf(old.Definition, next, place.Partition, state, retained) is { } first)
                await services.States.SaveAsync(place with { Generation = next.Generation }, first, null, cancellationToken);
        }
        return next;
    }

    // An input partition that continues retains its counters, and what it knows of its log.
    private static PartitionState? FirstStateOf(
        StreamDefinition old, StreamDefinition next, int partition, PartitionState state, IReadOnlyList<int> retained)
    {
        var source = HubPartition.Of(partition).Source;
        if (source >= next.Hubs.Count || !StreamChanges.SameHub(old.Hubs[source], next.Hubs[source])
            || next.From.After?.TryGetValue(partition, out var after) != true)
            return null;
        if (retained.Contains(source) && after == state.LastSequence)
        {
            return new PartitionState
            {
                LastSequence = after,
                LastEnqueued = state.LastEnqueued,
                LastRecord = state.LastRecord,
                Views = state.Views,
                MaxEventTime = state.MaxEventTime,
                Watermark = state.Watermark,
                Counters = state.Counters,
            };
        }

        // The events before a TRUNCATE count as read.
        return next.Truncations?.Keys.Any(number => HubPartition.Of(number).Source == source) != true ? null : new PartitionState
        {
            LastSequence = after,
            Counters = state.Counters with { Events = state.Counters.Events + Math.Max(0, after - state.LastSequence) },
        };
    }

    private async Task<Dictionary<int, long>> EndsAsync(StreamDefinition stream, CancellationToken cancellationToken)
    {
        var ends = new Dictionary<int, long>();
        foreach (var number in await HubPartition.AllAsync(services.Log, stream.Hubs, cancellationToken))
        {
            var (source, partition) = HubPartition.Of(number);
            ends[number] = (await services.Log.RangeAsync(stream.Hubs[source], partition, cancellationToken)).Last;
        }
        return ends;
    }
}
