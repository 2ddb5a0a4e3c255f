using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The log that a job commits to, as it was when the job was planned.</summary>
/// <param name="Dataset">The name that has the log.</param>
/// <param name="NextEntry">No entry before this one can be the job's.</param>
internal sealed record TargetLog(string Dataset, long NextEntry)
{
    /// <summary>That of a job that is being planned; null if it commits to no log, or only stages its commit.</summary>
    public static async Task<TargetLog?> FindAsync(RelationCatalog relations, LoweredQuery query, CancellationToken ct)
    {
        var name = query.Spec.Output?.Dataset ?? query.Statement?.Undrop?.Name;
        if (query.Statement?.Command is { Statement.IsDefinition: false } command) name ??= command.Statement.Target;
        if (name is null || relations.Transaction?.Mode == TransactionMode.Stages) return null;
        return (await relations.FindOrUnreadableAsync(name, ct)).Table is { } table
            ? new TargetLog(name, table.Entry + 1) : new TargetLog(name, (await relations.ProbeAsync(name, ct)).Unused?.Start ?? 0);
    }

    /// <summary>The <c>txnId</c> of a run's commit.</summary>
    public static string CommitIdOf(JobRun run) => $"{run.JobId}~{run.Run}";

    public IdempotencyKey KeyOf(JobRun run) => new(Dataset, CommitIdOf(run), NextEntry);
}
