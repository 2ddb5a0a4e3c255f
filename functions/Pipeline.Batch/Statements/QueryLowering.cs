using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Turns a job's SQL into the SELECT that is planned: lowers a statement, fills in parameters and the values of PIVOTs, and
/// resolves table variants.
/// </summary>
/// <param name="datasets">The datasets.</param>
/// <param name="tables">Commits to them.</param>
/// <param name="queries">Binds queries.</param>
/// <param name="pivots">Finds the values of a PIVOT that lists none; null leaves them open.</param>
/// <param name="forJob">Whether the job is about to run, and not only checked.</param>
internal sealed class QueryLowering(DatasetCatalog datasets, TableCommitter tables, QueryPlanner queries, PivotValues? pivots, bool forJob)
{
    /// <summary>Describes views.</summary>
    public Lazy<CatalogReader>? Catalog { get; init; }

    /// <summary>Plans streams; null in an app without them.</summary>
    public Lazy<IStreamStatements>? Streams { get; init; }

    /// <summary>Checks the schedules of tables; null where SQL is only bound.</summary>
    public Lazy<TableScheduleWriter>? Schedules { get; init; }

    /// <summary>Lowers the SQL of a spec whose tables are open.</summary>
    public async Task<LoweredQuery> LowerAsync(BatchSpec spec, IReadOnlyList<OpenTable> open, List<SpecFault> faults, CancellationToken ct)
    {
        var query = new LoweredQuery(spec, open, null, e => e.Message);
        try
        {
            return await CompleteAsync(spec, await ToSelectAsync(), ct);
        }
        catch (SqlException e)
        {
            faults.Add(SpecFault.From("/query", e, query.Explain(e)));
        }
        catch (StorageException e) when (forJob ? !e.MayHeal : !e.IsOutage && e is not DataPolicyException { Rule: DataAccess.Rule })
        {
            faults.Add(SpecFault.From("/query", e));
        }

        return query with { Spec = spec with { Query = "", Output = spec.Statement is null ? spec.Output : null } };

        async Task<LoweredQuery> ToSelectAsync()
        {
            if (await new StreamLowering(datasets, Streams).TryPlanAsync(query, ct) is { } ofStream)
                return query.WithoutWork() with { Statement = ofStream };
            if (spec.Statement is ViewStatement view)
            {
                var refreshes = new RefreshPlanner(datasets, queries, select => ResolveAsync(select, ct));
                return await new ViewLowering(datasets, tables.Pseudonyms, refreshes).LowerAsync(query, view, ct);
            }

            if (spec.Statement is CatalogStatement or UntargetedStatement)
                return query.WithoutWork() with { Statement = await Definitions(query, ct).PlanAsync(spec, ct) };
            if (ShowGrants.Parse(spec.Query) is { } grants)
                return With(query, await IdentityLowering.ShowAsync(grants, datasets.Access, ct)) with { Tables = [] };
            if (spec.Statement is null && ShowCreate.Parse(spec.Query) is { } show) return await ShowAsync(query, show, ct);
            if (spec.Statement is null && await DefinitionWriter.DescribeAsync(query, datasets, ct) is { } described)
                return With(query, described) with { Tables = [] };
            if (spec.Statement is CreateStatement create)
                query = await CreateAsync(query, create, ct);
            else if (spec.Statement is { } statement)
                query = await ChangeAsync(query, statement, ct);
            return await ResolveAsync(query, ct);
        }
    }

    /// <summary>Binds the SQL of a spec to tables that need not exist yet, and returns the columns of its query.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="open">Its tables.</param>
    /// <param name="target">The table whose rows a statement changes; null for other SQL.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SqlException">It does not fit them.</exception>
    public async Task<IReadOnlyList<ColumnSchema>> DescribeAsync(
        BatchSpec spec, IReadOnlyList<OpenTable> open, DatasetSnapshot? target, CancellationToken ct)
    {
        var query = new LoweredQuery(spec, open, null, e => e.Message);
        var sql = spec.Statement is null ? spec.Query : ChangeQuery.Outline(spec.Statement);
        if (target is null) return await DescribeAsync(query, sql, ct);
        var lowered = await ChangeAsync(query, spec.Statement!, target, ChangeSet.TargetOf(target, null, [], spec.Statement!), ct);
        return await DescribeAsync(lowered with { Spec = spec }, lowered.Spec.Query, ct);
    }

    /// <summary>The message for an error in SQL that was generated from a statement.</summary>
    public static string Explain(SqlException error, string statement, string generated) =>
        error.Reason.Contains($"\"{MetadataColumns.RowId}\" must appear in the GROUP BY", StringComparison.Ordinal)
        ? "A row's new value cannot be an aggregate. Put the aggregate into a subquery."
        : new SqlException(error.Kind, error.Reason, error.Position is { } at ? SqlFragment.Locate(statement, generated, at) : null)
            .Message;

