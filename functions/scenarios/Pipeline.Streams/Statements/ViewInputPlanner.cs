using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Chooses how a stream reads live views: by their changelogs, and with their watermarks if those bound its state. If only the watermarks
/// of their sources do, as where a view meets a source, it inlines their queries.
/// </summary>
internal sealed class ViewInputPlanner(StreamCompiler compiler, StreamService streams, LookupChanges lookups)
{
    // Each choice of time columns takes a compilation.
    private const int MaxChoices = 16;

    /// <summary>The <see cref="StreamPart.ViewInputs"/> of a view or a sink that a statement defines.</summary>
    /// <exception cref="SpecException">No stream can follow the views.</exception>
    public async Task<IReadOnlyList<ViewInput>?> PlanAsync(
        string name, IReadOnlyDictionary<string, ViewDefinition> parts, List<string> notices, CancellationToken ct)
    {
        var lower = new Dictionary<string, CompiledStream?>();
        foreach (var view in LiveViewsOf(name, parts)) lower[view] = await FindStreamAsync(view, parts, ct);
        if (lower.Count == 0) return null;
        var inputs = new List<ViewInput>();
        foreach (var (view, stream) in lower)
        {
            var isAppendOnly = stream is { Query.IsWindowed: false, Sinks: [DatasetSink, ..] }
                && !await WouldMissDeletesAsync(parts[name].Stream!, view, parts, ct);
            inputs.Add(new ViewInput(view, await ColumnsAsync(parts[name], view, parts, ct), isAppendOnly));
        }

        var running = await streams.FindActiveAsync(StreamingViews.StreamOf(name), ct);
        var readsViews = running?.Definition.Hubs.Any(ViewHub.Is) == true;
        // Only a stream that reads all its views in one partition can combine their watermarks.
        var mayFollowWatermarks = running is null || running.Spec.Rules.HasViewWatermark
            || (readsViews && !running.Query.IsTotal && (inputs.Count == 1 || running.Compiled.ReadsViewsTogether));
        if (mayFollowWatermarks && await WithWatermarksAsync(name, parts, inputs, lower, ct) is { } timed) return timed;

        var (query, error) = await TryCompileAsync(name, parts, inputs, ct);
        if (error?.Faults[0].Code == ErrorCodes.NotSupported)
        {
            // A timeout would fire at once over changing rows too. Only the watermarks of the sources can still make it wait.
            if (readsViews || await TryInlineAsync(name, parts, ct) is not { HasHistory: true }) throw error;
            await EnsureRowsAreReproducibleAsync(name, parts, ct);
            return null;
        }

        // Over a changing table, the planner stores all rows for any query.
        var changing = inputs.ConvertAll(input => input with { IsAppendOnly = false });
        if (running is not null && !readsViews)
        {
            if (query?.IsTotal != true && running.Query is { IsTotal: true, HasHistory: false })
                (inputs, query) = (changing, (await TryCompileAsync(name, parts, changing, ct)).Query);
            // Only running totals can be replaced whole, and only from views without a loss.
            return running.Query.IsTotal && query?.IsTotal == true && query.Sources.Count == inputs.Count ? inputs : null;
        }

        var growing = lower.Where(view => view.Value?.Query.IsTotal == false).Select(view => view.Key).ToList();
        var mayGrow = query is null || (query.IsTotal && growing.Count > 0);
        if (mayGrow && !readsViews && await TryInlineAsync(name, parts, ct) is { } inlined && NeedsLessState(inlined, query))
        {
            var canStoreRows = query is not null || (await TryCompileAsync(name, parts, changing, ct)).Query is not null;
            if (!canStoreRows) await EnsureRowsAreReproducibleAsync(name, parts, ct);
            if (!canStoreRows || !await MayDifferAsync(name, parts, ct)) return null;
        }

        if (query is null)
        {
            inputs = changing;
            query = (await TryCompileAsync(name, parts, inputs, ct)).Query ?? throw error!;
        }

        var stored = inputs.Where(input => query.State?.Table is not null && !input.IsAppendOnly && growing.Contains(input.View));
        notices.AddRange(stored.Select(input => MaintainedRule.GrowsWithView(input.View)));
        return inputs;
    }

