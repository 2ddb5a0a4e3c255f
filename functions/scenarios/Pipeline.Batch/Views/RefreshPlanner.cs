using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Chooses how much of a materialized view to compute, and gives the query for that.</summary>
/// <param name="datasets">The datasets.</param>
/// <param name="queries">Binds queries.</param>
/// <param name="resolve">Resolves the PIVOTs and table variants of a query.</param>
internal sealed class RefreshPlanner(DatasetCatalog datasets, QueryPlanner queries, Func<LoweredQuery, Task<LoweredQuery>> resolve)
{
    // A partial refresh rewrites whole files, so a view with a row for each row of its source is written in about so many.
    private const int FilesPerView = 32;

    /// <summary>Plans a refresh.</summary>
    /// <param name="query">The view's query over its sources, with the view as its output.</param>
    /// <param name="state">What is recorded. Its sources begin with the query's tables.</param>
    /// <param name="view">The view; null if it is new.</param>
    /// <param name="fullBecause">Why all of it must be computed; null if that depends on the changes.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<(LoweredQuery Query, PlannedRefresh Refresh)> PlanAsync(
        LoweredQuery query, ViewState state, DeltaSnapshot? view, string? fullBecause, CancellationToken ct)
    {
        var (stored, changes) = (ViewState.Of(view), new Dictionary<string, SourceChanges>());
        fullBecause ??= await FindChangesAsync(query.Tables, state.Sources, view!, stored!, changes, ct);
        if (fullBecause is null && changes.Count == 0 && !stored!.IsVolatile)
            return (query.WithoutWork(), new PlannedRefresh(PlannedRefresh.None, "no source has changed") { Version = view!.Version });

        var resolved = await resolve(query);
        var analysis = await queries.ForGenerated.AnalyzeAsync(resolved.Spec.Query, [.. resolved.Tables.Select(table => table.Schema)], ct);
        var hasVariants = resolved.Tables.Count > query.Tables.Count;
        if (query.Spec.Checks?.Quarantining().Count > 0) fullBecause ??= "a check sets rows aside";
        fullBecause ??= hasVariants ? "it uses AT or input_file_name()"
            : resolved.Spec.Query != query.Spec.Query ? "the columns of its PIVOT depend on all rows" : analysis.Obstacle;
        var refresh = new PlannedRefresh(
            PlannedRefresh.Full, fullBecause ?? "", state with { IsVolatile = analysis.IsVolatile || hasVariants })
        {
            Previous = stored?.Run,
            Version = view?.Version,
            ErasesHistory = await (stored?.Sources ?? []).ToAsyncEnumerable()
                .AnyAsync(async (source, token) => await SourceChanges.WasErasedAsync(datasets, source, token), ct),
        };
        resolved = InSeveralFiles(resolved with { Spec = resolved.Spec with { Query = analysis.Sql } }, analysis);
        return fullBecause is null ? await IncrementalAsync(resolved, refresh, analysis, changes, view!, ct) : (resolved, refresh);
    }

    // Returns why the changes are not known, or do not tell the view's rows; null if they do.
    private async Task<string?> FindChangesAsync(
        IReadOnlyList<OpenTable> tables, IReadOnlyList<ViewSource> sources, DeltaSnapshot view, ViewState stored,
        Dictionary<string, SourceChanges> changes, CancellationToken ct)
    {
        if ((await Conflicts.SinceAsync(datasets.Log, view, stored.Version, ct)).WithTableRead)
            return "the view itself has changed since its last refresh";
        foreach (var (table, now) in tables.Zip(sources))
        {
            try
            {
                var then = stored.Sources.First(source => source.Table == now.Table);
                if (await SourceChanges.FindAsync(datasets.Log, table, then, now, ct) is { } found) changes[now.Table] = found;
            }
            catch (UntrackedRowsException e)
            {
                return $"the changes of '{now.Dataset}' are not known, as {e.Message}";
            }
        }

        return null;
    }

    private async Task<(LoweredQuery, PlannedRefresh)> IncrementalAsync(
        LoweredQuery query, PlannedRefresh refresh, ViewAnalysis analysis, Dictionary<string, SourceChanges> changes, DeltaSnapshot view,
        CancellationToken ct)
    {
        var changed = changes.Keys.ToHashSet();
        var names = string.Join(" and ", changed.Select(name => $"'{name}'"));
        if (analysis.DrivingTables(changed) is { } driving && await AreAppendsAsync(query.Tables, changes, ct))
        {
            var tables = query.Tables.Select(table => !driving.Contains(table.Schema.Name) ? table
                : Open(changes.GetValueOrDefault(table.Schema.Name)?.Added ?? table.Dataset with { Files = [] }, table.Schema.Name));
            return (Adding(query.Spec.Query, tables),
                refresh with { Mode = PlannedRefresh.Append, Reason = $"rows were only added to {names}" });
        }

        var keys = analysis.RangeKeys(changed).ToList();
        var all = DatasetCatalog.SnapshotOf(view);
        if (await PartialRefresh.FindAsync(keys, query.Tables, changes, all, ct) is not { } partial)
        {
            return (query, refresh with
            {
                Reason = keys.Count == 0 ? $"a change of {names} may affect any row of the view"
                    : $"the changed files of {names} span too much of every key",
            });
        }

        var read = partial.Sources.Select(source => Open(source.Value, source.Key)).Append(Open(partial.Touched, PartialRefresh.ViewTable));
        return (Adding(partial.Select(query.Spec.Query), read), refresh with
        {
            Mode = PlannedRefresh.Partial,
            Reason = $"the changed files of {names} have only some values of '{partial.Key}'",
            Replaced = [.. partial.Touched.Files.Select(file => file.Entry!.Path)],
        });

        LoweredQuery Adding(string sql, IEnumerable<OpenTable> tables) => query with
        {
            Spec = query.Spec with { Query = sql, Output = query.Spec.Output! with { Mode = BatchOutputSpec.Append } },
            Tables = [.. tables],
            Explain = e => e.Reason,
        };
    }

    private async Task<bool> AreAppendsAsync(IEnumerable<OpenTable> tables, Dictionary<string, SourceChanges> changes, CancellationToken ct)
    {
        foreach (var table in tables)
        {
            if (changes.TryGetValue(table.Schema.Name, out var own) && !await own.IsAppendAsync(datasets.Store, table.Dataset, ct))
                return false;
        }

        return true;
    }

    private OpenTable Open(DatasetSnapshot dataset, string name) => new(datasets, dataset, name);

    private static LoweredQuery InSeveralFiles(LoweredQuery query, ViewAnalysis analysis)
    {
        var (name, bytes) = query.Tables.Select(table => (table.Schema.Name, Bytes: table.Dataset.Files.Sum(file => file.Object.Length)))
            .DefaultIfEmpty().MaxBy(table => table.Bytes);
        if (query.Spec.Options.TaskSize is not null || name is null || analysis.DrivingTables(new HashSet<string> { name }) is null)
            return query;
        var size = Math.Clamp(bytes / FilesPerView, TaskPacking.SmallestShare, TaskPacking.LargestShare);
        return query with { Spec = query.Spec with { Options = query.Spec.Options with { TaskSize = size } } };
    }
}