    // Adds what statements of several kinds have.
    private async Task<LoweredQuery> CompleteAsync(BatchSpec spec, LoweredQuery query, CancellationToken ct)
    {
        if (query.Statement is not { } planned) return query;
        if (query.Tables.FirstOrDefault(table => table.Load is not null) is { Load: { } load } files)
            planned = planned with { LoadedFiles = files.Dataset.Files.Count, Notices = load.Notices };
        if (spec.Statement?.Timing is not null) planned = await new TimingPlanner(datasets, Schedules!).AddToAsync(planned, spec, ct);
        return query with { Statement = planned with { Title = SqlCommand.TitleOf(spec) } };
    }

    private async Task<LoweredQuery> CreateAsync(LoweredQuery query, CreateStatement create, CancellationToken ct)
    {
        await ViewFiles.EnsureIsNoViewAsync(datasets.Store, query.Spec.Output!.Dataset, ct);
        var planned = await Definitions(query, ct).CreateAsync(query.Spec.Output.Dataset, create, ct);
        query = With(query, create.Query) with { Statement = planned };
        if (create.OrReplace || !await datasets.ExistsAsync(query.Spec.Output!.Dataset, ct)) return query;
        return create.IfNotExists ? query.WithoutWork() with { Statement = planned with { Notices = null } }
            : throw new StorageException($"The dataset '{query.Spec.Output.Dataset}' already exists. "
                + "Write CREATE OR REPLACE TABLE, CREATE TABLE IF NOT EXISTS or INSERT INTO.")
            {
                Code = ErrorCodes.DuplicateTable,
            };
    }

    private DefinitionLowering Definitions(LoweredQuery query, CancellationToken ct) =>
        new(datasets, tables, Catalog, sql => DescribeAsync(query, sql, ct), forJob);

    private async Task<LoweredQuery> ShowAsync(LoweredQuery query, ShowCreate show, CancellationToken ct)
    {
        var table = query.Tables.FirstOrDefault(open => NameScope.Same(open.Schema.Name, show.Table))
            ?? throw new DatasetNotFoundException($"There is no dataset '{show.Table}'.");
        var sql = $"SELECT {SqlText.Literal(await DefinitionWriter.WriteAsync(table, datasets, ct))} AS {ShowCreate.Column}";
        return With(query, sql) with { Tables = [] };
    }

    private async Task<LoweredQuery> ChangeAsync(LoweredQuery query, WriteStatement statement, CancellationToken ct)
    {
        var output = query.Spec.Output!;
        // Rows are addressed by the files of a version, so a plain folder gets its log first.
        var table = forJob ? await tables.FindAsync(output.Dataset, ct) : await datasets.Log.FindAsync(output.Dataset, ct);
        var dataset = table?.HasSchema == true ? DatasetCatalog.SnapshotOf(table) : await datasets.FindAsync(output.Dataset, ct);
        var target = ChangeSet.TargetOf(dataset, table, (await tables.Pseudonyms.FindAsync(output.Dataset, ct)).Columns, statement);
        List<ColumnSchema> evolved = [];
        if (statement is MergeStatement { EvolvesSchema: true } merge)
        {
            var described = await DescribeAsync(query, $"{ChangeQuery.Ctes(merge)} FROM {ChangeQuery.Source}", ct);
            var source = ParquetCarrier.WithStoredNames(described);
            statement = merge = SchemaEvolution.WithoutStars(merge, source);
            evolved = SchemaEvolution.Changes(merge, source, target);
        }
        else if (statement is InsertStatement { Load.MergesSchema: true })
        {
            var source = query.Tables.Where(files => files.Load is not null).SelectMany(files => files.Schema.Columns);
            evolved = [.. source.Where(column => !dataset.Columns.Any(own => NameScope.Same(own.Name, column.Name)))];
        }

        if (evolved.Count == 0) return await ChangeAsync(query, statement, dataset, target, ct);
        evolved = evolved.ConvertAll(column => column with { Type = DeltaColumn.Of("", column.Type).SqlType });
        dataset = dataset.With(evolved);
        query = await ChangeAsync(query, statement, dataset, target with { Schema = dataset.Table(target.Schema.Name) }, ct);
        return query with { Statement = query.Statement! with { Evolved = evolved } };
    }

