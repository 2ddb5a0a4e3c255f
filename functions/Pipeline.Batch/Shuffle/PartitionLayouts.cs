using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Decides what the tasks of a stage read of the partitions, once these are there, and tells it to all who ask later.</summary>
public sealed class PartitionLayouts(ShuffleStore shuffles, SortedResult sorted, JobPlans plans)
{
    private const int ParallelReads = 8;

    /// <summary>Lays out the partitions of a stage. Done twice, it gives the same.</summary>
    /// <returns>How many tasks share them out.</returns>
    /// <exception cref="LostShuffleException">What a task has dealt out is missing or damaged.</exception>
    internal async Task<int> MakeAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken)
    {
        var run = new JobRun(stage.JobId, stage.Run);
        if (plan.Graph[stage.Stage] is SortStage)
        {
            var ranges = SortRange.Cut(await sorted.ReadAsync(plan, stage, cancellationToken), plan.Stages[stage.Stage].Partitions, plan.Options);
            return (await plans.WriteAsync(run, ranges, cancellationToken, Name(stage.Stage))).Count;
        }

        if (plan.Stages[stage.Stage] is { MayStay: true, Tasks: var tasks })
        {
            var others = (await ReadAsync(plan, stage, plan.OthersOf(stage.Stage), cancellationToken)).SelectMany(o => o.Tasks).SelectMany(s => s).ToList();
            var bytes = others.Sum(segment => segment.Length + (TableSizes.HashedRowBytes * segment.Rows));
            var wanted = new StageLayout(PartitionLayout.Collectors(bytes, others.Count, tasks));
            var collectors = (await plans.WriteAsync(run, wanted, cancellationToken, Name(stage.Stage))).Tasks;
            return collectors > 0 ? collectors : tasks.Count;
        }

        if (plan.Graph[stage.Stage] is not ReduceStage { Partitions: var partitions }) return plan.Stages[stage.Stage].TaskCount;
        var layout = plan.ReadsInPlace(stage.Stage)
            ? [.. plan.Stages[stage.Stage - 1].Tasks.Select(_ => Array.Empty<PartitionShare>())]
            : PartitionLayout.Deal(
                [.. (await ReadAsync(plan, stage, plan.ShufflesFor(stage.Stage), cancellationToken))
                    .Select(t => (t.Table, Measure(t.Tasks, partitions)))],
                partitions, plan.Options, Math.Max(1, plan.Cores));
        return (await plans.WriteAsync(run, layout, cancellationToken, Name(stage.Stage))).Count;
    }

    // What each task has dealt out of some tables.
    private async Task<IReadOnlyList<(ShuffledTable Table, IReadOnlyList<ShuffleSegment>[] Tasks)>> ReadAsync(
        BatchPlan plan, BatchTaskRef stage, IEnumerable<(int Stage, ShuffledTable Table)> dealt, CancellationToken cancellationToken)
    {
        var tables = new List<(ShuffledTable, IReadOnlyList<ShuffleSegment>[])>();
        foreach (var (from, table) in dealt)
        {
            var tasks = new IReadOnlyList<ShuffleSegment>[plan.Stages[from].TaskCount];
            await Parallel.ForAsync(0, tasks.Length, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken }, async (i, token) =>
                tasks[i] = await shuffles.ReadIndexAsync(plan.TaskOf(stage.JobId, stage.Run, from, i), token));
            tables.Add((table, tasks));
        }

        return tables;
    }

    // The bytes in each partition, by task.
    private static List<long[]> Measure(IReadOnlyList<ShuffleSegment>[] tasks, int partitions)
    {
        var bytes = tasks.Select(_ => new long[partitions]).ToList();
        foreach (var (i, segments) in tasks.Index())
        {
            foreach (var segment in segments)
                bytes[i][segment.Number] += segment.Length;
        }

        return bytes;
    }

    /// <summary>Stores the tasks that runtime filters leave of a scan, and returns the plan with them.</summary>
    internal async Task<BatchPlan> KeepAsync(
        BatchPlan plan, BatchTaskRef stage, IReadOnlyList<BatchTask> tasks, CancellationToken cancellationToken)
    {
        tasks = await plans.WriteAsync(new JobRun(stage.JobId, stage.Run), tasks, cancellationToken, PrunedName(stage.Stage));
        return plan with { Stages = [.. plan.Stages.Select((own, index) => index == stage.Stage ? Pruned(own, tasks) : own)] };
    }

    /// <summary>Stores the bundles of a stage unless it has some, and returns those that hold.</summary>
    internal Task<StageBundles> StoreAsync(BatchTaskRef stage, StageBundles bundles, CancellationToken ct) =>
        plans.WriteAsync(stage.JobRun, bundles, ct, StageBundles.NameOf(stage.Stage));

    internal Task<StageBundles?> FindBundlesAsync(JobRun run, int stage, CancellationToken ct) =>
        plans.FindAsync<StageBundles>(run, StageBundles.NameOf(stage), ct);

    /// <summary>The plan with what was decided of some stages.</summary>
    /// <param name="plan">The plan as it was written.</param>
    /// <param name="run">The run.</param>
    /// <param name="stages">The numbers of stages that have begun.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<BatchPlan> ApplyAsync(BatchPlan plan, JobRun run, IEnumerable<int> stages, CancellationToken cancellationToken)
    {
        List<BatchStage>? laidOut = null;
        var begun = stages.ToList();
        foreach (var index in begun.Where(index => plan.Graph[index].NeedsLayout))
        {
            var stage = plan.Stages[index];
            if (stage is ScanStage { Block.RuntimeFilters.Count: > 0 })
                stage = Pruned(stage, await LoadAsync<IReadOnlyList<BatchTask>>(PrunedName(index)));
            laidOut ??= [.. plan.Stages];
            laidOut[index] = stage.MayStay ? stage with { Collectors = (await LoadAsync<StageLayout>(Name(index))).Tasks }
                : stage is SortStage ? stage with { Ranges = await LoadAsync<IReadOnlyList<SortRange>>(Name(index)) }
                : stage is ReduceStage ? stage with { Shares = await LoadAsync<IReadOnlyList<IReadOnlyList<PartitionShare>>>(Name(index)) }
                : stage;
        }

        if (laidOut is not null) plan = plan with { Stages = laidOut };
        foreach (var index in begun)
        {
            var mayBundle = StageBundles.ProbesOf(plan, index) > 0 && StageBundles.SplitsOf(plan, index).Count > plan.Cores;
            if (mayBundle && await FindBundlesAsync(run, index, cancellationToken) is { } bundles) plan = bundles.ApplyTo(plan, index);
        }

        return plan;

        Task<T> LoadAsync<T>(string name) where T : class => plans.ReadAsync<T>(run, cancellationToken, name);
    }

    private static BatchStage Pruned(BatchStage stage, IReadOnlyList<BatchTask> tasks) =>
        stage with { Unpruned = stage.Tasks.Count, Tasks = tasks };

    private static string PrunedName(int stage) => $"tasks-{SqlText.Number(stage)}";

    private static string Name(int stage) => $"layout-{SqlText.Number(stage)}";
}
