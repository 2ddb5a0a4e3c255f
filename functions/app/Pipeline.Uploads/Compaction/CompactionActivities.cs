using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The steps of a compaction. Each may run twice, and does nothing where the compaction was given up.</summary>
public sealed class CompactionActivities(DatasetCompactor compactor, CompactionOptions options, ILogger<CompactionActivities> logger)
{
    /// <summary>Chooses the files of a compaction.</summary>
    [Function(nameof(BeginCompaction))]
    public async Task<CompactionStart> BeginCompaction([ActivityTrigger] CompactionStep step, CancellationToken cancellationToken)
    {
        var plan = await compactor.PlanAsync(step.Dataset, step.Id, options, SortScope.Unsorted, cancellationToken);
        if (plan.Files.Count > 0) return new CompactionStart(step.Id, plan.Files.Count, options.Grace, null) { Runs = plan.Runs.Count };
        await compactor.FinishAsync(step.Dataset, step.Id, options.Grace, cancellationToken);
        return new CompactionStart(null, 0, options.Grace, null);
    }

    /// <summary>Writes one file.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    [Function(nameof(WriteCompacted))]
    public Task<bool> WriteCompacted([ActivityTrigger] CompactionStep step, CancellationToken cancellationToken) =>
        TryAsync(step, () => step.IsRun ? compactor.WriteRunAsync(step.Dataset, step.Id, step.File, cancellationToken)
            : compactor.WriteAsync(step.Dataset, step.Id, step.File, cancellationToken));

    /// <summary>Makes the files count.</summary>
    /// <returns>False where the compaction is to be given up.</returns>
    [Function(nameof(SwitchCompaction))]
    public Task<bool> SwitchCompaction([ActivityTrigger] CompactionStep step, CancellationToken cancellationToken) =>
        TryAsync(step, () => compactor.SwitchAsync(step.Dataset, step.Id, cancellationToken));

    /// <summary>Deletes what no version needs any more.</summary>
    [Function(nameof(FinishCompaction))]
    public Task FinishCompaction([ActivityTrigger] CompactionStep step, CancellationToken cancellationToken) =>
        compactor.FinishAsync(step.Dataset, step.Id, options.Grace, cancellationToken);

    /// <summary>Gives a compaction up.</summary>
    [Function(nameof(AbandonCompaction))]
    public Task AbandonCompaction([ActivityTrigger] CompactionStep step, CancellationToken cancellationToken) =>
        compactor.AbandonAsync(step.Dataset, step.Id, cancellationToken);

    // What trying again cannot heal comes back as data.
    private async Task<bool> TryAsync(CompactionStep step, Func<Task<bool>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (e is ConditionFailedException or CorruptParquetException or SchemaMismatchException)
        {
            logger.LogWarning("Compaction {Id} of dataset '{Dataset}' was abandoned: {Reason}", step.Id, step.Dataset, e.Message);
            return false;
        }
    }
}
