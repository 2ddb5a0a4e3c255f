using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Runs the tasks of a batch job, each by the type of its stage.</summary>
public sealed class BatchTaskRunner
{
    private readonly IObjectStore _store;
    private readonly BatchPublisher _publisher;
    private readonly PartitionedOutput _partitioned;
    private readonly PartitionLayouts _layouts;
    private readonly RuntimePruner _pruner;
    private readonly SplitBundler _bundler;
    private readonly QueryTasks _queries;
    private readonly Func<BatchPublisher, FinalTask> _final;

    /// <summary>Creates it.</summary>
    public BatchTaskRunner(
        IObjectStore store, BatchInputs inputs, BatchScoring scoring, BatchPublisher publisher, PartitionedOutput partitioned,
        SortedResult sorted, ShuffleStore shuffles, PartitionLayouts layouts, DividedTask divided, TimeProvider time)
    {
        var sessions = Sessions = new TaskSessions(store, time);
        (_store, _publisher, _partitioned, _layouts) = (store, publisher, partitioned, layouts);
        _pruner = new RuntimePruner(inputs, sessions);
        _bundler = new SplitBundler(inputs, layouts);
        Writer = new TaskWriter(store, inputs, scoring, shuffles, sessions);
        _queries = new QueryTasks(Writer, inputs, partitioned, sorted, divided);
        _final = own => new FinalTask(store, inputs, own, _queries, new DriftCheck(store, scoring.Notifier));
    }

    internal TaskWriter Writer { get; }

    internal TaskSessions Sessions { get; }

    /// <summary>Writes to tables for a task, in its job's transaction if there is one. The owner's rights are checked there too.</summary>
    internal BatchPublisher PublisherOf(JobRun run)
    {
        var transaction = run.OpenTransaction();
        AccessContext.Current?.Transaction = transaction;
        return _publisher.In(transaction);
    }

