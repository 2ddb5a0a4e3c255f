using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Where the rows in a keyed sink come from.</summary>
/// <param name="HasRows">Whether it may have rows of an earlier generation.</param>
/// <param name="OutdatedUpTo">By partition, the last event that a query with other keys than the current one may have read.</param>
/// <param name="Tables">The versions that the reference tables which decide its keys had when the current query began.</param>
internal sealed record SinkHistory(bool HasRows, IReadOnlyDictionary<int, long> OutdatedUpTo, string Tables)
{
    /// <summary>Forgets partitions whose log is gone: their events cannot be read again.</summary>
    public SinkHistory Without(Func<int, bool> isGone) =>
        this with { OutdatedUpTo = OutdatedUpTo.Where(position => !isGone(position.Key)).ToDictionary() };
}

/// <summary>
/// Rejects updates and rewinds that could leave stale rows in a keyed sink. Closed windows and plain rows are not in a stream's state, so
/// a query that computes them again cannot delete the keys that only an earlier query had.
/// </summary>
internal sealed class StaleRowGuard(StreamChanges changes, ReferenceTables references, IPartitionLog log)
{
    /// <summary>The keyed sink of a stream that has the same target as another; null if there is none.</summary>
    public static IStreamSink? FindSame(CompiledStream stream, IStreamSink sink) =>
        stream.Sinks.FirstOrDefault(own => own.Key is not null && TargetOf(own) == TargetOf(sink));

    /// <summary>Checks a new or updated definition, and records the history of its sinks in it.</summary>
    /// <param name="old">The stream as it runs; null if it is new or cannot run.</param>
    /// <param name="next">The definition.</param>
    /// <param name="changed">The same, compiled.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SpecException">It could leave stale rows.</exception>
    public async Task<StreamDefinition> UpdateAsync(ActiveStream? old, StreamDefinition next, CompiledStream changed, CancellationToken ct)
    {
        var (histories, emitted) = (new Dictionary<string, SinkHistory>(), await EmittedAsync(old, ct));
        foreach (var (index, sink) in changed.Sinks.Index().Where(sink => sink.Item.Key is not null))
        {
            var former = old is null ? null : FindSame(old.Compiled, sink);
            var history = next.KeyedSinks?.GetValueOrDefault(TargetOf(sink))
                ?? new SinkHistory(former is not null && old!.Definition.Generation > 1, new Dictionary<int, long>(),
                    await TablesAsync(changed, sink, ct));
            if (old is not null && former is not null)
            {
                history = history with { HasRows = history.HasRows || emitted.Count > 0 || old.Definition.Truncations is not null };
                if (!HasSameKeys(old, former, next, changed, sink))
                {
                    if (history.HasRows && !changed.Spec.Rules.KeepsStaleRows && ReplacesEmitted(old, next, changed, emitted))
                    {
                        throw new SpecException(
                            $"/sinks/{index}", $"This sink has rows that the new query may not replace. {AdviceFor(changed, index)}");
                    }

                    history = history with
                    {
                        OutdatedUpTo = history.HasRows ? await EndsAsync(old.Definition, next, ct) : history.OutdatedUpTo,
                        Tables = await TablesAsync(changed, sink, ct),
                    };
                }
            }

            if (!changed.Query.IsTotal)
                histories[TargetOf(sink)] = history.Without(number => old is not null && !IsSameLog(old.Definition, next, number));
        }

        next = next with { KeyedSinks = histories.Count > 0 ? histories : null };
        if (old is not null && !StreamChanges.Same("from", old.Definition.Spec, next.Spec)
            && !StreamChanges.ReadsOtherHub(old.Definition, next.Spec))
            await CheckReplayAsync(next, changed, "/from", ct);
        return next;
    }

    /// <summary>Checks the definition that a rewind begins, and records the history of its sinks in it.</summary>
    /// <exception cref="SpecException">It could leave stale rows.</exception>
    public async Task<StreamDefinition> RewindAsync(ActiveStream old, StreamDefinition next, CancellationToken ct)
    {
        next = await UpdateAsync(old, next, old.Compiled, ct);
        await CheckReplayAsync(next, old.Compiled, "/to", ct);
        return next;
    }

    // Only its stream can delete the rows of a live view.
    private static string AdviceFor(CompiledStream stream, int sink) => sink == 0 && stream.View is { } view
        ? $"Run DROP MATERIALIZED VIEW {view}, and create it again."
        : "Write to a new table or topic; or set \"keepStaleRows\": true, and delete stale rows yourself.";

    private static string TargetOf(IStreamSink sink) =>
        sink is AlertSink alert ? $"alert/{alert.Name}" : sink.Dataset ?? sink.LeavesBy ?? "";

    private static bool IsSameLog(StreamDefinition old, StreamDefinition next, int partition) =>
        HubPartition.Of(partition).Source is var source && source < Math.Min(old.Hubs.Count, next.Hubs.Count)
        && StreamChanges.SameHub(old.Hubs[source], next.Hubs[source]);

