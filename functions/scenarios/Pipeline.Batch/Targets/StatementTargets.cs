using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A table that a statement writes the rows of its query to. The job's result has only their number.</summary>
internal abstract class StatementOutputTarget(BatchOutputSpec output) : OutputTarget(output, keepsCommit: true), ISmallWriteTarget
{
    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var (rows, _) = await publisher.Inputs.MeasureAsync(plan.Container(), plan.ResultFiles(run), ct);
        await base.CommitAsync(publisher, plan, run, ct);
        await publisher.Timings.ApplyAsync(plan.Statement, run, ct);
        var version = (await publisher.Tables.FindLogAsync(Output.Dataset, ct))?.Version;
        return Summarize(rows, version);
    }

    public override async Task<string[]> SummarizeEarlierAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.WrittenRows is { } small) return Summarize(small.Changes.Inserted, version: null);
        var (rows, _) = await publisher.Inputs.MeasureAsync(plan.Container(), plan.ResultFiles(run), ct);
        return Summarize(rows, version: null);
    }

    public long BytesOf(BatchPlan plan) => plan.FilesOf(plan.FinalInputs).Sum(file => file.Bytes);

    public async Task<FileChanges> WriteFilesAsync(BatchPublisher publisher, SmallWrite write, string rows, CancellationToken ct)
    {
        var added = await publisher.WriteAsync(write, rows, ct);
        return new FileChanges([.. added.Select(file => file with { Footer = null })], [], added.Sum(file => file.Footer!.Rows), 0, 0);
    }

    public async Task<SmallCommit> CommitFilesAsync(
        BatchPublisher publisher, BatchPlan plan, JobRun run, RelationCatalog resolved, CancellationToken ct)
    {
        var changes = plan.WrittenRows!.Changes;
        // With their footers, the commit converts the files whose types are not the table's.
        var added = await Concurrent.SelectAsync(changes.Added, async file =>
            file with { Footer = await publisher.Datasets.Footers.ReadAsync(DatasetListing.ObjectOf(Output.Dataset, file), ct) }, ct);
        var before = (await resolved.FindAsync(Output.Dataset, ct)).Table;
        var after = await publisher.CommitAsync(new OutputWrite(plan, run, Output.PartitionBy, added), this, resolved, ct);
        var notifies = Notifies(added, before, after);
        if (notifies)
        {
            CommitTracker.MarkCommitted();
            await AfterCommitAsync(publisher, ct);
        }

        await publisher.Timings.ApplyAsync(plan.Statement, run, ct);
        return new SmallCommit(Summarize(changes.Inserted, after?.Version), notifies);
    }

    protected override Task CheckTableAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct) => Task.CompletedTask;

    /// <summary>The values of the summary, as SQL.</summary>
    protected abstract string[] Summarize(long rows, long? version);
}

/// <summary>The table of an INSERT or a CREATE TABLE.</summary>
internal sealed class InsertTarget(BatchOutputSpec output, PlannedStatement statement) : StatementOutputTarget(output)
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => StatementResult.Columns;

    protected override string Operation => statement.Operation;

    protected override string[] Summarize(long rows, long? version) => new StatementResult(rows, 0, 0, version).ToSql();

    protected override TableChange Describe(TableChange change) => change with
    {
        ClusterBy = statement.ClusterBy,
        Definition = statement.Definition,
        DeclaresTypes = change.IsWhole ? statement.DeclaresTypes ?? false : null,
    };

    protected override Task<TableChange?> PlanChangeAsync(
        BatchPublisher publisher, OutputWrite write, DeltaSnapshot? table, CancellationToken ct)
    {
        // An INSERT would bring back a column that was dropped or renamed meanwhile, or the table itself.
        var existing = write.Plan.ResultColumns.Select(column => column.Name).Except(statement.Evolved?.Select(own => own.Name) ?? []);
        if (!write.Plan.HasNothingNew && Output.Mode == BatchOutputSpec.Append
            && existing.Except(table?.Columns.Select(column => column.Name) ?? []).Any())
            throw new WriteConflictException(Output.Dataset);
        return Output.Mode == BatchOutputSpec.Fail
            ? PlanCreationAsync(publisher, write, table, ct) : base.PlanChangeAsync(publisher, write, table, ct);
    }

    // A repeated task must tell its own table from that of another CREATE TABLE: by its files, or by a marker if it has none.
    private async Task<TableChange?> PlanCreationAsync(
        BatchPublisher publisher, OutputWrite write, DeltaSnapshot? table, CancellationToken ct)
    {
        var marker = new DeltaTransaction { AppId = TableRules.CreatedByJob + write.Run.JobId, Version = 1 };
        if (table is { HasSchema: true, AwaitsColumns: false } && !table.Transactions.ContainsKey(marker.AppId)
            && !table.Files.Values.Any(file => BatchFiles.IsOf(write.Run.JobId, file.Path)))
            return statement.IfNotExists && write.Added.Count == 0 ? null : throw new WriteConflictException(Output.Dataset);
        var change = await base.PlanChangeAsync(publisher, write, table, ct);
        return change is { Added.Count: 0 } ? change with { Transactions = [.. change.Transactions, marker] } : change;
    }
}

