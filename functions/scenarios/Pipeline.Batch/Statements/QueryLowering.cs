using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Turns a job's SQL into the SELECT that is planned. The statement's handler does that with the steps here, which fill in parameters
/// and the values of PIVOTs, inline views and resolve table variants.
/// </summary>
/// <param name="datasets">The datasets, as the statement sees them.</param>
/// <param name="tables">Commits to them.</param>
/// <param name="queries">Binds queries.</param>
/// <param name="reader">Runs the queries that a plan depends on; null leaves the values of a PIVOT open.</param>
/// <param name="forJob">Whether the job is about to run, and not only checked.</param>
internal sealed class QueryLowering(
    DatasetCatalog datasets, TableCommitter tables, QueryPlanner queries, PlanningQueries? reader, bool forJob)
{
    /// <summary>Describes views.</summary>
    public Lazy<CatalogReader>? Catalog { get; init; }

    /// <summary>Plans streams; null in an app without them.</summary>
    public Lazy<IStreamStatements>? Streams { get; init; }

    /// <summary>Checks the schedules of tables; null where SQL is only bound.</summary>
    public Lazy<TableScheduleWriter>? Schedules { get; init; }

    /// <summary>The statement's catalog.</summary>
    public DatasetCatalog Datasets => datasets;

    public TableCommitter Tables => tables;

    public QueryPlanner Queries => queries;

    public bool IsForJob => forJob;

    /// <summary>Lowers the SQL of a spec whose tables are open.</summary>
    public async Task<LoweredQuery> LowerAsync(BatchSpec spec, IReadOnlyList<OpenTable> open, List<SpecFault> faults, CancellationToken ct)
    {
        var query = new LoweredQuery(spec, open, null, e => e.Message);
        try
        {
            return await CompleteAsync(spec, await spec.Handler.PlanAsync(this, query, ct), ct);
        }
        catch (SqlException e)
        {
            faults.Add(SpecFault.From("/query", e));
        }
        catch (LocatedException e)
        {
            faults.Add(SpecFault.From("/query", e.Error, e.Message));
        }
        catch (StorageException e) when (forJob ? !e.IsTransient : !e.IsOutage && e is not DataPolicyException { Rule: DataAccess.Rule })
        {
            faults.Add(SpecFault.From("/query", e));
        }

        return query with { Spec = spec with { Query = "", Output = spec.Statement is null ? spec.Output : null } };
    }

    /// <summary>The latest version of a table; null without a log. For a job that is about to run, a plain folder gets one.</summary>
    public async Task<DeltaSnapshot?> FindTableAsync(string name, CancellationToken ct) =>
        forJob ? await tables.FindAsync(datasets.Relations, name, ct) : (await datasets.Relations.FindAsync(name, ct)).Table;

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
        if (spec.Statement?.Timing is not null) planned = await new TimingPlanner(datasets, Schedules!).AddToAsync(planned, spec, ct);
        return query with { Statement = planned with { Title = spec.Handler.TitleOf(spec) } };
    }

    /// <summary>The columns of SQL that was generated from a part of the statement, which may not have all of its parameters.</summary>
    /// <exception cref="SqlException">It does not fit the job's tables.</exception>
    public async Task<IReadOnlyList<ColumnSchema>> DescribeAsync(LoweredQuery query, string sql, CancellationToken ct) =>
        (await PlanPartAsync(query, sql, ct)).Plan.Result;

    /// <summary>Runs such SQL, whose result is one number.</summary>
    /// <exception cref="SqlException">It reads too much, or it fails.</exception>
    public async Task<long> CountAsync(LoweredQuery query, string sql, CancellationToken ct)
    {
        var (open, plan) = await PlanPartAsync(query, $"SELECT CAST(n AS VARCHAR) FROM ({sql}) AS counted(n)", ct);
        return await reader!.CountAsync(await BatchPlanner.PlanAsync(query.Spec with { Output = null }, open, plan, null, ct), ct);
    }

    private async Task<(IReadOnlyList<OpenTable> Tables, QueryPlan Plan)> PlanPartAsync(
        LoweredQuery query, string sql, CancellationToken ct)
    {
        var used = query.Spec.Parameters.Where(parameter => SqlTokens.Contains(sql, $"${parameter.Key}"));
        query = (query with { Spec = query.Spec with { Parameters = [.. used] } }).With(sql);
        try
        {
            query = await SubstituteAsync(query, ct);
            return (query.Tables, await PlanAsync(query.Spec.Query, query.Tables, ct));
        }
        catch (SqlException e)
        {
            throw new SqlException(e.Kind, query.Explain(e), inner: e);
        }
    }

    private Task<QueryPlan> PlanAsync(string sql, IReadOnlyList<OpenTable> open, CancellationToken ct) =>
        queries.ForGenerated.PlanAsync(sql, [.. open.Select(table => table.Schema)], null, ct);

    /// <summary>The job with a plain SELECT: without parameters, views, functions of the user, table variants and open PIVOTs.</summary>
    /// <remarks>A handler's last step: <see cref="LowerAsync"/> reports its errors at their positions in the user's text.</remarks>
    public async Task<LoweredQuery> ResolveAsync(LoweredQuery query, CancellationToken ct)
    {
        try
        {
            return await SubstituteAsync(query, ct);
        }
        catch (SqlException e)
        {
            throw new LocatedException(e, query.Explain(e));
        }
    }

    /// <summary>Does the work of <see cref="ResolveAsync"/> for a caller that places the errors itself.</summary>
    /// <remarks>Each step prints the query again, and the lines of that text are not the user's.</remarks>
    public async Task<LoweredQuery> SubstituteAsync(LoweredQuery query, CancellationToken ct)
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
            sql = await NetCdfLowering.ResolveAsync(sql, open, ct);
            (sql, var variants) = await TableVariants.ResolveAsync(sql, ct);
            foreach (var variant in variants) open.Add(await OpenAsync(variant, open, ct));
        }
        catch (SqlException e) when (spec.Parameters.Count > 0)
        {
            throw new SqlException(e.Kind, e.Reason, inner: e);
        }

        try
        {
            if (reader is not null) sql = await OpenPivots.ResolveAsync(sql, ReadValuesAsync, ct);
        }
        catch (SqlException e) when (e.Kind != SqlErrorKind.Syntax || sql != spec.Query)
        {
            throw new SqlException(e.Kind, e.Reason, inner: e);
        }

        query = query with { Tables = open };
        return sql == spec.Query ? query : query with { Spec = spec with { Query = sql }, Explain = e => e.Reason };

        async Task<IReadOnlyList<string>> ReadValuesAsync(string values) => await reader!.ReadPivotValuesAsync(
            await BatchPlanner.PlanAsync(spec with { Output = null, Sink = null }, open, await PlanAsync(values, open, ct), null, ct), ct);
    }

    private async Task<OpenTable> OpenAsync(TableVariant variant, IReadOnlyList<OpenTable> open, CancellationToken ct)
    {
        var table = open.FirstOrDefault(table => SqlNames.Same(table.Schema.Name, variant.Table)) ?? throw new SqlException(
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

    /// <summary>An error in generated SQL, with the message that places it in the user's text.</summary>
    private sealed class LocatedException(SqlException error, string message) : Exception(message, error)
    {
        public SqlException Error => error;
    }
}
