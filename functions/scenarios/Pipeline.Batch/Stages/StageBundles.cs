using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>
/// How a stage runs the splits that follow its probes. A bundle is consecutive splits that one activity runs as one statement, so that
/// broadcast tables are hashed once, and a group has one state. Later stages see a bundle as one task.
/// </summary>
/// <param name="Bundles">The rows of those splits, in order; empty if each split runs alone.</param>
internal sealed record StageBundles(IReadOnlyList<BatchTask> Bundles)
{
    /// <summary>Bounds a bundle whose splits cost more than the probe's did.</summary>
    public const int MaxSplits = 8;

    // What other jobs may have to wait for, and what a retry repeats.
    private const long TargetMilliseconds = 3_000;

    public static StageBundles None { get; } = new([]);

    /// <summary>Its name in <see cref="JobPlans"/>.</summary>
    public static string NameOf(int stage) => $"bundles-{SqlText.Number(stage)}";

    /// <summary>How many of a stage's first tasks are probes: one for each core, or none if it never has bundles.</summary>
    public static int ProbesOf(BatchPlan plan, int index)
    {
        // The files of a result must not depend on timing.
        if (plan.Probes == 0 || plan.Options.ShufflePartitions is not null || plan.MakesResult(plan.Graph[index])) return 0;
        if (plan.RemoteBundles is not null) return plan.Graph[index].Kind == StageKind.BundledScan ? plan.Probes : 0;
        return plan.Graph[index] switch
        {
            // Splits with co-located tables are as large as a task has room for.
            ScanStage { Pieces: 0, Block.EnoughRows: null, Colocated: null } => plan.Probes,
            ReduceStage { Pieces: 0 } when plan.Graph[index - 1] is { MayStay: true, Colocated: null } => plan.Probes,
            _ => 0,
        };
    }

    /// <summary>The splits of a table that a stage reads once it is laid out; none if it reads shuffles only.</summary>
    public static IReadOnlyList<BatchTask> SplitsOf(BatchPlan plan, int index) =>
        plan.Graph[index].Collectors > 0 ? [] : plan.Graph[ScanOf(plan, index)].Tasks;

    /// <summary>The stage that has those splits. A join that has switched to a broadcast reads those of the stage before it.</summary>
    public static int ScanOf(BatchPlan plan, int index) => plan.ReadsInPlace(index) ? index - 1 : index;

    /// <summary>How many splits like a probe's fit in the time of a bundle, and in the memory and disk that one split may need.</summary>
    public static int Capacity(BatchTask split, TaskReport probe, BatchOptions options, long maxFetched = 0)
    {
        var taskSize = options.TaskSize ?? TaskPacking.LargestShare;
        if (probe.IsDivided || probe.BytesSpilled > 0 || split.Bytes > taskSize) return 1;
        var byTime = TargetMilliseconds / Math.Max(1, probe.Milliseconds);
        var byDisk = taskSize / Math.Max(1, probe.Bytes);
        var byGroups = split.Rows / Math.Max(1, probe.Rows);
        var byFetching = probe.IsInPlace ? MaxSplits : maxFetched / Math.Max(1, split.Bytes);
        return (int)Math.Clamp(Math.Min(Math.Min(byTime, byFetching), Math.Min(byDisk, byGroups)), 1, MaxSplits);
    }

    /// <summary>How many splits a task stands for. Bundles are cut between any row groups, so each counts an even share.</summary>
    public static int SplitsIn(BatchPlan plan, BatchTaskRef task)
    {
        var stage = plan.Graph[task.Stage];
        if (stage.Unbundled is not { } all || task.Index < plan.Probes) return 1;
        return TaskPacking.ShareOf(all - plan.Probes, task.Index - plan.Probes, stage.TaskCount - plan.Probes).Count;
    }

    /// <summary>The plan with these bundles as tasks of a stage.</summary>
    public BatchPlan ApplyTo(BatchPlan plan, int index)
    {
        if (Bundles.Count == 0) return plan;
        List<BatchStage> stages = [.. plan.Stages];
        var scan = ScanOf(plan, index);
        var splits = stages[scan].Tasks;
        List<BatchTask> tasks = [.. splits.Take(plan.Probes), .. Bundles];
        stages[scan] = stages[scan] with { Tasks = tasks, Unpruned = stages[scan].Unpruned ?? splits.Count };
        stages[index] = stages[index] with { Unbundled = splits.Count, Shares = stages[index].Shares?.Take(tasks.Count).ToList() };
        return plan with { Stages = stages };
    }
}
