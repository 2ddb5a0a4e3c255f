using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Makes, changes, shows and removes streams.</summary>
public sealed class StreamService
{
    private readonly DefinitionStore _definitions;
    private readonly StreamCompiler _compiler;
    private readonly StreamCatalog _catalog;
    private readonly StateStore _states;
    private readonly SinkStates _sinkStates;
    private readonly IPartitionLog _log;
    private readonly StreamGenerations _generations;
    private readonly LogMove _move;
    private readonly GenerationEnd _end;
    private readonly StreamChanges _changes;
    private readonly StreamRuntime _runtime;
    private readonly Quarantine _quarantine;
    private readonly TimeProvider _time;
    private readonly SourceSetup _sources;
    private readonly StreamStatusReader _status;
    private readonly StaleRowGuard _staleRows;
    private readonly ReplayGuard _replays;

    internal StreamService(
        DefinitionStore definitions, StreamCompiler compiler, StreamCatalog catalog, StateStore states, SinkStates sinkStates,
        IPartitionLog log, StreamGenerations generations, GenerationEnd end, StreamChanges changes, StreamRuntime runtime,
        Quarantine quarantine, TimeProvider time, SourceSetup sources, LogMove move, StreamStatusReader status, StaleRowGuard staleRows,
        DeadLetterService deadLetters)
    {
        DeadLetters = deadLetters;
        (_definitions, _compiler, _catalog, _states, _sinkStates, _log) = (definitions, compiler, catalog, states, sinkStates, log);
        (_generations, _end, _changes, _runtime, _quarantine) = (generations, end, changes, runtime, quarantine);
        (_time, _sources, _move, _status, _staleRows) = (time, sources, move, status, staleRows);
        _replays = new ReplayGuard(changes, log);
    }

    /// <summary>What resends and discards dead letters.</summary>
    internal DeadLetterService DeadLetters { get; }

    /// <summary>Makes a stream, or changes it: see <see cref="StreamChanges"/>.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="json">The spec.</param>
    /// <param name="isTrial">Whether only to say what would happen.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The stream, and whether it is new.</returns>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    /// <exception cref="ConflictException">Somebody else changed it at the same time.</exception>
    public async Task<(StreamView View, bool IsNew)> PutAsync(string name, ReadOnlyMemory<byte> json, bool isTrial, CancellationToken cancellationToken)
    {
        CheckName(name);
        var document = await _sources.ResolveAsync(SpecJson.Parse(json), cancellationToken);
        document = await _compiler.ResolveDatasetsAsync(document, cancellationToken);
        var found = await _definitions.FindAsync(name, cancellationToken);
        var active = found is null ? null : await CurrentAsync(found.Value.Definition, cancellationToken);
        var continued = found?.Definition is { } stored && StreamChanges.KeepsLayout(stored, active, document) ? stored : null;
        await using var made =
            await _compiler.CompileAsync(name, document, null, cancellationToken, continued, replaced: found?.Definition);
        await AuditScope.FlushAsync();
        // A statement is tried out first, and rejected then. A spec may be applied before its table exists.
        var warnings = await SinkTargets.CheckAsync(made, areRequired: isTrial && DefinedBy.Of(document) is not null, cancellationToken);
        warnings.AddRange(await _compiler.WarnOfLiveViewsAsync(made.Spec, cancellationToken));
        var newHubs = await _sources.PrepareAsync(made, isTrial, cancellationToken);
        var compiled = made.GathersEvents && !(isTrial && newHubs.Count > 0)
            && (await HubPartition.AllAsync(_log, made.Spec.Sources.Select(s => s.Hub), cancellationToken)).Count == 1
                ? made with { GathersEvents = false } : made;
        var now = _time.GetUtcNow();
        if (!isTrial && active is { Definition.Status: StreamStatus.Running } && MustDrain(active, document, compiled))
            await _runtime.DrainAsync(active, cancellationToken);
        await using var suspension = isTrial ? null : await _runtime.SuspendAsync(active, cancellationToken);
        StreamDefinition definition;
        var change = new StreamChange("It is new.");
        if (found is not var (old, _))
        {
            var generation = await _definitions.LastGenerationAsync(name, cancellationToken) + 1;
            definition = new(name, generation, StreamStatus.Running, now, now, Start(compiled.Spec.From, now), false, 0, document)
            {
                Owner = (await AccessContext.FindUserAsync(cancellationToken))?.Name,
            };
        }
        else
        {
            change = await _changes.DecideAsync(old, active, document, compiled, now, cancellationToken);
            definition = Updated(old, change, document) with { UpdatedAt = now };
            definition = definition with { FormerSubjects = StreamUses.FormerSubjects(old, definition with { Model = compiled.Model }) };
        }
        definition = definition with { HasCurrentSemantics = !compiled.Spec.Rules.HasEarlierSemantics };
        definition = await _staleRows.UpdateAsync(active, definition with { Model = compiled.Model }, compiled, cancellationToken);
        if (found is null || change.From is not null)
            definition = await _generations.LayOutAsync(definition, compiled, cancellationToken);
        definition = definition with { StateLayout = compiled.Spec.Rules.Layout };
        var loss = active is not null && (change.IsReplay || change.RereadsTables)
            ? await _replays.CheckAsync(active, definition, change.Retained, compiled.Spec.Rules.AllowsDataLoss, cancellationToken)
            : null;
        if (!isTrial)
        {
            DataFlow.Enter(compiled.Use(name));
            if (found is null || change.From is not null)
                definition = await _sources.PinStartAsync(definition, now, cancellationToken);
            if (change.From is null)
                await _generations.UpdateAsync(active, definition, compiled, found?.ETag, cancellationToken);
            else
                definition = await _generations.BeginAsync(active, found!.Value.ETag, definition, change.Retained, cancellationToken);
            if (change.From is not null && !StreamChanges.ReadsOtherHub(found!.Value.Definition, document))
                await _quarantine.ForgetReadAgainAsync(definition, _log, cancellationToken);
        }
        var says = $"{change.Says} {loss}".TrimEnd() + string.Concat(newHubs.Select(_sources.DescribeNew));
        var view = View(definition, compiled with { GathersEvents = definition.GathersEvents });
        warnings.AddRange(view.Warnings ?? []);
        return (view with { Change = says, Warnings = warnings.Count > 0 ? warnings : null }, found is null);
    }

