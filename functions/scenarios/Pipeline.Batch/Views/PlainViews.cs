using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Defines plain views, and puts their definitions into the queries that read them.</summary>
internal static class PlainViews
{
    /// <summary>The query without views, with only the tables that it then reads; and the views that it had.</summary>
    /// <exception cref="SqlException">It is not valid.</exception>
    /// <exception cref="StorageException">The spec lacks a dataset that a view reads.</exception>
    public static async Task<(LoweredQuery Query, IReadOnlyList<OpenTable> Views)> InlineAsync(LoweredQuery query, CancellationToken ct)
    {
        if (!query.Tables.Any(table => table.View is not null)) return (query, []);
        var (sql, names) = await ViewInliner.InlineAsync(
            query.Spec.Query, name => Find(name)?.View, name => Find(name)?.HiddenFrom is not null,
            isDefinition: query.Spec.Statement is CatalogStatement { IsDefinition: true }, ct);
        // Policies judge a job by the tables in its spec.
        if (names.Any(name => ViewDefinition.IsSourceName(name) && Find(name) is null))
            throw new StorageException("A view of the query has been replaced since the job was submitted. Submit it again.");
        var used = query.Tables.Where(table => names.Contains(table.Schema.Name)).ToLookup(table => table.View is not null);
        if (used[true].FirstOrDefault(table => table.View!.Stream is not null) is { } streamed)
            throw StreamLowering.HasNoRows(streamed.Dataset.Name, streamed.View!.Stream!);
        var inlined = sql == query.Spec.Query ? query : query with { Spec = query.Spec with { Query = sql }, Explain = e => e.Reason };
        return (inlined with { Tables = [.. used[false]] }, [.. used[true]]);

        OpenTable? Find(string name) => query.Tables.FirstOrDefault(table => SqlNames.Same(table.Schema.Name, name));
    }

    /// <summary>The definition of a view, whose query has been bound.</summary>
    /// <exception cref="StorageException">It would read itself.</exception>
    public static async Task<ViewDefinition> DefineAsync(BatchSpec spec, string query, DatasetCatalog datasets, CancellationToken ct)
    {
        // Printing drops the comments that locate errors.
        var sql = await QueryPlanner.FillAsync(query, spec.Parameters, isGenerated: true, ct);
        var tables = (await QueryPlanner.TablesAsync(sql, [], ct)).ToDictionary(name => name, spec.DatasetOf);
        await EnsureNoCycleAsync(spec.Output!.Dataset, tables.Values, datasets, [], ct);
        return new ViewDefinition(sql, tables) { Creator = await AccessContext.FindUserAsync(ct) };
    }

    /// <summary>Checks that a view of either kind is not among its own sources.</summary>
    /// <exception cref="StorageException">It is.</exception>
    public static async Task EnsureNoCycleAsync(
        string view, IEnumerable<string> sources, DatasetCatalog datasets, HashSet<string> seen, CancellationToken ct)
    {
        Nesting.EnsureStack();
        foreach (var source in sources.Where(source => !ConnectedName.Is(source) && seen.Add(source)))
        {
            if (source == view) throw new StorageException($"The view '{view}' cannot read itself, directly or through other views.");
            var theirs = await datasets.Relations.FindAsync(source, ct) switch
            {
                RefreshedView refreshed => refreshed.State.Sources.Select(own => own.Dataset),
                StoredDefinition plain => plain.View.Tables.Values,
                StreamingView live => live.View.Tables.Values,
                _ => [],
            };
            await EnsureNoCycleAsync(view, theirs, datasets, seen, ct);
        }
    }
}