    /// <summary>What the stream of a view or a sink would run, with its sinks closed; null if it is not valid.</summary>
    public async Task<CompiledStream?> FindPlanAsync(string name, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        try
        {
            return await CompileAsync(name, parts, ct);
        }
        catch (SpecException)
        {
            return null;
        }
    }

    /// <summary>Whether a sink with a key would keep rows that a view loses when it is recomputed, unless it stores them.</summary>
    public async Task<bool> WouldMissDeletesAsync(
        StreamPart sink, string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct) =>
        NeedsDeletes(sink) && await IsRecomputedAsync(view, parts, replaced: null, ct);

    /// <summary>Checks that no reader with a key comes to miss deletes when a view gets the definition that it has in the parts.</summary>
    /// <exception cref="SpecException">One would, because it was planned for rows that are only appended.</exception>
    public async Task EnsureReadersGetDeletesAsync(string replaced, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        foreach (var (name, reader) in parts.Where(part => part.Key != replaced && NeedsDeletes(part.Value.Stream!)))
        {
            var appended = reader.Stream!.Kind == StreamPartKind.ViewSink ? reader.Tables.Values
                : reader.Stream.ViewInputs?.Where(input => input.IsAppendOnly).Select(input => input.View) ?? [];
            foreach (var view in appended)
            {
                if (!await IsRecomputedAsync(view, parts, replaced, ct)) continue;
                throw new SpecException("", $"Corrections could then remove rows from '{view}', which '{name}' would not delete. "
                    + $"Drop '{name}' first, and create it again afterwards.");
            }
        }
    }

    // A hub's key only chooses a partition, and a PostgreSQL table has a key of its own.
    private static bool NeedsDeletes(StreamPart sink)
    {
        var options = sink.ReadOptions();
        var hasKey = options.ContainsKey("postgres") || (options.ContainsKey("key") && !options.ContainsKey("hub"));
        return hasKey && options["keepStaleRows"]?.GetValueKind() != JsonValueKind.True;
    }

    // Whether a corrected window or a late row below a view replaces its table from a snapshot.
    private async Task<bool> IsRecomputedAsync(
        string view, IReadOnlyDictionary<string, ViewDefinition> parts, string? replaced, CancellationToken ct)
    {
        Nesting.EnsureStack();
        if (parts.GetValueOrDefault(view)?.Stream!.ViewInputs is not { } inputs) return false;
        if (await FindAsync(view) is not { Query.IsTotal: false } stream) return false;
        if (stream.Query.Plan is not RowPlan) return true;
        foreach (var lower in inputs.Select(input => input.View))
        {
            if (await FindAsync(lower) is { Query.IsWindowed: true }) return true;
            if (await IsRecomputedAsync(lower, parts, replaced, ct)) return true;
        }

        return false;

        Task<CompiledStream?> FindAsync(string one) => one == replaced ? FindPlanAsync(one, parts, ct) : FindStreamAsync(one, parts, ct);
    }

    // A step is planned before its stream exists.
    private async Task<CompiledStream?> FindStreamAsync(
        string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct) =>
        parts[view].Stream!.StepOf is not null ? await FindPlanAsync(view, parts, ct)
            : (await streams.FindActiveAsync(StreamingViews.StreamOf(view), ct))?.Compiled;

    // Tries each choice of one time column for each view.
    private async Task<List<ViewInput>?> WithWatermarksAsync(
        string name, IReadOnlyDictionary<string, ViewDefinition> parts, List<ViewInput> inputs, Dictionary<string, CompiledStream?> lower,
        CancellationToken ct)
    {
        IEnumerable<List<ViewInput>> choices = [[]];
        foreach (var input in inputs)
        {
            // A sink with a key can delete the rows of a correction only if the stream has stored them.
            if (lower[input.View] is not { } view || (!input.IsAppendOnly && NeedsDeletes(parts[name].Stream!))) return null;
            var times = ViewRules.AttributesOf(view).Select(one => one.Column).Intersect(input.Columns.Select(one => one.Name)).ToList();
            choices = choices.SelectMany(
                _ => times, List<ViewInput> (chosen, time) => [.. chosen, input with { IsAppendOnly = true, EventTime = time }]);
        }

        foreach (var timed in choices.Take(MaxChoices))
        {
            if ((await TryCompileAsync(name, parts, timed, ct)).Query is not null) return timed;
        }

        return null;
    }

