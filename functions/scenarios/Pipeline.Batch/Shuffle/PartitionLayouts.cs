using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Decides what the tasks of a stage read of the partitions, once these are there, and tells it to all who ask later.</summary>
public sealed class PartitionLayouts(ShuffleStore shuffles, SortedResult sorted, JobPlans plans)
{
    private const int ParallelReads = 32;

    // A task sorts all of its groups before it calls a function. Small sorts take less memory, and no more time.
    private const long ApplyTaskBytes = 8 << 20;

    /// <summary>Has the splits of a large job.</summary>
    internal PlanOutline Outline => new(plans);

    /// <summary>Lays out the partitions of a stage. Done twice, it gives the same.</summary>
    /// <exception cref="LostShuffleException">What a task has dealt out is missing or damaged.</exception>
    internal async Task<StageLayout> MakeAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken ct) => plan.Graph[stage.Stage] switch
    {
        SortStage sort => await StoreAsync(
            stage, SortRange.Cut(await sorted.ReadAsync(plan, stage, ct), sort.Partitions, plan.Options), Name(stage.Stage), ct),
        { MayStay: true } scan => await ChooseBroadcastAsync(plan, stage, scan, ct),
        ReduceStage reduce when stage.IsRelay => await ShareSecondLevelAsync(plan, stage, reduce, ct),
        ReduceStage when plan.ReadsInPlace(stage.Stage) => await StoreAsync<IReadOnlyList<PartitionShare>>(
            stage, [.. plan.Stages[stage.Stage - 1].Tasks.Select(_ => Array.Empty<PartitionShare>())], Name(stage.Stage), ct),
        ReduceStage reduce => await ShareAsync(plan, stage, reduce, ct),
        var other => new StageLayout(other.TaskCount),
    };

    /// <summary>Stores that only the tasks of a scan before one have run.</summary>
    internal Task<StageLayout> StopAsync(BatchTaskRef task, CancellationToken ct) =>
        plans.WriteAsync(task.JobRun, new StageLayout(task.Index), ct, StoppedName(task.Stage));

    private async Task<StageLayout> StoreAsync<T>(BatchTaskRef stage, IReadOnlyList<T> tasks, string name, CancellationToken ct) =>
        new((await plans.WriteAsync(stage.JobRun, tasks, ct, name)).Count);

    private async Task<StageLayout> ChooseBroadcastAsync(BatchPlan plan, BatchTaskRef stage, Stage scan, CancellationToken ct)
    {
        var others = await ReadAsync(
            [.. plan.OthersOf(stage.Stage).SelectMany(other => WritersOf(plan, stage, other.Stage))],
            index => (Bytes: index.Sum(segment => segment.Length + (TableSizes.HashedRowBytes * segment.Rows)), index.Count), ct);
        var wanted = PartitionLayout.Collectors(others.Sum(task => task.Bytes), others.Sum(task => (long)task.Count), scan.Tasks);
        var collectors = await plans.WriteAsync(stage.JobRun, new StageLayout(wanted), ct, Name(stage.Stage));
        return collectors.Tasks > 0 ? collectors : new StageLayout(scan.Tasks.Count);
    }

    private async Task<StageLayout> ShareAsync(BatchPlan plan, BatchTaskRef stage, ReduceStage reduce, CancellationToken ct)
    {
        var inputs = new List<(int Stage, ShuffledTable Table, IReadOnlyList<long[]> Bytes)>();
        foreach (var (from, table) in plan.ShufflesFor(stage.Stage))
            inputs.Add((from, table, await ReadAsync(WritersOf(plan, stage, from), index => Measure(index, reduce.Partitions, 1), ct)));
        if (RelayLayout.Of(reduce, inputs.ConvertAll(input => (input.Stage, input.Bytes)), plan.Options) is { } relays)
            return new StageLayout(0) { Relays = (await plans.WriteAsync(stage.JobRun, relays, ct, RelaysName(stage.Stage))).Tasks.Count };
        var shares = PartitionLayout.Deal(
            inputs.ConvertAll(input => (input.Table, input.Bytes)), reduce.Partitions, plan.Options, Math.Max(1, plan.Cores),
            MinTasksOf(plan, reduce, inputs.SelectMany(input => input.Bytes)));
        return await StoreAsync(stage, shares, Name(stage.Stage), ct);
    }

    private static int MinTasksOf(BatchPlan plan, ReduceStage reduce, IEnumerable<long[]> bytes)
    {
        if (plan.Apply is not { Distribution.Tasks: var slots } || !plan.MakesResult(reduce)) return 1;
        return LoadBalancer.CountTasks(reduce.Partitions, bytes.Sum(partitions => partitions.Sum()), ApplyTaskBytes, slots);
    }

    // These shares have a name of their own, so that an earlier version cannot take them for those of the first level.
    private async Task<StageLayout> ShareSecondLevelAsync(BatchPlan plan, BatchTaskRef stage, ReduceStage reduce, CancellationToken ct)
    {
        var (relays, first) = (reduce.Relays!, reduce.Partitions);
        var bytes = await ReadAsync(
            [.. relays.Tasks.Select((_, i) => plan.RelayOf(stage, i))], index => Measure(index, relays.Partitions, first), ct);
        List<ShuffleSizes> sizes = [.. plan.ShufflesFor(stage.Stage).Select(input => new ShuffleSizes(
            input.Table, partition => [.. relays.TasksOf(input.Stage, partition % first).Select(task => bytes[task][partition / first])]))];
        var shares = PartitionLayout.Deal(sizes, relays.Partitions, plan.Options, Math.Max(1, plan.Cores));
        return await StoreAsync(stage, shares, RelayedName(stage.Stage), ct);
    }

    private static List<BatchTaskRef> WritersOf(BatchPlan plan, BatchTaskRef reader, int stage) =>
        [.. Enumerable.Range(0, plan.Stages[stage].TaskCount).Select(i => plan.TaskOf(reader.JobId, reader.Run, stage, i))];

    // Keeps only a summary of each task's index: all of them may not fit in memory.
    private async Task<T[]> ReadAsync<T>(List<BatchTaskRef> tasks, Func<IReadOnlyList<ShuffleSegment>, T> summarize, CancellationToken ct)
    {
        var summaries = new T[tasks.Count];
        await Parallel.ForAsync(
            0, tasks.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct },
            async (i, token) => summaries[i] = summarize(await shuffles.ReadIndexAsync(tasks[i], token)));
        return summaries;
    }

    // The bytes in each partition of a task that writes every nth one.
    private static long[] Measure(IReadOnlyList<ShuffleSegment> index, int partitions, int step)
    {
        var bytes = new long[partitions / step];
        foreach (var segment in index) bytes[segment.Number / step] += segment.Length;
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
                : stage is ReduceStage ? await WithSharesAsync(stage, run, index, cancellationToken)
                : stage;
        }

        foreach (var index in begun.Where(index => plan.Graph[index] is ScanStage { Block.EnoughRows: not null }))
        {
            if (await plans.FindAsync<StageLayout>(run, StoppedName(index), cancellationToken) is not { } stopped) continue;
            laidOut ??= [.. plan.Stages];
            laidOut[index] = Pruned(laidOut[index], [.. laidOut[index].Tasks.Take(stopped.Tasks)]);
        }

        if (laidOut is not null) plan = plan with { Stages = laidOut };
        foreach (var index in begun)
        {
            var mayBundle = StageBundles.ProbesOf(plan, index) > 0 && StageBundles.SplitsOf(plan, index).Count > plan.Probes;
            if (mayBundle && await FindBundlesAsync(run, index, cancellationToken) is { } bundles) plan = bundles.ApplyTo(plan, index);
        }

        return plan;

        Task<T> LoadAsync<T>(string name) where T : class => plans.ReadAsync<T>(run, cancellationToken, name);
    }

    // While the tasks of a second level run, there are no shares yet.
    private async Task<BatchStage> WithSharesAsync(BatchStage stage, JobRun run, int index, CancellationToken ct) =>
        await plans.FindAsync<IReadOnlyList<IReadOnlyList<PartitionShare>>>(run, Name(index), ct) is { } shares
            ? stage with { Shares = shares }
            : stage with
            {
                Relays = await plans.ReadAsync<RelayLayout>(run, ct, RelaysName(index)),
                Shares = await plans.FindAsync<IReadOnlyList<IReadOnlyList<PartitionShare>>>(run, RelayedName(index), ct),
            };

    private static BatchStage Pruned(BatchStage stage, IReadOnlyList<BatchTask> tasks) =>
        stage with { Unpruned = stage.Unpruned ?? stage.Tasks.Count, Tasks = tasks };

    private static string PrunedName(int stage) => $"tasks-{SqlText.Number(stage)}";

    private static string StoppedName(int stage) => $"stopped-{SqlText.Number(stage)}";

    private static string RelaysName(int stage) => $"relays-{SqlText.Number(stage)}";

    private static string RelayedName(int stage) => $"relayed-{SqlText.Number(stage)}";

    private static string Name(int stage) => $"layout-{SqlText.Number(stage)}";
}
