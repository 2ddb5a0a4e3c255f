using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Keeps streams equal to their definitions in SQL. A statement stores its definition, and then applies each spec that no longer is what
/// the stored definitions lower to. So it may run twice, and beside another.
/// </summary>
internal sealed class StreamStatements(
    PartStore store, SourcePlanner sources, DefinitionStore definitions, StreamService streams, StreamRuntime runtime, TimeProvider time,
    ViewInputPlanner views, StepPlanner steps, LookupChanges lookups, HubSources hubs) : IStreamStatements
{
    private const int MaxAttempts = 50;

    private static readonly JsonSerializerOptions s_readable =
        new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public async Task<PlannedStreams> PlanAsync(NamedStreamPart part, CancellationToken ct)
    {
        try
        {
            return await PlanAsync(part.Name, part.Definition, ct);
        }
        catch (SpecException e)
        {
            throw PartOptions.InStatement(e);
        }
        catch (EventHubException e)
        {
            throw new SpecException("/query", e.Message);
        }
    }

    public async Task CreateAsync(NamedStreamPart part, CancellationToken ct)
    {
        foreach (var step in (part.Steps ?? []).Append(part)) await CreateOneAsync(step, ct);
    }

    private async Task CreateOneAsync(NamedStreamPart part, CancellationToken ct)
    {
        var before = await store.FindAsync(part.Name, ct);
        if (part.Definition.Stream is { Kind: StreamPartKind.Source } source) await sources.CreateHubAsync(source, ct);
        await store.WriteAsync(part.Name, part.Definition, ct);
        if (part.Definition.Stream!.Kind == StreamPartKind.Source) await hubs.NoteChangeAsync(ct);
        var all = await store.ListAsync(ct);
        var owners = all.ContainsKey(part.Name) ? new SpecLowering(all).OwnersOfStreams(part.Name).ToList() : [];
        try
        {
            foreach (var owner in owners) await ApplyAsync(owner, without: [], isDefined: owner == part.Name, ct);
        }
        catch (SpecException e)
        {
            // Something has changed since the statement was planned.
            await store.RestoreAsync(part.Name, before, ct);
            foreach (var owner in owners) await ApplyAsync(owner, without: [], isDefined: false, ct);
            throw PartOptions.InStatement(e);
        }

        // Only now, because the old generations had pending rows of the old types. The new ones retry until their rows fit.
        foreach (var (view, columns) in part.Widened?.AsEnumerable() ?? []) await store.WidenAsync(view, columns, ct);
        var isNewView = before is null && part.Definition.Stream!.Kind == StreamPartKind.View;
        if (isNewView && await streams.EmitsTotalsAsync(StreamingViews.StreamOf(part.Name), ct))
            await store.MarkAsTotalsAsync(part.Name, ct);
    }

    public async Task BeforeDropAsync(IReadOnlyList<NamedStreamPart> parts, CancellationToken ct)
    {
        if (parts.Any(part => part.Definition.Stream!.Kind == StreamPartKind.Source)) await hubs.NoteChangeAsync(ct);
        foreach (var (name, definition) in parts)
        {
            if (definition.Stream!.Kind == StreamPartKind.ViewSink)
                await ApplyAsync(definition.Tables.Values.Single(), without: parts, isDefined: false, ct);
            else if (await FindSpecAsync(name, ct) is { } spec && DefinedBy.Of(spec)?.Name == name)
                await streams.DeleteAsync(StreamingViews.StreamOf(name), ct);
        }

        foreach (var (name, definition) in parts)
        {
            foreach (var step in definition.Stream!.FinalStep?.Steps.Reverse().Except(parts.Select(part => part.Name)) ?? [])
            {
                if ((await store.FindAsync(step, ct))?.Stream!.StepOf != name) continue;
                await streams.DeleteAsync(StreamingViews.StreamOf(step), ct);
                await store.RestoreAsync(step, before: null, ct);
            }
        }
    }

    public async Task<IReadOnlyList<string>> FlushAsync(string? view, CancellationToken ct)
    {
        AccessContext.Leave();
        var all = await store.ListAsync(ct);
        var owners = all.Keys.Where(name => all[name].Stream!.HasOwnStream() && (view ?? name) == name).Order(StringComparer.Ordinal);
        var (behind, missing) = (new List<string>(), new List<string>());
        foreach (var owner in InputsFirst(owners, all))
        {
            var stream = StreamingViews.StreamOf(owner);
            try
            {
                if (await runtime.CatchUpAsync(stream, ct))
                {
                    missing.AddRange((await streams.DeadLetters.DescribeMissingAsync(stream, ct)).Select(lack => $"'{owner}': {lack}"));
                    continue;
                }
            }
            catch (Exception e) when (e is ConflictException or IConflict or EventHubException or InvalidOperationException)
            {
                // The message may quote data, which the stream's state shows to those who may read it.
            }

            behind.Add($"'{owner}' lacks events, because its stream is paused or failing, or waits for a view. "
                + $"See 'pipeline stream {stream}'.");
        }

        return missing.Count > 0 ? throw new StorageException(string.Join('\n', missing.Concat(behind))) : behind;
    }

    /// <summary>Emits the open windows of a stream. If its query was cut into steps, the steps hold windows too, and come first.</summary>
    /// <inheritdoc cref="StreamRuntime.FlushAsync(string, CancellationToken)" path="/returns|/exception"/>
    public async Task<bool> EmitOpenWindowsAsync(string stream, CancellationToken ct)
    {
        foreach (var step in (await FindOwnerAsync(stream, ct))?.Part.FinalStep?.Steps ?? [])
            await runtime.FlushAsync(StreamingViews.StreamOf(step), ct);
        return await runtime.FlushAsync(stream, ct);
    }

    /// <summary>Checks that a stream may be changed by a spec, or deleted. Its view would otherwise go stale without a word.</summary>
    /// <exception cref="ConflictException">SQL has defined it.</exception>
    public async Task EnsureIsNotFromSqlAsync(string stream, CancellationToken ct)
    {
        if (await FindOwnerAsync(stream, ct) is var (name, part))
            throw new ConflictException($"The stream '{stream}' belongs to the {part.Noun()} '{name}'. Replace or drop that with SQL.");
    }

    // The view or sink that has defined a stream; null for the stream of a spec.
    private async Task<(string Name, StreamPart Part)?> FindOwnerAsync(string stream, CancellationToken ct)
    {
        if (StreamName.Fault(stream) is not null || await definitions.FindAsync(stream, ct) is not var (stored, _)) return null;
        if (DefinedBy.Of(stored.Spec)?.Name is not { } name || StreamingViews.StreamOf(name) != stream) return null;
        return (await store.FindAsync(name, ct))?.Stream is { } part ? (name, part) : null;
    }

    // Each after the views whose changelogs it reads.
    private static List<string> InputsFirst(IEnumerable<string> names, Dictionary<string, ViewDefinition> all)
    {
        var (ordered, seen) = (new List<string>(), new HashSet<string>());
        foreach (var name in names) Visit(name);
        return ordered;

        void Visit(string name)
        {
            Nesting.EnsureStack();
            if (!seen.Add(name)) return;
            foreach (var input in all.GetValueOrDefault(name)?.Stream!.ViewInputs ?? []) Visit(input.View);
            ordered.Add(name);
        }
    }

    private static string Lookup(string table) => $"The join with the table '{table}' is a lookup: an event meets the rows that it has "
        + "then. To have all rows follow its changes, join a source with a primary key.";

    private static bool IsSame(JsonElement? stored, JsonObject spec) =>
        stored is { } json && JsonElement.DeepEquals(json, JsonSerializer.SerializeToElement(spec));

    private static void EnsureNamesNoStep(IEnumerable<string> names, Dictionary<string, ViewDefinition> all)
    {
        foreach (var name in names)
        {
            if (all.GetValueOrDefault(name)?.Stream!.StepOf is { } owner)
                throw new SpecException("", $"'{name}' is a step of '{owner}', and changes only with it. Create a view of your own.");
        }
    }

    private static void EnsureFollowsView(ViewDefinition sink, ViewDefinition? replaced, Dictionary<string, ViewDefinition> all)
    {
        var view = sink.Tables.Values.Single();
        if (all.GetValueOrDefault(view)?.Stream!.Kind != StreamPartKind.View)
        {
            throw new SpecException("", $"'{view}' is not a materialized view over a source. For a source's events, write "
                + "CREATE SINK … WITH (…) AS SELECT …; to export a table, use COPY or a job.");
        }

        if (replaced?.Tables.Values.Single() is { } other && other != view)
            throw new SpecException("", $"The sink has the rows of '{other}'. Drop it first.");
    }

    // Whether the sink of a view joins the view's stream, or gets one of its own.
    private async Task<StreamPartKind> KindOfSinkAsync(
        ViewDefinition sink, ViewDefinition? replaced, Dictionary<string, ViewDefinition> all, Report report, CancellationToken ct)
    {
        EnsureFollowsView(sink, replaced, all);
        if (replaced?.Stream!.Kind == StreamPartKind.QuerySink) return StreamPartKind.QuerySink;
        var view = sink.Tables.Values.Single();
        if (!await views.WouldMissDeletesAsync(sink.Stream!, view, all, ct)) return StreamPartKind.ViewSink;
        var reason = $"The sink needs a stream of its own, to delete the rows that a correction removes from '{view}'.";
        if (replaced is not null) throw new SpecException("", $"{reason} Drop it first.");
        report.Notices.Add($"{reason} It gets all rows of the view.");
        return StreamPartKind.QuerySink;
    }

    private async Task<PlannedStreams> PlanAsync(string name, ViewDefinition definition, CancellationToken ct)
    {
        var all = await store.ListAsync(ct);
        var replaced = all.GetValueOrDefault(name);
        EnsureNamesNoStep(definition.Tables.Values.Append(name), all);
        var part = PartOptions.Normalize(definition.Stream!) with { CreatedAt = replaced?.Stream!.CreatedAt ?? time.GetUtcNow() };
        var report = new Report([], []);
        if (part.Kind == StreamPartKind.ViewSink) part = part with { Kind = await KindOfSinkAsync(definition, replaced, all, report, ct) };
        part = part with { InlinesViews = part.Kind is not (StreamPartKind.Source or StreamPartKind.ViewSink) };
        if (part.Kind == StreamPartKind.Source)
        {
            part = await sources.PlanAsync(part, replaced?.Stream, report.Notices, ct);
            report.Show($"The specs of the streams over '{name}' get these fields:", part.ReadOptions());
        }

        all[name] = definition with { Stream = part };
        List<NamedStreamPart> earlier = [];
        if (part.HasOwnStream())
        {
            var cut = await steps.PlanAsync(name, all, replaced?.Stream, ct);
            (earlier, definition) = (cut[..^1], cut[^1].Definition);
            await TryOutStepsAsync(earlier, all, report, ct);
            all[name] = StepPlanner.AsRun(definition);
            part = definition.Stream! with { ViewInputs = await views.PlanAsync(name, all, report.Notices, ct) };
            all[name] = StepPlanner.AsRun(definition with { Stream = part });
            if (replaced is not null) await views.EnsureReadersGetDeletesAsync(name, all, ct);
        }

        var (lowering, widened) = (new SpecLowering(all), new Dictionary<string, IReadOnlyList<ColumnSchema>>());
        if (part.Kind == StreamPartKind.PlainView) part = part with { Columns = await sources.DescribeAsync(lowering.Lower(name), ct) };
        foreach (var owner in lowering.OwnersOfStreams(name))
        {
            var isOwn = owner == name || part.Kind == StreamPartKind.ViewSink;
            try
            {
                var columns = await TryOutAsync(owner, name, all, report, ct);
                if (owner == name) ViewColumns.EnsureKept(replaced?.Stream, columns);
                else if (ViewColumns.AreWidened(owner, columns, all)) widened[owner] = columns;
                if (isOwn) part = part with { Columns = columns };
            }
            catch (SpecException e) when (!isOwn)
            {
                throw PartOptions.InStatement(e, $"'{owner}' reads this {part.Noun()}. ");
            }
        }

        if (part.Kind == StreamPartKind.View)
        {
            var folders = replaced is null ? await lookups.FingerprintFoldersAsync(name, all, ct) : replaced.Stream!.LookupFolders;
            part = part with { LookupFolders = folders };
        }

        report.Notices.AddRange(widened.SelectMany(view => view.Value.Except(all[view.Key].Stream!.Columns),
            (view, column) => $"Column '{column.Name}' of '{view.Key}' becomes {column.Type}."));
        var planned = new NamedStreamPart(name, definition with { Stream = part })
        {
            Steps = earlier.Count > 0 ? earlier : null,
            Widened = widened.Count > 0 ? widened : null,
        };
        return new PlannedStreams(planned, report.Notes, report.Notices);
    }

    private async Task TryOutStepsAsync(
        List<NamedStreamPart> planned, Dictionary<string, ViewDefinition> all, Report report, CancellationToken ct)
    {
        foreach (var (name, step) in planned)
        {
            var stored = all.GetValueOrDefault(name)?.Stream;
            all[name] = step;
            ViewColumns.EnsureKept(stored, await TryOutAsync(name, name, all, report, ct));
            if (stored is null)
                report.Notices.Add($"A subquery runs as the live view '{name}', which has its own grants, and is dropped with this one.");
        }
    }

    // Returns the columns of the stream's result.
    private async Task<List<ColumnSchema>> TryOutAsync(
        string owner, string name, Dictionary<string, ViewDefinition> all, Report report, CancellationToken ct)
    {
        var changed = all[name].Stream!;
        var stream = StreamingViews.StreamOf(owner);
        var stored = await FindSpecAsync(owner, ct);
        if (stored is { } other && DefinedBy.Of(other)?.Name != owner)
            throw new SpecException("", $"A spec has defined a stream '{stream}'. Choose another name, or delete that stream first.");
        var known = stored is { } running ? DefinedBy.Of(running)!.Sources : [];
        if (await new InliningCheck(streams).FindObstacleAsync(owner, all, known, ct) is { } reason) throw new SpecException("", reason);
        var spec = await new SpecLowering(all).LowerAsync(owner, stored, isDefined: owner == name, ct);
        // Beside a changing view, all rows are stored, and follow the changes of a table too.
        if (owner == name && changed.ViewInputs?.Any(input => !input.IsAppendOnly) != true)
            report.Notices.AddRange(spec["tables"]?.AsObject().Select(table => Lookup((string)table.Value!)).Distinct() ?? []);
        var (view, isNew) = await streams.PutAsync(stream, JsonSerializer.SerializeToUtf8Bytes(spec), isTrial: true, ct);
        report.Show($"Stream {stream}: {view.Change}", spec);
        report.Notes.AddRange(view.Plan!);
        if (changed.Kind != StreamPartKind.Source) report.Notices.AddRange(view.Warnings ?? []);
        if (!isNew && !IsSame(stored, spec))
        {
            if (changed.Kind != StreamPartKind.ViewSink) report.Notices.Add($"Stream {stream} is updated. {view.Change}");
            var replacesRows = changed.Kind != StreamPartKind.ViewSink && all[owner].Stream!.ViewInputs is not null;
            if (!replacesRows && !await streams.EmitsTotalsAsync(stream, ct))
            {
                report.Notices.Add($"This applies to the rows that '{owner}' emits from now on. "
                    + $"For earlier ones, run 'pipeline stream rewind {stream} --to earliest'.");
            }
        }

        return [.. view.Columns!.Select(column => new ColumnSchema(column.Name, column.Type))];
    }

    private async Task ApplyAsync(string owner, IReadOnlyList<NamedStreamPart> without, bool isDefined, CancellationToken ct)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var all = await store.ListAsync(ct);
            foreach (var dropped in without) all.Remove(dropped.Name);
            if (!all.ContainsKey(owner)) return;
            var stored = await FindSpecAsync(owner, ct);
            var spec = await new SpecLowering(all).LowerAsync(owner, stored, isDefined, ct);
            if (IsSame(stored, spec)) return;
            try
            {
                await streams.PutAsync(StreamingViews.StreamOf(owner), JsonSerializer.SerializeToUtf8Bytes(spec), isTrial: false, ct);
                runtime.Scheduler.AdoptSoon();
            }
            catch (ConflictException)
            {
                // Another statement has applied a spec meanwhile.
            }
        }

        throw new StorageException($"Other statements keep changing the stream of '{owner}'. Try again.") { IsTransient = true };
    }

    private async Task<JsonElement?> FindSpecAsync(string owner, CancellationToken ct) =>
        (await definitions.FindAsync(StreamingViews.StreamOf(owner), ct))?.Definition.Spec;

    private sealed record Report(List<string> Notes, List<string> Notices)
    {
        public void Show(string heading, JsonObject spec) => Notes.AddRange([heading, .. spec.ToJsonString(s_readable).Split('\n')]);
    }
}
