using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Estimates whether one task ends a query over remote files before the stages of its split plan would.</summary>
/// <param name="Options">Those of the job, with the slots that are present as its parallel tasks.</param>
internal sealed record OneTaskCost(BatchOptions Options)
{
    // The Parquet that one core fetches, joins and aggregates in a typical query.
    private const double BytesPerSecond = 64 << 20;

    // A stage waits for the task hub's queues twice, and passes its output through storage.
    private const double StageSeconds = 0.5;

    // A split plan has at least a scan and its final task.
    private const int MinStages = 2;

    // An attempt is cancelled once it has taken this many times as long as the split plan should.
    private const double TimeLimitFactor = 3;

    /// <summary>The cost model of a job; null unless it is a plain query over remote files that leaves its tasks to the planner.</summary>
    public static OneTaskCost? Of(LoweredJob job, BatchOptions options) =>
        job is { IsPlainQuery: true, Query: { Statement: null, Spec: { Export: null, SkipsOneTaskAttempt: false } } }
        && options is { TaskSize: null, ShufflePartitions: null }
        && job.Query.Tables.Any(table => table.Dataset.Files.Count > 0) && !job.Query.Tables.Any(table => table.IsLocal)
            ? new OneTaskCost(options) : null;

    /// <summary>Whether one task over so many bytes is faster than any split plan, so that none needs to be made.</summary>
    public bool BeatsEveryPlan(long bytes) => IsFaster(bytes, SplitSeconds(bytes, MinStages));

    /// <summary>How long one task may try a query; null if its plan should run as it is.</summary>
    /// <param name="bytes">What one task would read.</param>
    /// <param name="stages">The stages of the plan, without its final task.</param>
    public TimeSpan? FindTimeLimit(long bytes, IReadOnlyList<Stage> stages)
    {
        var shuffles = stages.Any(stage => stage.Shape.Deals);
        var split = SplitSeconds(shuffles ? TableSizes.CostOfShuffle * bytes : bytes, Math.Max(MinStages, stages.Count + 1));
        return IsFaster(bytes, split) ? TimeSpan.FromSeconds(Math.Ceiling(TimeLimitFactor * split)) : null;
    }

    private double SplitSeconds(double bytes, int stages) => (bytes / BytesPerSecond / Options.ParallelTasks) + (stages * StageSeconds);

    private bool IsFaster(long bytes, double splitSeconds) => bytes / BytesPerSecond <= splitSeconds
        && bytes <= Math.Min(Options.PlannedMemory, Options.MaxInputOnDisk);
}
