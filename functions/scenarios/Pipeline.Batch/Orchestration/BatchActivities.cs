using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The tasks of a batch job. Each writes to a name derived from its place in the plan, so that it can run twice; a task
/// whose output is there already does nothing.</summary>
public sealed class BatchActivities(JobSpecs specs, BatchPlanner planner, JobPlans plans, PartitionLayouts layouts, BatchTaskRunner runner, IObjectStore store, TimeProvider time)
{
    /// <summary>Plans the job and writes the plan. A small statement or query also runs, so that its job is this one activity.</summary>
    [Function(nameof(PlanBatch))]
    public async Task<BatchShape> StartBatch([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        var (shape, first) = await PlanAsync(run, mayCommit: true, cancellationToken);
        if (first is null) return shape;
        using var result = first.Result;
        try
        {
            return shape with { Outcome = await RunFinalAsync(run with { StartedAt = null }, first, cancellationToken) };
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The error is transient, and is in the job's log. The orchestrator runs the final task, with its retries.
            return shape;
        }
    }

    /// <summary>Only plans the job and writes the plan.</summary>
    public async Task<BatchShape> PlanBatch(JobRun run, CancellationToken cancellationToken) =>
        (await PlanAsync(run, mayCommit: false, cancellationToken)).Shape;

    internal Task<(BatchShape Shape, FirstAttempt? First)> PlanAsync(
        JobRun run, bool mayCommit, CancellationToken cancellationToken, bool isInRequest = false) =>
        JobTask.ObserveAsync(run.JobId, "plan", async report =>
        {
            var task = new PlanTask(specs, planner, plans, runner.PublisherOf(run), runner.Sessions, time) { IsInRequest = isInRequest };
            var planned = await task.RunAsync(run, mayCommit, cancellationToken);
            if (planned.Shape.Error is { } error)
                report(error);
            return planned;
        });

    /// <summary>Shares the partitions that a stage reads out among its tasks.</summary>
    [Function(nameof(LayOutPartitions))]
    public Task<StageLayout> LayOutPartitions([ActivityTrigger] BatchTaskRef stage, CancellationToken cancellationToken) =>
        GuardAsync(stage.JobRun, plan => plan.AncestorsOf(stage.Stage).Concat(stage.IsRelay ? [stage.Stage] : []),
            (plan, token) => runner.DecideAsync(plan, stage, token), stage.StageName,
            error => new StageLayout(0, error), cancellationToken);

    /// <summary>Records that a scan has enough rows for its LIMIT, so that a task and all after it do not run.</summary>
    [Function(nameof(StopScan))]
    public async Task<StageLayout> StopScan([ActivityTrigger] BatchTaskRef task, CancellationToken cancellationToken) =>
        await layouts.StopAsync(task, cancellationToken);

    /// <summary>Runs a task of a stage.</summary>
    [Function(nameof(RunStageTask))]
    public Task<TaskReport> RunStageTask([ActivityTrigger] BatchTaskRef task, CancellationToken cancellationToken) => GuardAsync(task, runner.RunStageTaskAsync, cancellationToken);

    /// <summary>Makes one state of up to <see cref="BatchStage.FanIn"/>.</summary>
    [Function(nameof(RunMergeTask))]
    public Task<TaskReport> RunMergeTask([ActivityTrigger] BatchTaskRef task, CancellationToken cancellationToken) => GuardAsync(task, runner.RunMergeTaskAsync, cancellationToken);

    /// <summary>Makes the result.</summary>
    [Function(nameof(RunFinalTask))]
    public Task<BatchOutcome> RunFinalTask([ActivityTrigger] JobRun run, CancellationToken cancellationToken) =>
        RunFinalAsync(run, null, cancellationToken);

    // A first attempt has just checked for a cancellation, while it stored the plan.
    internal Task<BatchOutcome> RunFinalAsync(JobRun run, FirstAttempt? first, CancellationToken cancellationToken) =>
        GuardAsync(run, plan => Enumerable.Range(0, plan.Stages.Count),
            async (plan, token) =>
            {
                if (plan.Stages.Count > 0) await RunMarkers.MarkStagesDoneAsync(store, run, token);
                var warnings = ReadWarnings.Collect();
                var outcome = await runner.RunFinalTaskAsync(plan, run, first, token);
                return outcome with { Report = outcome.Report with { Warnings = warnings.All } };
            }, "final",
            error => new BatchOutcome(new TaskReport(Error: error), [], []), cancellationToken, sharesLooks: first is not null);

    /// <summary>Removes what the tasks of a job that failed have left for each other.</summary>
    [Function(nameof(RemoveBatchRemains))]
    public async Task RemoveBatchRemains([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        var plan = await plans.ReadAsync<BatchPlan>(run, cancellationToken);
        // First, because a full disk has no room for the marker.
        await runner.RemoveRemainsAsync(plan, run, cancellationToken);
        await RunMarkers.MarkFailedAsync(store, run, cancellationToken);
    }

    private Task<TaskReport> GuardAsync(BatchTaskRef task, Func<BatchPlan, BatchTaskRef, CancellationToken, Task<TaskReport>> work, CancellationToken cancellationToken) =>
        GuardAsync(task.JobRun, plan =>
            plan.StageOf(task) is RewriteStage ? [] : plan.AncestorsOf(task.Stage).Append(task.Stage), async (plan, token) =>
        {
            var (container, path) = plan.OutputOf(task);
            var attempts = 0;
            var warnings = ReadWarnings.Collect();
            var report = await OvertakenTask.RunAsync(
                t => work(plan, task with { SkipsLookup = attempts++ == 0 && IsRemote(task.JobId) }, t),
                async t => await store.FindAsync(container, path, t) is not null, time, token);
            return report with { Warnings = warnings.All };
        }, task.ToString(), error => new TaskReport(Error: error), cancellationToken, IsRemote(task.JobId), task.ReadsOutline);

    private bool IsRemote(string jobId) => store.LocalPath(JobFiles.Container, JobFiles.Spec(jobId)) is null;

    private async Task<T> GuardAsync<T>(
        JobRun run, Func<BatchPlan, IEnumerable<int>> laidOut, Func<BatchPlan, CancellationToken, Task<T>> work, string name,
        Func<JobError, T> failed, CancellationToken cancellationToken, bool sharesLooks = false, bool readsOutline = false)
    {
        var plan = await (readsOutline
            ? new PlanOutline(plans).ReadAsync(run, cancellationToken) : plans.ReadAsync<BatchPlan>(run, cancellationToken));
        plan = await layouts.ApplyAsync(plan, run, laidOut(plan), cancellationToken);
        return await JobTask.GuardAsync(
            store, time, run.JobId, name, token => work(plan, token), JobFaults.Describe, failed, cancellationToken, sharesLooks);
    }
}
