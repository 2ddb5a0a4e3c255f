using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The catalog, for a statement that writes no rows. This class commits one that has nothing to do.</summary>
internal class CatalogTarget(PlannedStatement statement) : JobTarget
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => StatementResult.Columns;

    public override bool NeedsRows => false;

    public override bool IsQuick => true;

    /// <summary>The names that stand for something else afterwards.</summary>
    protected virtual IReadOnlyList<string> Redefined => [];

    public sealed override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await publisher.Checks.GuardAsync(plan, null, ct);
        var review = await publisher.Datasets.Access.BeginReviewAsync(Redefined, ct);
        var result = await RunAsync(publisher, run, ct);
        ReadWarnings.Add(await review.EndAsync(ct));
        await publisher.Timings.ApplyAsync(statement, run, ct);
        if (publisher.Tables.Staging is null) await publisher.Timings.CleanUpAsync(statement, ct);
        return result.ToSql();
    }

    /// <summary>Changes the catalog. If it runs twice, it has its effect once.</summary>
    protected virtual Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct) =>
        Task.FromResult(StatementResult.Nothing);
}
