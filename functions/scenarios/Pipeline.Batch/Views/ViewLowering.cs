using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Lowers CREATE and REFRESH MATERIALIZED VIEW: checks the statement against the view, and finds its definition.</summary>
internal sealed class ViewLowering(DatasetCatalog datasets, RefreshPlanner refreshes)
{
    /// <exception cref="StorageException">The statement does not fit the dataset of that name.</exception>
    /// <exception cref="SqlException">The query is wrong; the message has its position.</exception>
    public async Task<LoweredQuery> LowerAsync(LoweredQuery job, ViewStatement statement, CancellationToken ct)
    {
        var name = job.Spec.Output!.Dataset;
        var relation = await datasets.Relations.FindAsync(name, ct);
        var view = relation.Table;
        var stored = (relation as RefreshedView)?.State;
        if (stored is null && (view is not null || await datasets.ExistsAsync(name, ct)))
            throw new StorageException($"Dataset '{name}' is a table, not a materialized view. Choose another name, or delete it first.");
        if (stored is null) await ViewFiles.EnsureIsNoViewAsync(datasets.Relations, name, ct);
        if (stored is not null && statement.Action == ViewAction.Create)
        {
            throw new StorageException($"The materialized view '{name}' already exists. "
                + "Write REFRESH, CREATE OR REFRESH or CREATE OR REPLACE MATERIALIZED VIEW.")
            {
                Code = ErrorCodes.DuplicateTable,
            };
        }

        var query = statement.Query is null ? Stored(job, view, stored) : job with
        {
            Spec = job.Spec with { Query = $"{statement.Query}" },
            Explain = e => QueryLowering.Explain(e, job.Spec.Query, $"{statement.Query}"),
        };
        try
        {
            query = await WithoutParametersAsync(query, statement, job.Spec.Query, ct);
            (query, var refresh) = stored is not null && statement.Action == ViewAction.CreateIfNotExists
                ? (query.WithoutWork(), new PlannedRefresh(PlannedRefresh.None, "the view already exists"))
                : await RefreshAsync(query, statement, view, stored, ct);
            refresh = refresh with { HiddenFromOwner = await FindHiddenFromOwnerAsync(view, job.Tables, ct) };
            var notices = ViewChecks.Removals(name, stored, refresh.State);
            return query with { Statement = new PlannedStatement(statement.Operation) { Refresh = refresh, Notices = notices } };
        }
        catch (SqlException e)
        {
            throw new SqlException(e.Kind, query.Explain(e), inner: e);
        }
    }

    private async Task<Dictionary<string, string>> FindHiddenFromOwnerAsync(
        DeltaSnapshot? view, IReadOnlyList<OpenTable> open, CancellationToken ct)
    {
        var named = OutputSources.NamedViews(open).ToList();
        if (view is null || named.Count == 0
            || await datasets.Access.OwnerOfAsync(DataUse.Dataset(view.Dataset), TableRules.CreatorOf(view), ct) is not { } owner)
            return [];
        using var asOwner = AccessContext.Enter(_ => Task.FromResult<Identity?>(new Identity(owner)));
        var all = open.Select(table => table.Dataset.Name).Distinct().ToList();
        var hidden = all.Except(await datasets.Access.FilterAsync(all, DataUse.Dataset, ct)).ToDictionary(name => name, _ => owner);
        return named.Exists(hidden.ContainsKey) ? [] : hidden;
    }

    private static LoweredQuery Stored(LoweredQuery job, DeltaSnapshot? view, ViewState? stored)
    {
        var name = job.Spec.Output!.Dataset;
        if (stored is null)
            throw new StorageException($"There is no materialized view '{name}'. Create it with CREATE MATERIALIZED VIEW … AS SELECT ….");
        // Policies judge a job by the tables in its spec.
        var listed = job.Tables.Select(table => (table.Schema.Name.ToUpperInvariant(), job.Spec.DatasetOf(table.Schema.Name))).ToHashSet();
        foreach (var (table, dataset) in stored.Inputs())
        {
            if (ViewDefinition.IsSourceName(table) || listed.Contains((table.ToUpperInvariant(), dataset))) continue;
            throw new StorageException($"The view '{name}' reads dataset '{dataset}' as '{table}'. "
                + "Add that to 'tables', or leave 'tables' out.");
        }

        return job with
        {
            Spec = job.Spec with
            {
                Query = stored.Query,
                Output = job.Spec.Output with { PartitionBy = view!.Metadata.PartitionColumns },
                Checks = ViewChecks.OfRefresh(name, stored, job.Spec.Checks),
            },
            Explain = e => $"The query of view '{name}' no longer fits its sources: {e.Reason}",
        };
    }

