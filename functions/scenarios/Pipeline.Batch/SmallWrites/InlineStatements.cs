using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs small writes, DDL and small queries in their request, with the activities that their orchestration would call.</summary>
internal sealed class InlineStatements(BatchActivities activities, TimeProvider time) : IInlineRunner
{
    private const string Final = "final";
    private const int MaxFiles = 100;

    // The request hands its job over after 15 seconds.
    private static readonly TimeSpan s_maxAttempt = TimeSpan.FromSeconds(6);

    private int _running;

    /// <summary>Marks a validated spec if its plan is small.</summary>
    public static async Task MarkAsync(JobSpec spec, BatchPlan plan, RelationCatalog relations, CancellationToken ct)
    {
        if (plan.AttemptLimit <= s_maxAttempt && spec.Priority is not < 0) spec.Keep(new SmallQuery());
        if (plan is not { Statement: not null, Stages.Count: 0, Score: null, Apply: null }) return;
        var isSmall = plan.Target switch
        {
            { IsQuick: true } => plan.Checks is null,
            ISmallWriteTarget target => target.BytesOf(plan) <= SmallWriter.MaxBytes,
            DefinitionTarget => await TouchesFewFilesAsync(plan.Statement.Command!.Statement, relations, ct),
            _ => false,
        };
        if (isSmall) spec.Keep(new Small());
    }

    // Queries that find no idle core go to the queue, from which all instances take them.
    public bool Accepts(JobSpec spec) =>
        spec.Find<Small>() is not null
        || (spec.Find<SmallQuery>() is not null && Volatile.Read(ref _running) < Environment.ProcessorCount);

    public async Task<InlineOutcome?> RunAsync(JobRun run, Task scheduled, CancellationToken ct)
    {
        Interlocked.Increment(ref _running);
        try
        {
            return await AttemptAsync(run, scheduled, ct);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<InlineOutcome?> AttemptAsync(JobRun run, Task scheduled, CancellationToken ct)
    {
        var started = time.GetTimestamp();
        var (shape, first) = await activities.PlanAsync(run, mayCommit: true, ct, isInRequest: true);
        using var result = first?.Result;
        await scheduled;
        run = run with { StartedAt = null };
        JobState? state = null;
        var progress = new BatchProgress(shown => state = shown);
        try
        {
            if (shape.Error is { } error) throw progress.Fail(error);

            // The table has grown since the request was validated, or the query has taken too long for a small write.
            if (shape.Stages.Count > 0 || (first is null && time.GetElapsedTime(started) >= SmallWriter.Timeout)) return null;
            var final = await activities.RunFinalAsync(run, first, ct);
            if (final.IsUnfinished) return null;
            progress.Planned(shape);
            progress.Enter(Final);
            progress.Done(Final, final);
            return End(progress.Output(final, shape.PlanMs));
        }
        catch (JobFailedException)
        {
            if (shape.Shuffles) await activities.RemoveBatchRemains(run, ct);
            return End(null);
        }

        InlineOutcome End(JobOutput? output) => new(state! with { EndedAt = time.GetUtcNow() }, output);
    }

    private static async Task<bool> TouchesFewFilesAsync(CatalogStatement statement, RelationCatalog relations, CancellationToken ct)
    {
        if (statement.Action is CatalogAction.SetTiming or CatalogAction.ClusterBy) return true;
        return await relations.FindOrUnreadableAsync(statement.Target, ct) switch
        {
            StreamingView => false,
            { Table.Files: var files } => files.Count <= MaxFiles && files.Values.Sum(file => file.Size) <= SmallWriter.MaxBytes,
            var other => other is StoredDefinition or MissingRelation,
        };
    }

    private sealed record Small;

    private sealed record SmallQuery;
}