    /// <summary>Decides what the tasks of a stage read.</summary>
    /// <returns>How many these are.</returns>
    public async Task<int> LayOutAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken) =>
        (await DecideAsync(plan, stage, cancellationToken)).Tasks;

    /// <summary>Lays out a stage, and may find that its shuffles need a second level first.</summary>
    internal async Task<StageLayout> DecideAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken)
    {
        var publisher = PublisherOf(stage.JobRun);
        switch (plan.StageOf(stage))
        {
            case RewriteStage:
                return new StageLayout(await publisher.Changes.LayOutAsync(plan, stage.JobRun, cancellationToken));
            case SortRunsStage or CompactStage:
                return new StageLayout(await publisher.Optimizer.LayOutAsync(plan, stage, cancellationToken));
            case ConvertStage:
                return new StageLayout(await ConverterOf(publisher).LayOutAsync(plan, stage.JobRun, cancellationToken));
            case ScanStage { Block.RuntimeFilters.Count: > 0 }:
                var tasks = await _pruner.PruneAsync(plan, stage, cancellationToken);
                plan = await _layouts.KeepAsync(plan, stage, tasks, cancellationToken);
                break;
        }

        return await WithLostAsync(plan, () => _layouts.MakeAsync(plan, stage, cancellationToken), cancellationToken);
    }

    /// <summary>Runs a task of a stage.</summary>
    public async Task<TaskReport> RunStageTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken) =>
        await RunByStageAsync(
            await _layouts.Outline.WithSplitAsync(plan, task, cancellationToken), task, PublisherOf(task.JobRun), cancellationToken);

    private static TableConverter ConverterOf(BatchPublisher publisher) => new(publisher.Datasets, publisher.Tables);

    private Task<TaskReport> RunByStageAsync(
        BatchPlan plan, BatchTaskRef task, BatchPublisher publisher, CancellationToken cancellationToken) => WithLostAsync(
        plan,
        () => plan.StageOf(task) switch
        {
            ReduceStage stage when task.IsRelay => _queries.RelayAsync(plan, task, stage, cancellationToken),
            { Collectors: > 0 } => _queries.CollectAsync(plan, task, cancellationToken),
            BlockStage stage => RunBlockAsync(plan, task, stage, cancellationToken),
            DeriveStage stage => _queries.DeriveAsync(plan, task, stage, cancellationToken),
            SortStage => _queries.SortAsync(plan, task, cancellationToken),
            ResultStage => _queries.RunFinalQueryAsync(plan, task.JobRun, cancellationToken),
            _ => Sessions.WithMemoryAsync(plan, () => RunOutputTaskAsync(plan, task, publisher, cancellationToken), cancellationToken),
        },
        cancellationToken);

    private Task<TaskReport> RunOutputTaskAsync(BatchPlan plan, BatchTaskRef task, BatchPublisher publisher, CancellationToken ct) =>
        plan.StageOf(task) switch
        {
            WriteStage => _partitioned.WriteAsync(plan, task, ct),
            RewriteStage => publisher.Changes.RunTaskAsync(plan, task, ct),
            SortRunsStage or CompactStage => publisher.Optimizer.RunTaskAsync(plan, task, ct),
            ConvertStage => ConverterOf(publisher).RunTaskAsync(plan, task, ct),
            var stage => throw new NotSupportedException($"There are no tasks for a {stage.GetType().Name}."),
        };

    /// <summary>Makes one state of several.</summary>
    public Task<TaskReport> RunMergeTaskAsync(BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken) =>
        _queries.MergeAsync(plan, task, cancellationToken);

    /// <summary>Makes the result, and the dataset that the spec wants written.</summary>
    public Task<BatchOutcome> RunFinalTaskAsync(BatchPlan plan, JobRun run, CancellationToken cancellationToken) =>
        RunFinalTaskAsync(plan, run, null, cancellationToken);

    /// <summary>Runs the final task, perhaps in the activity that has just stored the plan.</summary>
    internal Task<BatchOutcome> RunFinalTaskAsync(BatchPlan plan, JobRun run, FirstAttempt? first, CancellationToken cancellationToken) =>
        _final(first is null ? PublisherOf(run) : _publisher.In(first.Resolved.Transaction)).RunAsync(plan, run, first, cancellationToken);

    /// <summary>Removes what the tasks of a job that failed have left for each other, of its result, and in its output dataset.</summary>
    public Task RemoveRemainsAsync(BatchPlan plan, JobRun run, CancellationToken cancellationToken) =>
        _final(_publisher).RemoveRemainsAsync(plan, run, cancellationToken);

    private async Task<TaskReport> RunBlockAsync(BatchPlan plan, BatchTaskRef task, BlockStage stage, CancellationToken ct)
    {
        var splits = StageBundles.SplitsIn(plan, task);
        var options = plan.Options with { TaskTimeout = plan.Options.TaskTimeout * splits };
        var report = await _queries.RunBlockAsync(plan with { Options = options }, task, stage, ct);
        return report with { Tasks = splits, Bundles = task.IsProbe ? await _bundler.DecideAsync(plan, task, report, ct) : 0 };
    }

    // A shuffle object that is lost is made again by whoever needs it: its task does the same as before.
    private async Task<T> WithLostAsync<T>(BatchPlan plan, Func<Task<T>> work, CancellationToken cancellationToken)
    {
        var lost = new HashSet<BatchTaskRef>();
        while (true)
        {
            try
            {
                return await work();
            }
            catch (LostShuffleException e) when (lost.Add(e.Task))
            {
                // Some readers may have its rows already, and new random values would send them to other partitions.
                if (!e.Task.IsRelay && plan.StageOf(e.Task) is QueryStage { IsRandom: true })
                    throw new StorageException($"{e.Message} It has random values, so it cannot be recomputed. Restart the job.", e);
                await _store.DeleteAsync(JobFiles.Container, BatchFiles.Shuffle(e.Task), cancellationToken);
                var (container, path) = plan.OutputOf(e.Task);
                await _store.DeleteAsync(container, path, cancellationToken);
                await RunStageTaskAsync(plan, e.Task, cancellationToken);
            }
        }
    }
}