    private async Task<LoweredQuery> ChangeAsync(
        LoweredQuery query, WriteStatement statement, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct)
    {
        if (statement is MergeStatement merge)
        {
            var rows = new OpenTable(datasets, dataset, target.Schema.Name, MetadataColumns.RowId) { VariantOf = statement.Target };
            query = query with
            {
                Tables = [.. query.Tables.Where(other => !IsTarget(other)), new OpenTable(datasets, dataset, statement.Target), rows],
            };
            var changes = ChangeQuery.Of(merge, target, await ValueTypes.BindAsync(merge, target, sql => DescribeAsync(query, sql, ct)));
            return With(query, changes.Sql) with { Statement = new(statement.Operation, target.Schema.Name, changes.Updated) };
        }

        var insert = DefaultValues.Fill((InsertStatement)statement, target);
        var inserted = await InsertedRows.BindAsync(insert, sql => DescribeAsync(query, sql, ct));
        query = With(query, ChangeQuery.Of(insert, target, inserted));
        return query with
        {
            Spec = query.Spec with { Output = query.Spec.Output! with { PartitionBy = dataset.PartitionColumns } },
            Statement = new PlannedStatement(statement.Operation),
        };

        bool IsTarget(OpenTable other) => NameScope.Same(other.Schema.Name, statement.Target);
    }

    // The columns of SQL that was generated from a part of the statement, which may not have all of its parameters.
    private async Task<IReadOnlyList<ColumnSchema>> DescribeAsync(LoweredQuery query, string sql, CancellationToken ct)
    {
        var used = query.Spec.Parameters.Where(parameter => SqlTokens.Contains(sql, $"${parameter.Key}"));
        query = With(query with { Spec = query.Spec with { Parameters = [.. used] } }, sql);
        try
        {
            query = await ResolveAsync(query, ct);
            return (await PlanAsync(query.Spec.Query, query.Tables, ct)).Result;
        }
        catch (SqlException e)
        {
            throw new SqlException(e.Kind, query.Explain(e), inner: e);
        }
    }

    private Task<QueryPlan> PlanAsync(string sql, IReadOnlyList<OpenTable> open, CancellationToken ct) =>
        queries.ForGenerated.PlanAsync(sql, [.. open.Select(table => table.Schema)], null, ct);

    // Each step prints the query again, and the lines of that text are not the user's.
    private async Task<LoweredQuery> ResolveAsync(LoweredQuery query, CancellationToken ct)
    {
        var spec = query.Spec;
        List<OpenTable> open;
        var sql = spec.Parameters.Count == 0 ? spec.Query
            : await QueryPlanner.FillAsync(spec.Query, spec.Parameters, isGenerated: spec.Statement is not null, ct);
        try
        {
            var (inlined, views) = await PlainViews.InlineAsync(query with { Spec = spec with { Query = sql } }, ct);
            open = [.. inlined.Tables];
            sql = await IdentityLowering.InlineAsync(inlined, views, datasets.Access, ct);
            (sql, var variants) = await TableVariants.ResolveAsync(sql, ct);
            foreach (var variant in variants) open.Add(await OpenAsync(variant, inlined.Tables, ct));
        }
        catch (SqlException e) when (spec.Parameters.Count > 0)
        {
            throw new SqlException(e.Kind, e.Reason, inner: e);
        }

        try
        {
            if (pivots is not null) sql = await OpenPivots.ResolveAsync(sql, ReadValuesAsync, ct);
        }
        catch (SqlException e) when (e.Kind != SqlErrorKind.Syntax || sql != spec.Query)
        {
            throw new SqlException(e.Kind, e.Reason, inner: e);
        }

        query = query with { Tables = open };
        return sql == spec.Query ? query : query with { Spec = spec with { Query = sql }, Explain = e => e.Reason };

        async Task<IReadOnlyList<string>> ReadValuesAsync(string values) => await pivots!.ReadAsync(
            await BatchPlanner.PlanAsync(spec with { Output = null, Sink = null }, open, await PlanAsync(values, open, ct), null, ct), ct);
    }

    private async Task<OpenTable> OpenAsync(TableVariant variant, IReadOnlyList<OpenTable> open, CancellationToken ct)
    {
        var table = open.FirstOrDefault(table => NameScope.Same(table.Schema.Name, variant.Table)) ?? throw new SqlException(
            SqlErrorKind.Binding, $"There is no table {variant.Table}.{NearestName.Hint(variant.Table, open.Select(t => t.Schema.Name))}");
        var version = new DatasetVersion(table.Dataset.Name, variant.Version, variant.AsOf);
        var dataset = version.IsPast ? await datasets.FindAsync(version, ct) : table.Dataset;
        if (variant.Metadata is not null) ChangeSet.EnsureHasMetadata(dataset);
        return new OpenTable(datasets, dataset, variant.Name, variant.Metadata)
        {
            IsPast = table.IsPast || version.IsPast,
            VariantOf = table.VariantOf ?? table.Schema.Name,
        };
    }

    private static LoweredQuery With(LoweredQuery query, string generated) =>
        query with { Spec = query.Spec with { Query = generated }, Explain = e => Explain(e, query.Spec.Query, generated) };
}