    private static bool NeedsLessState(StreamQuery inlined, StreamQuery? overChangelogs) =>
        overChangelogs is null || !inlined.IsTotal || (inlined.HasHistory && overChangelogs.State!.Table is not null);

    private static List<string> LiveViewsOf(string name, IReadOnlyDictionary<string, ViewDefinition> parts)
    {
        Nesting.EnsureStack();
        return parts[name].Tables.Values.Where(read => InlinedQuery.Follows(parts[name], parts.GetValueOrDefault(read)))
            .SelectMany(read => parts[read].Stream!.Kind == StreamPartKind.View ? [read] : LiveViewsOf(read, parts)).Distinct().ToList();
    }

    // A plain view in between may come to need any column.
    private static async Task<IReadOnlyList<ColumnSchema>> ColumnsAsync(
        ViewDefinition reader, string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        var all = ParquetCarrier.WithStoredNames(parts[view].Stream!.Columns);
        var needsAll = reader.Tables.Values.Any(read => parts.GetValueOrDefault(read)?.Stream!.Kind == StreamPartKind.PlainView)
            || await UnnamedColumns.AreReadAsync(reader.Query, ct);
        return [.. all.Where(column => needsAll || SourceColumns.IsNamed(reader.Query, column.Name)).DefaultIfEmpty(all[0])];
    }

    // A view's earlier rows come from the query and the lookup tables that it had then.
    private async Task<bool> MayDifferAsync(string name, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        foreach (var view in InlinedQuery.Of(name, parts).Views.Select(StreamingViews.StreamOf))
        {
            if (await streams.FindActiveAsync(view, ct) is { Query.References.Count: > 0 } or { Definition.SpecVersion: > 0 }) return true;
        }

        return false;
    }

    // Inlining is all that is left for this query, so it is rejected only if the cause of a difference has occurred.
    private async Task EnsureRowsAreReproducibleAsync(string name, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        foreach (var view in InlinedQuery.Of(name, parts).Views.Where(view => parts[view].Stream!.Kind == StreamPartKind.View))
        {
            if (await FindChangeAsync(view, parts, ct) is not { } change) continue;
            throw new SpecException("", $"This query would compute the live view '{view}' again from its source, and get other rows, "
                + $"because {change}. Read that source instead, or drop '{view}' and create it again.");
        }
    }

    private async Task<string?> FindChangeAsync(string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        if (await streams.FindActiveAsync(StreamingViews.StreamOf(view), ct) is { Definition.Generation: > 1, Query.IsTotal: false })
            return "its query has changed";
        return await lookups.FindChangedAsync(view, parts, ct) is { } lookup ? $"its lookup table '{lookup}' has changed" : null;
    }

    // Null if that would not give the views' rows.
    private async Task<StreamQuery?> TryInlineAsync(string name, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        if (await new InliningCheck(streams).FindObstacleAsync(name, parts, known: [], ct) is not null) return null;
        if ((await TryCompileAsync(name, parts, null, ct)).Query is not { } inlined) return null;
        foreach (var view in InlinedQuery.Of(name, parts).Views.Select(StreamingViews.StreamOf))
        {
            if (await streams.FindActiveAsync(view, ct) is { } lower && InliningCheck.LosesWatermark(inlined, lower.Query)) return null;
        }

        return inlined;
    }

    private async Task<(StreamQuery? Query, SpecException? Error)> TryCompileAsync(
        string name, IReadOnlyDictionary<string, ViewDefinition> parts, List<ViewInput>? inputs, CancellationToken ct)
    {
        var tried = parts.ToDictionary();
        tried[name] = parts[name] with { Stream = parts[name].Stream! with { ViewInputs = inputs } };
        try
        {
            return ((await CompileAsync(name, tried, ct)).Query, null);
        }
        catch (SpecException e)
        {
            return (null, e);
        }
    }

    private async Task<CompiledStream> CompileAsync(string name, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        var spec = JsonSerializer.SerializeToElement(new SpecLowering(parts).Lower(name));
        await using var compiled = await compiler.CompileAsync(StreamingViews.StreamOf(name), spec, null, ct, checksOutputs: false);
        return compiled;
    }
}