    // Running totals are in the state, so new ones replace them whatever their keys are.
    private static bool HasSameKeys(ActiveStream old, IStreamSink former, StreamDefinition next, CompiledStream changed, IStreamSink sink)
    {
        if (old.Query.IsTotal || changed.Query.IsTotal) return old.Query.IsTotal == changed.Query.IsTotal;
        var isScored = sink.Key is [] || TotalsChanges.PositionsOf(sink.Key!, changed.Query.Result).Contains(-1);
        return StreamChanges.HaveSameInput(old.Definition.Spec, next.Spec) && (!isScored || old.Definition.Model == next.Model)
            && former.Key!.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(sink.Key!)
            && OriginOf(old.Compiled, former).Query == OriginOf(changed, sink).Query;
    }

    // An update computes the windows again that were emitted early or can still be corrected.
    private static bool ReplacesEmitted(ActiveStream old, StreamDefinition next, CompiledStream changed, List<KeptResult> emitted)
    {
        if (old.Query.IsTotal != changed.Query.IsTotal) return true;
        if (next.Generation == old.Definition.Generation || !next.IsReplay) return false;
        var since = next.From.Since?.Values.DefaultIfEmpty(long.MinValue).Min() ?? long.MinValue;
        var isSession = old.Query.Window?.Kind == StreamWindowKind.Session;
        // A replay that has emitted nothing yet has its predecessor's rows ahead of it.
        return (emitted.Count == 0 && old.Definition.IsReplay)
            || emitted.SelectMany(result => result.Windows ?? []).Any(window => isSession ? window.End > since : window.Start >= since);
    }

    private static KeyOrigin OriginOf(CompiledStream stream, IStreamSink sink) => stream.Query.Plan.Lineage.OriginOf(sink.Key!);

    private async Task CheckReplayAsync(StreamDefinition stream, CompiledStream compiled, string pointer, CancellationToken ct)
    {
        if (compiled.Spec.Rules.KeepsStaleRows) return;
        foreach (var (index, sink) in compiled.Sinks.Index().Where(sink => sink.Item.Key is not null))
        {
            if (stream.KeyedSinks?.GetValueOrDefault(TargetOf(sink)) is not { HasRows: true } history) continue;
            var cause = history.Tables != await TablesAsync(compiled, sink, ct) ? "a reference table"
                : await ReadsAgainAsync(stream, history.OutdatedUpTo, ct) ? "the spec"
                : null;
            if (cause is not null)
            {
                throw new SpecException(pointer,
                    $"Sink {index} has rows from an earlier version of {cause}, which reading the log again may not replace. "
                    + AdviceFor(compiled, index));
            }
        }
    }

    private async Task<List<KeptResult>> EmittedAsync(ActiveStream? stream, CancellationToken ct) =>
        stream?.Compiled.Sinks.Any(sink => sink.Key is not null) != true ? []
        : [.. (await changes.LoadAsync(stream.Definition, ct)).Values.SelectMany(state => state.Results).Where(result => result.Rows > 0)];

    private async Task<string> TablesAsync(CompiledStream stream, IStreamSink sink, CancellationToken ct)
    {
        var (tables, versions) = (OriginOf(stream, sink).Tables, new List<string>());
        foreach (var (name, dataset) in stream.Spec.Tables.OrderBy(table => table.Key, StringComparer.Ordinal))
        {
            if (tables.Contains(name, StringComparer.OrdinalIgnoreCase)) versions.Add(await references.VersionAsync(dataset, ct));
        }

        return string.Join(' ', versions);
    }

    // Of the logs that the stream continues to read: another may no longer exist.
    private async Task<Dictionary<int, long>> EndsAsync(StreamDefinition old, StreamDefinition next, CancellationToken ct)
    {
        var ends = new Dictionary<int, long>();
        foreach (var source in Enumerable.Range(0, old.Hubs.Count).Where(source => IsSameLog(old, next, HubPartition.Number(source, 0))))
        {
            foreach (var partition in Enumerable.Range(0, await log.CountPartitionsAsync(old.Hubs[source], ct)))
                ends[HubPartition.Number(source, partition)] = (await log.RangeAsync(old.Hubs[source], partition, ct)).Last;
        }

        return ends;
    }

    private async Task<bool> ReadsAgainAsync(StreamDefinition stream, IReadOnlyDictionary<int, long> upTo, CancellationToken ct)
    {
        foreach (var (number, last) in upTo)
        {
            var (source, partition) = HubPartition.Of(number);
            var range = await log.RangeAsync(stream.Hubs[source], partition, ct);
            if (await ReplayStart.FirstAsync(stream.From, stream.Hubs[source], number, range, log, ct) <= last) return true;
        }

        return false;
    }
}