    private static StreamDefinition Updated(StreamDefinition old, StreamChange change, JsonElement document)
    {
        var updated = old with { Spec = document, SpecVersion = old.SpecVersion + 1 };
        if (change.From is not { } from)
            return updated;
        updated = updated with { Generation = old.Generation + 1, From = from, Origin = change.Origin, IsReplay = change.IsReplay };
        // A TRUNCATE stays applied only where the new generation starts at it again.
        var truncations = old.Truncations?.Where(t => from.After?.GetValueOrDefault(t.Key, -1) >= t.Value.Sequence - 1).ToDictionary();
        return StreamChanges.ReadsOtherHub(old, document) && !change.ReplacesAll
            ? updated with { FirstGeneration = updated.Generation, LogStarts = null, Truncations = null }
            : updated with { Truncations = truncations is { Count: > 0 } ? truncations : null };
    }

    /// <summary>All streams, by name.</summary>
    public async Task<StreamList> ListAsync(CancellationToken cancellationToken)
    {
        var (all, others) = await _definitions.ReadAllAsync(cancellationToken);
        return new StreamList([.. all.Select(definition => View(definition, null))], others.Count > 0 ? others : null);
    }

    /// <summary>Those that the current user may see.</summary>
    internal async Task<StreamList> ListVisibleAsync(CancellationToken ct)
    {
        var all = await ListAsync(ct);
        var unreadable = await _definitions.Access.FilterAsync(all.Unreadable ?? [], stream => DataUse.Stream(stream.Name), ct);
        var streams = await _definitions.Access.FilterAsync(all.Streams, stream => DataUse.Stream(stream.Name), ct);
        return new StreamList(streams, unreadable.Count > 0 ? unreadable : null);
    }