/// <summary>The table whose rows a MERGE, UPDATE or DELETE changes.</summary>
internal sealed class ChangeTarget(BatchOutputSpec output) : TableTarget(output, keepsCommit: true), ISmallWriteTarget
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => StatementResult.Columns;

    public override IReadOnlyList<string> Description => [$"rewrites the files of dataset {Output.Dataset} whose rows change"];

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct) =>
        (await publisher.Changes.PublishAsync(plan, run, ct)).ToSql();

    public override async Task<string[]> SummarizeEarlierAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var changes = await publisher.Changes.ChangesAsync(plan, run, ct);
        return new StatementResult(changes.Inserted, changes.Updated, changes.Deleted, Version: null).ToSql();
    }

    // A file with one changed row is written again whole.
    public long BytesOf(BatchPlan plan) => plan.Tables.Sum(table => table.Files.Sum(file =>
        table.Dataset == Output.Dataset ? FileVersion.LengthOf(file.ETag) ?? file.Bytes : file.Bytes));

    public Task<FileChanges> WriteFilesAsync(BatchPublisher publisher, SmallWrite write, string rows, CancellationToken ct) =>
        publisher.Changes.WriteAsync(write, rows, ct);

    public async Task<SmallCommit> CommitFilesAsync(
        BatchPublisher publisher, BatchPlan plan, JobRun run, RelationCatalog resolved, CancellationToken ct)
    {
        var changes = plan.WrittenRows!.Changes;
        var result = await publisher.Changes.CommitAsync(plan, run, changes, resolved, ct);
        return new SmallCommit(result.ToSql(), changes.ChangesFiles());
    }
}

/// <summary>The table that a DELETE removes whole files from.</summary>
internal sealed class PartitionDeleteTarget(BatchOutputSpec output, PartitionDelete delete) : TableTarget(output, keepsCommit: true)
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => StatementResult.Columns;

    public override bool NeedsRows => false;

    public override IReadOnlyList<string> Description =>
        [$"removes {SqlText.Number(delete.Changes.Removed.Count)} files from the log of dataset {Output.Dataset}"];

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var result = await publisher.Changes.CommitAsync(plan with { OutputRead = delete.Read }, run, delete.Changes, null, ct);
        if (delete.Changes.ChangesFiles()) await publisher.Tables.NotifyAsync(Output.Dataset, ct);
        return result.ToSql();
    }

    public override Task<string[]> SummarizeEarlierAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct) =>
        Task.FromResult((StatementResult.Nothing with { Deleted = delete.Changes.Deleted }).ToSql());
}

/// <summary>The table whose files an OPTIMIZE replaces.</summary>
internal sealed class OptimizeTarget(string dataset) : JobTarget
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns =>
        [new("files_added", "BIGINT"), new("files_removed", "BIGINT"), new("version", "BIGINT")];

    public override bool NeedsRows => false;

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var files = await publisher.Optimizer.CommitAsync(plan, run, ct);
        return StatementSummary.Numbers(files.Inserted, files.Deleted, files.Version);
    }

    public override Task AbandonAsync(BatchPublisher publisher, string jobId, bool mayStillRun, CancellationToken ct) =>
        publisher.Optimizer.AbandonAsync(dataset, jobId, mayStillRun, ct);
}
