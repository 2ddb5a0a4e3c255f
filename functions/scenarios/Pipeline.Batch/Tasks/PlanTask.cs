using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>One attempt to begin a job: it plans it, stores the plan, and returns its shape.</summary>
internal sealed class PlanTask(
    JobSpecs specs, BatchPlanner planner, JobPlans plans, BatchPublisher publisher, TaskSessions sessions, TimeProvider time)
{
    // A custom status may have 16 KB.
    private const int MaxStagesShown = 50;

    // Several sub-orchestrations start tasks faster than one, as far as the task hub has partitions. With three on each of its
    // eight, none idles while a chunk starts or ends. Each needs enough tasks at a time to balance slow ones.
    private const int MaxChunksAtOnce = 24;
    private const int MinTasksPerChunk = 10;

    private readonly IObjectStore _store = publisher.Store;
    private readonly DatasetCatalog _catalog = publisher.Datasets.ForStatement();

    private enum PlanOrigin
    {
        Here,
        Submission,
        EarlierAttempt,
    }

    /// <summary>Whether it runs in the request that has just validated the job.</summary>
    public bool IsInRequest { get; init; }

    /// <summary>How many sub-orchestrations of a wide stage run at a time on a shared task hub.</summary>
    public static int ChunksAtOnce(int parallelTasks) => Math.Clamp(parallelTasks / MinTasksPerChunk, 1, MaxChunksAtOnce);

    /// <param name="run">The job.</param>
    /// <param name="mayCommit">Whether the caller runs the final task of a small statement itself.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <returns>The shape, and what that final task needs; null if the orchestrator is to run it.</returns>
    public async Task<(BatchShape Shape, FirstAttempt? First)> RunAsync(JobRun run, bool mayCommit, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        DataFlow.EnterJob(run.JobId);
        var preparing = PrepareAsync(run, ct);
        run = run with { StartedAt = null };
        try
        {
            if (await RunMarkers.FindRemainderAsync(_store, run, ct) is { } remainder) return (remainder, null);
            var spec = await specs.ReadAsync(run.JobId, ct);
            if (IsInRequest && spec.Catalog is { } admission) _catalog.Relations.AdoptProbesOf(admission.Relations);
            var (plan, origin) = await MakePlanAsync(spec, run, findsEarlier: mayCommit, ct);
            await preparing;
            if (plan.AttemptLimit is not null)
            {
                var firstPlanMs = watch.ElapsedMilliseconds;
                if (mayCommit && await TryOneTaskAsync(plan, run, origin, ct) is var (whole, attempt))
                    return (await FinishAsync(whole, run, firstPlanMs, ct), attempt);
                plan = await planner.PlanAsync(spec.Once(BatchSpec.Read) with { SkipsOneTaskAttempt = true }, _catalog, run.JobId, ct);
            }

            if (plan.Stages.Count > 0 && TaskSessions.IsLocal(_store, plan))
                plan = plan with { Cores = Math.Min(plan.Options.ParallelTasks, TaskSessions.Cores) };
            var planMs = watch.ElapsedMilliseconds;
            var (stored, first) = mayCommit && origin != PlanOrigin.EarlierAttempt
                ? await new SmallWriter(publisher, plans, sessions, time)
                    .StoreAsync(plan, run, _catalog.Relations, origin == PlanOrigin.Here, ct)
                : (await plans.WriteAsync(run, plan, ct), null);
            return (await FinishAsync(stored, run, planMs, ct), first);
        }
        catch (Exception e)
        {
            if (await ConfidentialErrors.DescribeAsync(_store, run.JobId, e, "plan", JobFaults.Describe) is { } error)
                return (new BatchShape([], 1, watch.ElapsedMilliseconds, error), null);
            throw;
        }
        finally
        {
            await preparing;
        }
    }

    // These requests do not depend on the plan, so they run beside those of the planner. A request's job has had no earlier run.
    private Task PrepareAsync(JobRun run, CancellationToken ct) => Task.WhenAll(
        IsInRequest ? Task.CompletedTask : JobCancellation.ForgetAsync(_store, run.JobId, run.StartedAt, ct),
        IGuardedStore.PrefetchAsync(_store, JobFiles.Container, JobFiles.Spec(run.JobId), ct),
        AccessContext.FindUserAsync(ct));

    // The run's own commit may have made the spec invalid.
    private async Task<(BatchPlan Plan, PlanOrigin Origin)> MakePlanAsync(JobSpec spec, JobRun run, bool findsEarlier, CancellationToken ct)
    {
        if (run.Restarts > 0 && await plans.FindAsync<BatchPlan>(run, "plan", ct) is { } earlier)
            return (earlier, PlanOrigin.EarlierAttempt);
        if (spec.Find<BatchPlan>() is { } admitted) return (admitted, PlanOrigin.Submission);
        try
        {
            return (await planner.PlanAsync(spec.Once(BatchSpec.Read), _catalog, run.JobId, ct), PlanOrigin.Here);
        }
        catch (Exception e) when (findsEarlier && e is SpecException or StorageException { IsTransient: false })
        {
            if (await plans.FindAsync<BatchPlan>(run, "plan", ct) is { } stored) return (stored, PlanOrigin.EarlierAttempt);
            throw;
        }
    }

    // Null if no plan is stored yet, because the query has failed or taken too long.
    private async Task<(BatchPlan Stored, FirstAttempt? First)?> TryOneTaskAsync(
        BatchPlan plan, JobRun run, PlanOrigin origin, CancellationToken ct)
    {
        // The request that submitted the job may have tried already.
        if (!IsInRequest && await plans.FindAsync<BatchPlan>(run, "plan", ct) is { } earlier) return (earlier, null);
        var isJustResolved = IsInRequest || origin == PlanOrigin.Here;
        var result = await new OneTaskAttempt(_store, publisher.Inputs, sessions, time).TryRunAsync(plan, run, isJustResolved, ct);
        if (result is null) return null;
        FirstAttempt? first = null;
        try
        {
            (var stored, first) = await new FirstAttempts(publisher, plans, time).StoreAsync(plan, run, ct);
            return (stored, first is null ? null : first with { Result = result });
        }
        finally
        {
            if (first is null) result.Dispose();
        }
    }

    private async Task<BatchShape> FinishAsync(BatchPlan stored, JobRun run, long planMs, CancellationToken ct)
    {
        if (PlanOutline.IsNeededFor(stored)) await new PlanOutline(plans).WriteAsync(stored, run, ct);
        return ShapeOf(stored, run, planMs);
    }

    private BatchShape ShapeOf(BatchPlan plan, JobRun run, long planMs)
    {
        var shown = PlanExplanation.Stages(plan).Select(s => new StageProgress(s.Name, s.DependsOn, 0, s.Tasks)).ToList();
        var stages = plan.Graph.Select((stage, index) => stage.Shape with
        {
            DependsOn = plan.DependenciesOf(index),
            Probes = StageBundles.ProbesOf(plan, index),
            ReadsOutline = stage is BlockStage or SortStage && PlanOutline.IsNeededFor(plan),
        });
        var isRemote = _store.LocalPath(JobFiles.Container, JobFiles.Spec(run.JobId)) is null;
        return new BatchShape(
            [.. stages], plan.Options.ParallelTasks, planMs, Plan: shown.Count <= MaxStagesShown ? shown : null,
            Shuffles: plan.Stages.Count > 0 || plan.Output is not null,
            Races: isRemote)
        {
            MinChunks = isRemote ? ChunksAtOnce(plan.Options.ParallelTasks) : 0,
        };
    }
}
