using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Describes the schemas, tables and views that queries can name.</summary>
internal sealed class CatalogReader(DatasetCatalog datasets, DirectQueries queries, JobService jobs)
{
    public static readonly string Table = RelationKind.Table.Noun();
    public static readonly string View = RelationKind.View.Noun();

    private const int ParallelReads = 8;

    // A view of information_schema is described without its rows, which describe that view.
    private static readonly AsyncLocal<bool> s_isDescribing = new();

    public LoadHistory Loads => new(datasets.ForStatement());

    /// <summary>The reader of a transaction, which sees its staged tables.</summary>
    public CatalogReader In(OpenTransaction? transaction) => new(datasets.In(transaction), queries, jobs);

    public async Task<List<CatalogSchema>> SchemasAsync(CancellationToken ct)
    {
        var all = new List<CatalogSchema>();
        foreach (var one in await datasets.Schemas.ListAsync(ct))
            all.Add(new CatalogSchema(one.Name, one.Comment, await datasets.Access.OwnerOfAsync(DataUse.Schema(one.Name), one.Owner, ct)));
        var granted = await datasets.Access.FilterAsync(all, schema => DataUse.Schema(schema.Name), ct);
        if (granted.Count == all.Count) return all;

        // A closed schema is listed for the sake of the tables in it that the user may read.
        var needed = (await datasets.Summaries.ListAsync(ct)).Where(one => one.IsRelation).Select(one => SchemaNames.PrefixOf(one.Name))
            .Append(SchemaNames.Public).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. all.Where(schema => granted.Contains(schema) || needed.Contains(schema.Name))
            .Select(schema => granted.Contains(schema) ? schema : schema with { Comment = null })];
    }

    /// <summary>All tables and views, with the temporary ones of a session.</summary>
    public Task<IReadOnlyList<CatalogTable>> ListAsync(SqlSession session, CancellationToken ct) => ListAsync(session, only: null, ct);

    /// <summary>The same, or only the one of a name.</summary>
    public async Task<IReadOnlyList<CatalogTable>> ListAsync(SqlSession session, string? only, CancellationToken ct)
    {
        if (s_isDescribing.Value) return [];
        var catalog = datasets.ForStatement();
        var reader = new CatalogReader(catalog, queries, jobs);
        return only is not null ? await reader.ReadAsync(session, only, ct)
            : await catalog.Relations.ReportAsync(() => reader.ReadAsync(session, null, ct), ct);
    }

    private async Task<IReadOnlyList<CatalogTable>> ReadAsync(SqlSession session, string? only, CancellationToken ct)
    {
        var stored = only is null ? await datasets.Summaries.ListAsync(ct) : await datasets.Summaries.FindAsync(only, ct);
        var temporary = session.TemporarySchema is { } own ? await datasets.Relations.ListAsync($"{own}.", ct) : [];
        var tables = stored.Where(one => one.IsRelation)
            .Select(one => In(one.Schema, new CatalogTable(one.Name, one.IsDefinition ? View : Table, [], one.Dataset?.Bytes ?? 0)))
            .Concat(temporary.Select(one => In(SchemaNames.Temporary, new(one.Name, one.Table is null ? View : Table, [], 0))))
            .Where(table => only is null || table.Name == only).OrderBy(table => table.Name, StringComparer.Ordinal).ToArray();
        var described = new CatalogTable?[tables.Length];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForAsync(0, tables.Length, options, async (i, token) => described[i] = await DescribeAsync(tables[i], token));
        return [.. described.OfType<CatalogTable>()];

        static CatalogTable In(string? schema, CatalogTable table) =>
            schema is null ? table : table with { Schema = schema, Table = SchemaNames.WithoutPrefix(table.Name) };
    }

    /// <summary>The columns of a table or a view, whose name may be in any case; null if there is none.</summary>
    /// <exception cref="SpecException">A view no longer fits its sources.</exception>
    /// <exception cref="StorageException">A table cannot be read.</exception>
    public async Task<IReadOnlyList<ColumnSchema>?> ColumnsAsync(string dataset, CancellationToken ct)
    {
        if (InformationSchema.Has(dataset)) return await DescribeViewAsync(dataset, ct);
        if ((ConnectedName.Is(dataset) ? dataset : await datasets.Names.ResolveAsync(dataset, ct)) is not { } stored) return null;
        await datasets.Access.EnsureAsync(DataUse.Dataset(stored), Privilege.Select, ct);
        try
        {
            var table = await datasets.FindAsync(new DatasetVersion(stored), ct);
            var declared = table.Columns.Where(column => column.PostgresType is not null).DistinctBy(column => column.Name);
            return With(table.Table(stored).Columns, declared.ToDictionary(column => column.Name, column => column.PostgresType!));
        }
        catch (DatasetNotFoundException e)
        {
            if (e.View?.Stream is { } part) return part.Columns;
            return e.View is null ? null : With(await DescribeViewAsync(stored, ct), e.View.PostgresTypes);
        }
    }

    /// <summary>The columns of the primary key of a table, whose name may be in any case; none if it has none.</summary>
    public async Task<IReadOnlyList<string>> PrimaryKeyAsync(string dataset, CancellationToken ct)
    {
        if (ConnectedName.Is(dataset) || await datasets.Names.ResolveAsync(dataset, ct) is not { } stored) return [];
        var table = (await datasets.Relations.FindOrUnreadableAsync(stored, ct)).Table;
        return TableConstraints.Of(table).Keys.FirstOrDefault(key => key.IsPrimary)?.Columns ?? [];
    }

    /// <summary>The plain view that has a name, in any case; null if there is none.</summary>
    public async Task<ViewDefinition?> FindViewAsync(string dataset, CancellationToken ct) =>
        (await FindInAnyCaseAsync(dataset, ct) as StoredDefinition)?.View;

    /// <summary>The source, sink or view over a source that has a name, in any case; null if there is none.</summary>
    public async Task<ViewDefinition?> FindPartAsync(string dataset, CancellationToken ct) =>
        await FindInAnyCaseAsync(dataset, ct) is (StreamingView or StoredDefinition) and { View.Stream: not null } part
            ? part.View : null;

    private async Task<IReadOnlyList<ColumnSchema>> DescribeViewAsync(string name, CancellationToken ct)
    {
        Nesting.EnsureStack();
        s_isDescribing.Value = true;
        var json = await QuerySpec.MakeAsync($"FROM {SqlText.Name(name)}", "query", [], datasetOf: null, ct);
        var (spec, _) = await jobs.ExpandAsync(jobs.Read(json, datasets.ForStatement()), ct, isStep: true);
        if (await datasets.Access.AdmitAsync(jobs.KindOf(spec).Use(spec, "query"), ct) is { } denial)
            throw new DataPolicyException(DataAccess.Rule, denial);
        return [.. (await queries.DescribeAsync(spec, ct)).Select(column => new ColumnSchema(column.Name, column.Type))];
    }

    // Null for a sink, which no query can name.
    private async Task<CatalogTable?> DescribeAsync(CatalogTable table, CancellationToken ct)
    {
        try
        {
            var relation = await datasets.Relations.FindAsync(table.Name, ct);
            if (relation is StoredDefinition { View: var view })
            {
                table = table with { Query = view.Query, Comment = view.Comment, Owner = await OwnerAsync(view.Creator?.Name) };
                if (view.Stream is { Kind: StreamPartKind.Source } source)
                    return With(table with { Query = StreamDefinitionWriter.Write(view) }, TableDefinition.Of(view, source.Columns));
                if (view.Stream is { Kind: StreamPartKind.PlainView } plain)
                    return With(table with { Inputs = view.Tables }, TableDefinition.Of(view, plain.Columns));
                if (view.Stream is not null) return null;
                table = table with { Inputs = view.Tables };
                return With(table, TableDefinition.Of(view, await DescribeViewAsync(table.Name, ct)));
            }

            if (relation.Table is not { HasSchema: true } log)
                return With(table, TableDefinition.Of((await datasets.FindAsync(table.Name, ct)).Table(table.Name).Columns));
            table = With(table, TableDefinition.Of(log)) with { Owner = await OwnerAsync(TableRules.CreatorOf(log)) };
            var results = CheckResult.Of(log.Metadata)
                .Select(one => new CatalogCheckResult(one.Check, $"{one.Action}".ToLowerInvariant(), one.Violations)).ToList();
            table = table with { Kind = relation.Kind!.Value.Noun(), CheckResults = results.Count > 0 ? results : null };
            if (relation is StreamingView { View: var streamed })
                return table with { Query = streamed.Query, Inputs = streamed.Tables, IsStreaming = true };
            if (relation is not RefreshedView { State: var state }) return table;
            var inputs = state.Inputs().Where(input => !ViewDefinition.IsSourceName(input.Key)).ToDictionary();
            return table with { Query = state.Query, Inputs = inputs, RefreshChecks = state.Checks };
        }
        catch (Exception e) when (e is SpecException or SqlException or StorageException { IsUnavailable: false })
        {
            // One table must not hide the others.
            return table with { Fault = e.Message };
        }

        Task<string?> OwnerAsync(string? creator) => datasets.Access.OwnerOfAsync(DataUse.Dataset(table.Name), creator, ct);
    }

    private static IReadOnlyList<ColumnSchema> With(IReadOnlyList<ColumnSchema> columns, IReadOnlyDictionary<string, string>? types) =>
        types is not { Count: > 0 } ? columns
            : [.. columns.Select(own => own with { PostgresType = PostgresType.Parse(types.GetValueOrDefault(own.Name), own.Type) })];

    private static CatalogTable With(CatalogTable table, TableDefinition definition) => table with
    {
        Columns = [.. definition.Columns.Select(column => new ResultColumn(column.Name, column.Type))],
        Comment = definition.Comment,
        Details = [.. definition.Columns.Where(column => column is not { IsNotNull: false, Default: null, Comment: null })
            .Select(column => new CatalogColumn(column.Name, column.IsNotNull, column.Default, column.Comment))],
        Keys = [.. definition.Constraints.Keys.Select(key => new CatalogKey(key.Name, key.Columns, key.IsPrimary))],
        Checks = [.. definition.Constraints.Checks.Select(check => new CatalogCheck(check.Name, check.Condition, check.Columns))],
    };

    private async Task<Relation?> FindInAnyCaseAsync(string dataset, CancellationToken ct) =>
        !ConnectedName.Is(dataset) && await datasets.Names.ResolveAsync(dataset, ct) is { } stored
            ? await datasets.Relations.FindOrUnreadableAsync(stored, ct) : null;
}
