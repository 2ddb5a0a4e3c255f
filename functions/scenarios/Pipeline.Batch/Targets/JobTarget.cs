using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// What a batch job writes, and the rules for writing it. A target is checked when the job is planned, committed by its final task, and
/// abandoned if it fails or is cancelled. It is derived from the stored plan, and is not stored itself.
/// </summary>
internal abstract class JobTarget
{
    /// <summary>The columns of the one row that a statement returns; none if the job's result is the rows of its query.</summary>
    public virtual IReadOnlyList<ColumnSchema> SummaryColumns => [];

    /// <summary>Whether the commit needs the rows of the plan's query.</summary>
    public virtual bool NeedsRows => true;

    /// <summary>Whether the commit needs no rows and only a few requests, so that it can follow planning in the same activity.</summary>
    public virtual bool IsQuick => false;

    /// <summary>What the final task does, for a plan's explanation.</summary>
    public virtual IReadOnlyList<string> Description => [];

    public static JobTarget Of(BatchPlan plan) => plan.Statement is { } statement
        ? OfStatement(statement, plan.Output, plan.TargetLog)
        : OfQuery(plan.Output, plan.Sink, plan.Export, isIncremental: plan.Positions.Count > 0);

    /// <summary>The target of a job that is being planned.</summary>
    public static JobTarget Of(LoweredQuery query)
    {
        var spec = query.Spec;
        if (query.Statement is { } statement) return OfStatement(statement, spec.Output, log: null);
        // A statement that could not be lowered has its errors already.
        return spec.Statement is null ? OfQuery(spec.Output, spec.Sink, spec.Export, spec.IsIncremental) : new ResultTarget();
    }

    /// <summary>The targets to abandon for a cancelled job, whose plan may be gone or not yet written.</summary>
    public static IEnumerable<JobTarget> OfCancelled(BatchSpec spec)
    {
        if (spec.Output is not { } output) yield break;
        yield return new OutputTarget(output, keepsCommit: spec.IsIncremental || spec.Statement is not null);
        if (spec.Statement is CatalogStatement { Action: CatalogAction.Optimize }) yield return new OptimizeTarget(output.Dataset);
    }

    /// <summary>Adds the reasons why the job cannot write here to the check's errors.</summary>
    public virtual Task CheckAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Commits the job's work, and returns the values of its <see cref="SummaryColumns"/> as SQL. It may run twice.</summary>
    public abstract Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct);

    /// <summary>Those values, for a commit of an earlier attempt to a table that has been renamed or dropped since.</summary>
    public virtual Task<string[]> SummarizeEarlierAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct) =>
        Task.FromResult(StatementResult.Nothing.ToSql());

    /// <summary>Removes what the job has written. If it may still run, it is first barred from committing that.</summary>
    public virtual Task AbandonAsync(BatchPublisher publisher, string jobId, bool mayStillRun, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Records the lineage of rows that leave the app. Call it first, so that none leave without a record.</summary>
    protected static async Task RecordExportAsync(
        IObjectStore store, BatchPlan plan, string destination, bool replacesRows, CancellationToken ct)
    {
        if (plan.Sources is { Count: > 0 } sources) await new ExportRecord(destination, sources).WriteAsync(store, replacesRows, ct);
    }

    private static JobTarget OfQuery(BatchOutputSpec? output, DatabaseSink? sink, BatchExport? export, bool isIncremental)
    {
        if (export is not null) return new ExportTarget(export);
        JobTarget target = output is null ? new ResultTarget() : new OutputTarget(output, keepsCommit: isIncremental);
        return sink is null ? target : new SinkTarget(sink, target);
    }

    private static JobTarget OfStatement(PlannedStatement statement, BatchOutputSpec? output, TargetLog? log) => output switch
    {
        not null when statement.Partitions is { } delete => new PartitionDeleteTarget(output, delete),
        { Mode: BatchOutputSpec.Change } => new ChangeTarget(output),
        not null => OutputTarget.Of(output, statement),
        _ when statement.Refresh is { } refresh => new CurrentViewTarget(refresh),
        _ when statement.Command?.Statement is { Action: CatalogAction.Optimize } optimize => new OptimizeTarget(optimize.Target),
        _ when statement.Command is { } command => new DefinitionTarget(statement, command),
        _ when statement.Streams is { } streams => new StreamTarget(statement, streams),
        _ when statement.Flush is { } flush => new FlushTarget(statement, flush),
        _ when statement.Type is { } type => new TypeTarget(statement, type),
        _ when statement.Undrop is { } undrop => new UndropTarget(statement, undrop, log),
        _ when statement.Schema is { } schema => new SchemaTarget(statement, schema),
        _ when statement.Access is { } access => new GrantTarget(statement, access),
        _ => new CatalogTarget(statement),
    };
}

/// <summary>A SELECT that has only its result, which its tasks have written.</summary>
internal sealed class ResultTarget : JobTarget
{
    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.Apply is not PlannedFiles files) return [];
        var parts = plan.ResultFiles(run);
        var result = new DistributedResult(BatchFiles.Parts(run), parts, files.Distribution.Tasks, plan.Sources!, files.IsTemporary);
        await result.WriteAsync(publisher.Store, run.JobId, ct);
        return [];
    }
}

/// <summary>What a target is checked against.</summary>
/// <param name="Columns">The columns of the job's rows; null if its query or model is invalid.</param>
/// <param name="JobId">The job; null before there is one.</param>
/// <param name="Checks">The rules that the rows must pass; null for none.</param>
/// <param name="Tables">The job's tables.</param>
/// <param name="Errors">Takes what is wrong.</param>
internal sealed record TargetCheck(
    IReadOnlyList<ColumnSchema>? Columns, string? JobId, PlannedChecks? Checks, IReadOnlyList<OpenTable> Tables, List<SpecFault> Errors);
