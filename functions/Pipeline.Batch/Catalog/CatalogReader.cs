using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Describes the schemas, tables and views that queries can name.</summary>
internal sealed class CatalogReader(DatasetCatalog datasets, DirectQueries queries, JobService jobs)
{
    public const string Table = "table";
    public const string View = "view";
    public const string MaterializedView = "materialized view";

    private const string Sink = "sink";
    private const int ParallelReads = 8;

    // A view of information_schema is described without its rows, which describe that view.
    private static readonly AsyncLocal<bool> s_isDescribing = new();

    public async Task<List<CatalogSchema>> SchemasAsync(CancellationToken ct)
    {
        var all = new List<CatalogSchema>();
        foreach (var one in await datasets.Schemas.ListAsync(ct))
            all.Add(new CatalogSchema(one.Name, one.Comment, await datasets.Access.OwnerOfAsync(DataUse.Schema(one.Name), one.Owner, ct)));
        var granted = await datasets.Access.FilterAsync(all, schema => DataUse.Schema(schema.Name), ct);
        if (granted.Count == all.Count) return all;

        // A closed schema is listed for the sake of the tables in it that the user may read.
        var views = await ViewFiles.ListAsync(datasets.Store, ct).ToListAsync(ct);
        var needed = (await datasets.ListAsync(ct)).Select(table => table.Name).Concat(views).Select(SchemaNames.PrefixOf)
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
        var schemaOf = await datasets.Schemas.ReadMembershipAsync(ct);
        var views = await ViewFiles.ListAsync(datasets.Store, ct).ToListAsync(ct);
        var temporary = session.TemporarySchema is { } own ? await new Relations(datasets).ListAsync($"{own}.", ct) : [];
        var tables = (await datasets.ListAsync(ct)).Select(table => new CatalogTable(table.Name, Table, [], table.Bytes))
            .Concat(views.Select(name => new CatalogTable(name, View, [], 0))).Select(table => In(schemaOf(table.Name), table))
            .Concat(temporary.Select(one => In(SchemaNames.Temporary, new(one.Name, one.Table is null ? View : Table, [], 0))))
            .Where(table => only is null || table.Name == only).OrderBy(table => table.Name, StringComparer.Ordinal).ToArray();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForAsync(0, tables.Length, options, async (i, token) => tables[i] = await DescribeAsync(tables[i], token));
        return [.. tables.Where(table => table.Kind != Sink)];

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
            return (await datasets.FindAsync(new DatasetVersion(stored), ct)).Table(stored).Columns;
        }
        catch (DatasetNotFoundException e)
        {
            if (e.View?.Stream is { } part) return part.Columns;
            return e.View is null ? null : await DescribeViewAsync(stored, ct);
        }
    }

    /// <summary>Whether a name, in any case, is that of a source.</summary>
    public async Task<bool> IsSourceAsync(string dataset, CancellationToken ct) =>
        !ConnectedName.Is(dataset) && await datasets.Names.ResolveAsync(dataset, ct) is { } stored
        && (await new Relations(datasets).ReadAsync(stored, ct))?.View?.Stream?.Kind == StreamPartKind.Source;

    private async Task<IReadOnlyList<ColumnSchema>> DescribeViewAsync(string name, CancellationToken ct)
    {
        Nesting.EnsureStack();
        s_isDescribing.Value = true;
        var json = await QuerySpec.MakeAsync($"FROM {SqlText.Name(name)}", "query", [], datasetOf: null, ct);
        var (spec, _) = await jobs.ExpandAsync(jobs.Read(json), ct, isStep: true);
        if (await datasets.Access.AdmitAsync(jobs.KindOf(spec).Use(spec, "query"), ct) is { } denial)
            throw new DataPolicyException(DataAccess.Rule, denial);
        return [.. (await queries.DescribeAsync(spec, ct)).Select(column => new ColumnSchema(column.Name, column.Type))];
    }

    private async Task<CatalogTable> DescribeAsync(CatalogTable table, CancellationToken ct)
    {
        try
        {
            if (table.Kind == View && await ViewFiles.FindAsync(datasets.Store, table.Name, ct) is { } view)
            {
                table = table with { Query = view.Query, Comment = view.Comment, Owner = await OwnerAsync(view.Creator?.Name) };
                if (view.Stream is { Kind: StreamPartKind.Source } source)
                    return With(table with { Query = StreamDefinitionWriter.Write(view) }, TableDefinition.Of(view, source.Columns));
                if (view.Stream is not null) return table with { Kind = Sink };
                table = table with { Inputs = view.Tables };
                return With(table, TableDefinition.Of(view, await DescribeViewAsync(table.Name, ct)));
            }

            if (await datasets.Log.FindAsync(table.Name, ct) is not { HasSchema: true } log)
                return With(table, TableDefinition.Of((await datasets.FindAsync(table.Name, ct)).Table(table.Name).Columns));
            table = With(table, TableDefinition.Of(log)) with { Owner = await OwnerAsync(TableRules.CreatorOf(log)) };
            if (StreamingViews.Of(log) is { } streamed)
                return table with { Kind = MaterializedView, Query = streamed.Query, Inputs = streamed.Tables, IsStreaming = true };
            if (ViewState.Of(log) is not { } state) return table;
            var inputs = state.Inputs().Where(input => !ViewDefinition.IsSourceName(input.Key)).ToDictionary();
            return table with { Kind = MaterializedView, Query = state.Query, Inputs = inputs, RefreshChecks = state.Checks };
        }
        catch (Exception e) when (e is SpecException or SqlException or StorageException { IsUnavailable: false })
        {
            // One table must not hide the others.
            return table with { Fault = e.Message };
        }

        Task<string?> OwnerAsync(string? creator) => datasets.Access.OwnerOfAsync(DataUse.Dataset(table.Name), creator, ct);
    }

    private static CatalogTable With(CatalogTable table, TableDefinition definition) => table with
    {
        Columns = [.. definition.Columns.Select(column => new ResultColumn(column.Name, column.Type))],
        Comment = definition.Comment,
        Details = [.. definition.Columns.Where(column => column is not { IsNotNull: false, Default: null, Comment: null })
            .Select(column => new CatalogColumn(column.Name, column.IsNotNull, column.Default, column.Comment))],
        Keys = [.. definition.Constraints.Keys.Select(key => new CatalogKey(key.Name, key.Columns, key.IsPrimary))],
        Checks = [.. definition.Constraints.Checks.Select(check => new CatalogCheck(check.Name, check.Condition, check.Columns))],
    };
}