    // The view keeps its query, so the values of parameters become a part of it.
    private static async Task<LoweredQuery> WithoutParametersAsync(
        LoweredQuery query, ViewStatement statement, string text, CancellationToken ct)
    {
        var spec = query.Spec;
        if (spec.Parameters.Count > 0)
        {
            var sql = await QueryPlanner.FillAsync(spec.Query, spec.Parameters, ct);
            return query with { Spec = spec with { Query = sql, Parameters = [] }, Explain = e => e.Reason };
        }

        return statement.Query is not { } written ? query : query with
        {
            Spec = spec with { Query = written.Text },
            Explain = e => new SqlException(e.Kind, e.Reason, e.Position is { } at ? written.LocateIn(text, at) : null).Message,
        };
    }

    private async Task<(LoweredQuery, PlannedRefresh)> RefreshAsync(
        LoweredQuery query, ViewStatement statement, DeltaSnapshot? view, ViewState? stored, CancellationToken ct)
    {
        var (spec, output) = (query.Spec, query.Spec.Output!);
        (query, var views) = await PlainViews.InlineAsync(query, ct);
        await IdentityLowering.InlineAsync(query, views, datasets.Access, ct); // Rejects a query that depends on its user.
        var names = statement.Query is null && views.Count == 0 ? [.. stored!.Sources.Select(source => source.Table)]
            : await QueryPlanner.TablesAsync(query.Spec.Query, [], ct);
        // A table behind a connection may have changed between the opening of two of its names.
        var tables = query.Tables.Where(table => names.Contains(table.Schema.Name, StringComparer.OrdinalIgnoreCase))
            .Select(table => new OpenTable(datasets, Latest(table), table.Schema.Name)).ToList();
        List<ViewSource> sources =
            [.. tables.Concat(views).Select(table => SourceChanges.Record(table, spec.DatasetOf(table.Schema.Name)))];
        await PlainViews.EnsureNoCycleAsync(output.Dataset, sources.Select(source => source.Dataset), datasets, [], ct);

        var checks = statement.Query is null ? ViewChecks.OfRefresh(output.Dataset, stored!, own: null) : spec.Checks;
        var state = ViewChecks.AddTo(new ViewState(spec.Query, sources, false), checks);
        return await refreshes.PlanAsync(query with { Tables = tables }, state, view, await WhyFullAsync(), ct);

        async Task<string?> WhyFullAsync()
        {
            if (stored is null) return "the view is new";
            if (statement.Action == ViewAction.Replace) return "the view is replaced";
            if (statement.Action == ViewAction.RefreshFull) return "FULL was requested";
            if (stored.Query != spec.Query || !Mapping(stored.Sources).SetEquals(Mapping(sources))
                || !view!.Metadata.PartitionColumns.SequenceEqual(output.PartitionBy, StringComparer.OrdinalIgnoreCase))
                return "its definition has changed";
            if (!ViewChecks.AreSame(stored, state)) return "its checks have changed";
            if (sources.Skip(tables.Count).Except(stored.Sources).FirstOrDefault() is { } replaced)
                return $"the view '{replaced.Dataset}' has changed";
            var hasPseudonyms = (await datasets.Relations.FindPseudonymsAsync(output.Dataset, ct)).Columns.Count > 0;
            return hasPseudonyms ? "the view has pseudonymised columns of its own" : null;
        }

        DatasetSnapshot Latest(OpenTable table) => query.Tables.Last(other => other.Dataset.Name == table.Dataset.Name).Dataset;

        static HashSet<(string, string)> Mapping(IEnumerable<ViewSource> all) => [.. all.Select(source => (source.Table, source.Dataset))];
    }
}