    /// <summary>One stream; null where there is none.</summary>
    public async Task<StreamView?> FindAsync(string name, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, _))
            return null;
        var active = (await _catalog.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == name);
        return View(definition, active?.Compiled) with { Spec = definition.Spec };
    }

    /// <summary>Whether a stream emits running totals, all of which an update emits again.</summary>
    internal async Task<bool> EmitsTotalsAsync(string name, CancellationToken cancellationToken) =>
        (await _catalog.StreamsAsync(cancellationToken)).Any(stream => stream.Name == name && stream.Query.IsTotal);

    /// <summary>A stream as it runs now; null if there is none, or it cannot run.</summary>
    internal async Task<ActiveStream?> FindActiveAsync(string name, CancellationToken ct) =>
        await LoadAsync(name, ct) is var (definition, _) ? await CurrentAsync(definition, ct) : null;

    /// <summary>A sentence that says what a replay of a stream's whole input would lose; null if nothing.</summary>
    internal Task<string?> FindReplayLossAsync(ActiveStream stream, CancellationToken ct) =>
        _replays.CheckAsync(stream, stream.Definition with { From = stream.Spec.From }, retained: [], allowsLoss: true, ct);

    /// <summary>What a stream reads and writes; null if it cannot run.</summary>
    internal async Task<Storage.DataUse?> FindUseAsync(string name, CancellationToken cancellationToken) =>
        (await _catalog.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == name)?.Compiled.Use(name);

    /// <summary>Removes a stream with its states, alerts and quarantine. What it published stays.</summary>
    /// <returns>False where there is none.</returns>
    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, _))
            return false;
        var active = await CurrentAsync(definition, cancellationToken);
        await using var suspension = await _runtime.SuspendAsync(active, cancellationToken);
        if (!await _definitions.DeleteAsync(definition, cancellationToken))
            return false;
        _catalog.Invalidate();
        if (active is not null)
        {
            await _end.EndAsync(active, cancellationToken);
            await _end.ResolveAlertsAsync(active, next: null, cancellationToken);
        }
        await _end.RemoveChangelogAsync(name, cancellationToken);
        await _states.RemoveStreamAsync(name, _ => true, cancellationToken);
        await _states.RemoveAsync([StateStore.ErasurePath(name)], cancellationToken);
        await _sinkStates.RemoveAsync(name, cancellationToken);
        await _definitions.ForgetPolicyAsync(name, cancellationToken);
        return true;
    }

    /// <summary>Lets a stream wait, or go on.</summary>
    /// <returns>The stream; null where there is none.</returns>
    public async Task<StreamView?> SetStatusAsync(string name, StreamStatus status, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, etag))
            return null;
        if (definition.Status != status)
        {
            definition = definition with { Status = status, UpdatedAt = _time.GetUtcNow() };
            await _generations.WriteAsync(definition, etag, cancellationToken);
        }
        return View(definition, null);
    }

    /// <summary>Lets a stream make its results again from an earlier place in the log; those that it published are overwritten.</summary>
    /// <param name="name">The stream.</param>
    /// <param name="json">An object with the field <c>to</c>: <c>"earliest"</c>, a time, or sequence numbers by partition.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The stream; null where there is none.</returns>
    public async Task<StreamView?> RewindAsync(string name, ReadOnlyMemory<byte> json, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, etag))
            return null;
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(json), faults);
        var to = StreamSpecReader.ReadRestart(reader);
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        var now = _time.GetUtcNow();
        await EnsureIsThereAsync(definition, to, now, cancellationToken);
        var active = await CurrentAsync(definition, cancellationToken);
        await using var suspension = await _runtime.SuspendAsync(active, cancellationToken);
        if (await _move.TryMoveAsync(definition, etag, Start(to, now), cancellationToken) is { } moved)
            return View(moved, null) with { Change = "It keeps its state and its results, and continues in the new log." };
        if (active is not null)
            TotalsUpdate.CheckRewind(active, to);
        var from = active is not null ? await _changes.ReplayAsync(active, Start(to, now), now, cancellationToken) : Start(to, now);
        List<int> retained = active is null ? [] : [.. TotalsUpdate.Rewindable(active)];
        definition = definition with
        {
            Generation = definition.Generation + 1,
            UpdatedAt = now,
            From = from,
            Origin = retained.Count == 0 || to.Earliest ? null : definition.Origin ?? definition.From,
            IsReplay = true,
            Truncations = null,
            StateLayout = active?.Query is { IsTotal: true, Plan: StatePlan { RetractsThroughReferences: true } }
                ? StateLayout.Current
                : definition.ReplayLayout,
        };
        // Windows whose first events have expired are not computed again, so only totals can shrink.
        var loss = active?.Query is { IsTotal: true } or { HasKeyedState: true }
            ? await _replays.CheckAsync(active, definition, retained, active.Spec.Rules.AllowsDataLoss, cancellationToken)
            : null;
        if (active is not null)
            definition = await _staleRows.RewindAsync(active, definition, cancellationToken);
        definition = await _sources.PinStartAsync(definition, now, cancellationToken);
        definition = await _generations.BeginAsync(active, etag, definition, retained, cancellationToken);
        await _quarantine.ForgetReadAgainAsync(definition, _log, cancellationToken);
        return View(definition, null) with { Change = loss };
    }

    /// <summary>Lets a stream continue in event hubs that replace lost ones; null if it has no position in those.</summary>
    internal async Task<ResumedStream?> FollowHubsAsync(string name, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, etag))
            return null;
        await using var suspension = await _runtime.SuspendAsync(await CurrentAsync(definition, cancellationToken), cancellationToken);
        return await _move.FollowHubsAsync(definition, etag, cancellationToken);
    }

    private async Task EnsureIsThereAsync(StreamDefinition definition, StreamStart to, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (!to.Earliest && definition.Hubs.Any(ViewHub.Is))
            throw new SpecException("/to", "The stream reads a view, so it can only begin again with all of its rows. Use 'earliest'.");
        if (to.Time > now)
            throw new SpecException("/to", $"{to.Time:u} is in the future. Specify a past time, or 'now'.");
        var partitions = to.After is null ? [] : await HubPartition.AllAsync(_log, definition.Hubs, cancellationToken);
        foreach (var (number, last) in to.After ?? new Dictionary<int, long>())
        {
            if (!partitions.Contains(number))
                throw new SpecException($"/to/{number}", $"There is no partition {number}. The stream reads partitions {string.Join(", ", partitions)}.");
            var (source, partition) = HubPartition.Of(number);
            if (await _log.RangeAsync(definition.Hubs[source], partition, cancellationToken) is var range && last > Math.Max(range.Last, -1))
                throw new SpecException($"/to/{number}",
                    $"Partition {number} has no event {last + 1} yet. Its last event is {range.Last}.");
        }
    }

    /// <summary>Accepts the loss of the events that a stream's result lacks.</summary>
    /// <returns>False where there is no such stream.</returns>
    internal async Task<bool> DiscardAsync(string name, CancellationToken cancellationToken)
    {
        if (await LoadAsync(name, cancellationToken) is not var (definition, _)) return false;
        await DeadLetters.DiscardAsync(definition, cancellationToken);
        return true;
    }

    /// <summary>How a stream stands; null where there is none.</summary>
    public async Task<StreamStateView?> StateAsync(string name, CancellationToken cancellationToken) =>
        await LoadAsync(name, cancellationToken) is var (definition, _) ? await _status.ReadAsync(definition, cancellationToken) : null;

    private async Task<(StreamDefinition Definition, string ETag)?> LoadAsync(string name, CancellationToken cancellationToken) =>
        StreamName.Fault(name) is null ? await _definitions.FindAsync(name, cancellationToken) : null;

    private static bool MustDrain(ActiveStream active, JsonElement document, CompiledStream compiled) =>
        (!active.Query.IsWindowed && (active.Compiled.GathersEvents || active.Query.HasHistory)
            && !StreamChanges.KeepsHistory(active, document, compiled))
        || (!active.Query.IsTotal && StreamChanges.ReadsOtherHub(active.Definition, document));

    // Bypasses the cache: another instance may just have created or changed the stream.
    private Task<ActiveStream?> CurrentAsync(StreamDefinition definition, CancellationToken cancellationToken)
    {
        _catalog.Invalidate();
        return ActiveAsync(definition, cancellationToken);
    }

    // The stream as it runs, to end it; null where it cannot run.
    private async Task<ActiveStream?> ActiveAsync(StreamDefinition definition, CancellationToken cancellationToken) =>
        (await _catalog.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == definition.Name && s.Definition.Generation == definition.Generation);

    private static StreamStart Start(StreamStart start, DateTimeOffset now) =>
        start is { Earliest: false, Time: null } ? start with { Time = now } : start;

    private static string[] DescribeScoring(CompiledStream compiled) =>
        compiled.Model is { } model
            ? [$"scores rows with version {model.Version} of model {model.Model}, as {compiled.Spec.Score!.As}"]
            : [];

    private static StreamView View(StreamDefinition definition, CompiledStream? compiled) => new(
        definition.Name, definition.Status, definition.Generation, definition.Hubs[0], definition.CreatedAt, definition.UpdatedAt,
        compiled is null ? null : [.. compiled.Result.Select(c => new ResultColumn(c.Name, c.Type))],
        compiled is null ? null : [.. compiled.Query.Description, .. DescribeScoring(compiled), DescribeShuffle(definition, compiled)])
    {
        Owner = definition.Owner,
        Warnings = compiled?.Query.Plan.Warnings is [_, ..] warnings ? warnings : null,
    };

    private static string DescribeShuffle(StreamDefinition definition, CompiledStream compiled)
    {
        if (compiled.ReadsViewsTogether)
            return "reads its views in one partition, at the same positions of their sources";
        if (!compiled.IsShuffled)
            return "processes each partition independently";
        var rows = compiled.GathersEvents ? "events" : "groups";
        return compiled.IsSmallView && definition.ShufflePartitions == 1 ? "merges groups in one partition"
            : string.Create(CultureInfo.InvariantCulture, $"shuffles {rows} over {definition.ShufflePartitions} partitions");
    }

    private static void CheckName(string name)
    {
        if (StreamName.Fault(name) is { } fault)
            throw new SpecException("", fault, ProblemTypes.InvalidRequest);
    }
}
