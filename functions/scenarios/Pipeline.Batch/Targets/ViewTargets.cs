using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A materialized view that is created or refreshed.</summary>
internal sealed class RefreshTarget(BatchOutputSpec output, PlannedRefresh refresh) : StatementOutputTarget(output)
{
    public static readonly IReadOnlyList<ColumnSchema> Columns =
        [new("refresh", "VARCHAR"), new("reason", "VARCHAR"), new("rows_written", "BIGINT"), new("version", "BIGINT")];

    public override IReadOnlyList<ColumnSchema> SummaryColumns => Columns;

    public override bool AlwaysNotifies => true;

    /// <summary>The values of <see cref="Columns"/>, as SQL.</summary>
    public static string[] Summarize(PlannedRefresh refresh, long rows, long? version) =>
        [SqlText.Literal(refresh.Mode), SqlText.Literal(refresh.Reason), .. StatementSummary.Numbers(rows, version ?? refresh.Version)];

    public override async Task AfterCommitAsync(BatchPublisher publisher, CancellationToken ct)
    {
        if (refresh.ErasesHistory && await publisher.Listing.Log.FindAsync(Output.Dataset, ct) is { } view)
            await publisher.Listing.Upkeep.ForgetPastAsync(view, ct);
    }

    protected override string[] Summarize(long rows, long? version) => Summarize(refresh, rows, version);

    protected override Task<TableChange?> PlanChangeAsync(
        BatchPublisher publisher, OutputWrite write, DeltaSnapshot? table, CancellationToken ct) =>
        refresh.ChangeAsync(publisher.Listing.Log, write.Plan, write.Run, write.Added, table, ct);
}

/// <summary>A materialized view that needs no refresh. The job's checks still run.</summary>
internal sealed class CurrentViewTarget(PlannedRefresh refresh) : JobTarget
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => RefreshTarget.Columns;

    public override bool NeedsRows => false;

    public override bool IsQuick => true;

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await publisher.Checks.GuardAsync(plan, null, ct);
        await publisher.Timings.ApplyAsync(plan.Statement, run, ct);
        return RefreshTarget.Summarize(refresh, 0, null);
    }
}
