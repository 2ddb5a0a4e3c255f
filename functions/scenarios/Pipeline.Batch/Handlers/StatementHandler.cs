using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// All that is specific to one family of statements: its role, its data use, its name in the audit log and its plan. The plan is stored,
/// and <see cref="JobTarget.Of(BatchPlan)"/> finds the family's commit from that.
/// </summary>
/// <remarks>Each handler lists its statements in a static property <c>Forms</c>, from which the manual's index is generated.</remarks>
internal abstract class StatementHandler
{
    /// <summary>What the statement does in SQL's words, for the audit log. A table's history has Delta's words instead.</summary>
    public abstract string CommandOf(BatchSpec spec);

    /// <summary>Whether it returns the rows of its query, so that it can be described, cached and run without a job.</summary>
    public virtual bool IsQuery => false;

    /// <summary>How it runs in a transaction.</summary>
    public virtual TransactionMode TransactionMode => IsQuery ? TransactionMode.Reads : TransactionMode.Outside;

    /// <summary>Whether its effect depends on rows that its target lacks, so that others may add none until its transaction ends.</summary>
    public virtual bool LocksTarget => false;

    /// <summary>Whether it may read the rows of one of the spec's tables.</summary>
    public virtual bool ReadsRowsOf(string table) => true;

    /// <summary>The handler of a statement. To a job, EXPLAIN and SHOW TABLES are queries that DuckDB rejects.</summary>
    public static StatementHandler For(SqlStatement statement) => statement switch
    {
        ShowCreate show => new ShowCreateHandler(show),
        ShowGrants show => new ShowGrantsHandler(show),
        CopyStatement copy => new ExportHandler(copy),
        InsertStatement { Conflict: { } conflict } upsert => new UpsertHandler(upsert, conflict),
        InsertStatement insert => new InsertHandler(insert),
        MergeStatement merge => new MergeHandler(merge),
        CreateStatement create => new CreateTableHandler(create),
        ViewStatement view => new MaterializedViewHandler(view),
        CatalogStatement { IsDefinition: true, Stream: not null } create => new StreamHandler(create),
        CatalogStatement { Action: CatalogAction.UndropTable or CatalogAction.UndropView } undrop => new UndropHandler(undrop),
        CatalogStatement definition => new DefinitionHandler(definition),
        TypeStatement type => new TypeHandler(type),
        SchemaStatement schema => new SchemaHandler(schema),
        AccessStatement access => new GrantHandler(access),
        FlushStatement flush => new FlushHandler(flush),
        NoticeStatement notice => new NoticeHandler(notice),
        _ => QueryHandler.Instance,
    };

    /// <summary>The lowest role that may run it, whatever its names stand for.</summary>
    public Role RoleOf(BatchSpec spec)
    {
        if (WhyOperator(spec) is not null) return Role.Operator;
        return IsQuery && spec is { Output: null, Sink: null, Apply: null } ? Role.Analyst : Role.Submitter;
    }

    /// <summary>The error for a user who is no operator; null if it needs none.</summary>
    public virtual string? WhyOperator(BatchSpec spec) => null;

    /// <summary>The command with its target, such as <c>DROP TABLE t</c>.</summary>
    public virtual string TitleOf(BatchSpec spec) => CommandOf(spec);

    /// <summary>Checks the statement against the other fields of its spec, and sets what it writes.</summary>
    /// <exception cref="SqlException">The statement is invalid.</exception>
    public virtual BatchSpec Bind(BatchSpec spec, IReadOnlyList<KeyValuePair<string, JsonElement>> parameters, List<SpecFault> faults) =>
        spec;

    /// <summary>Adds what it reads and writes to the use that the spec's tables and output have.</summary>
    public virtual DataUse UseOf(BatchSpec spec, DataUse use) => use;

    /// <summary>Whether one of the spec's tables may be missing, because the statement creates it or reports that itself.</summary>
    public virtual bool MayLack(string table) => false;

    /// <summary>Opens one of the spec's tables that is no ordinary input; null for the others.</summary>
    public virtual Task<OpenTable>? OpenAsync(
        QueryLowering lowering, BatchSpec spec, string table, DatasetVersion dataset, CancellationToken ct) => null;

    /// <summary>A query with all of its expressions, whose syntax can be checked without tables; null if it has none.</summary>
    public virtual string? OutlineOf(BatchSpec spec) => spec.Query;

    /// <summary>Checks the statement against the catalog, and lowers it to a SELECT and a <see cref="PlannedStatement"/>.</summary>
    /// <exception cref="SqlException">Its SQL is invalid.</exception>
    /// <exception cref="StorageException">It does not fit the relations that it names.</exception>
    public abstract Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct);
}

/// <summary>A row in the index of statements.</summary>
/// <param name="Example">A statement of this form.</param>
/// <param name="Summary">What it does, as a sentence.</param>
/// <param name="Page">The section that explains it: one of <see cref="Pages"/>.</param>
internal sealed record StatementForm(string Example, string Summary, string Page)
{
    /// <summary>Whether it needs an operator because of what its names stand for, which its text does not show.</summary>
    public bool NeedsOperator { get; init; }
}
