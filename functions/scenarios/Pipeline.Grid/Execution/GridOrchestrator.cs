using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Grid.State;
using Pipeline.Jobs;

namespace Pipeline.Grid;

/// <summary>
/// Looks after a grid job: it splits the input, and then, whenever results came or a deadline has passed, has results compared and
/// canonical ones put into the job's result. It sees names and counts only, and cuts its history again and again.
/// </summary>
public static class GridOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "GridJob";

    /// <summary>The event that tells of results to look at.</summary>
    public const string ProgressEvent = "Progress";

    private const int StepsPerHistory = 40;
    private const int UnitsPerTask = 256;

    // A word of results may be lost with the host that was to pass it on; so it looks by itself, too.
    private static readonly TimeSpan LooksEvery = TimeSpan.FromSeconds(30);

    // The log's clock may be behind this one: a deadline that has passed here has not passed there.
    private static readonly TimeSpan LeastPause = TimeSpan.FromSeconds(1);

    private static readonly TaskOptions Retries = TaskOptions.FromRetryPolicy(
        new RetryPolicy(8, TimeSpan.FromSeconds(1), backoffCoefficient: 2, maxRetryInterval: TimeSpan.FromMinutes(1)));

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput?> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, GridInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var progress = new GridProgress(context);
        var state = job.State;
        var doing = "split";
        try
        {
            state ??= await SplitAsync(context, job, progress);
            var isResumed = state.Shape.Table is not null && job.Restarts?.Count > 0;
            if (isResumed && job.State is null)
                state = await context.CallActivityAsync<GridJobState>(nameof(GridActivities.ResumeGrid), state, Retries);
            var woken = context.WaitForExternalEvent<bool>(ProgressEvent);
            for (var steps = 0; steps < StepsPerHistory; steps++)
            {
                doing = "advance";
                var advance = new GridAdvance(state.Run, state.Shape) { NextPart = isResumed ? state.Parts : null };
                var step = await context.CallActivityAsync<GridStep>(nameof(GridActivities.AdvanceGrid), advance, Retries);
                if (step.Error is { } lost)
                    throw progress.Fail(lost);
                // At the first look, volunteers have not had the time to ask.
                progress.Show(state.Shape, step, job.State is null && steps == 0 ? null : step.Standstill);
                // Only the units that are assimilated tell their reasons.
                if (step.Counts.Failed > state.Shape.MaxFailedUnits && state.Failures.Count > 0)
                {
                    var advice = $"The spec allows {state.Shape.MaxFailedUnits}. Fix the cause, or raise maxFailedUnits.";
                    throw progress.Fail(new JobError(DescribeFailures(state, step.Counts), "compute", state.Failures[0], advice));
                }
                if (step.Finished)
                    return await FinishAsync(context, state, step, progress);
                doing = "validate";
                await Task.WhenAll(step.Validate.Chunk(UnitsPerTask).Select(units =>
                    context.CallActivityAsync<int>(nameof(GridActivities.ValidateGridUnits), new GridUnits(state.Run, units), Retries)));
                doing = "assimilate";
                if (step.Assimilate.Count > 0)
                    state = await AssimilateAsync(context, state, step, progress);
                if (step.Validate.Count + step.Assimilate.Count == 0)
                    woken = await WaitAsync(context, woken, step.NextDeadline);
            }
            context.ContinueAsNew(job with { State = state }, preserveUnprocessedEvents: true);
            return null;
        }
        catch (TaskFailedException e)
        {
            var error = JobOrchestration.ErrorOf(e, doing, "Failed after eight attempts. Once the cause is fixed, submit the job again.");
            await CloseAsync(context, state);
            throw progress.Fail(error);
        }
        catch (JobFailedException)
        {
            await CloseAsync(context, state);
            throw;
        }
    }

    private static async Task<GridJobState> SplitAsync(TaskOrchestrationContext context, GridInput job, GridProgress progress)
    {
        progress.Splitting();
        var first = context.StartRun(job.Id, job.RunSeed, job.SubmittedAt);
        var run = new JobRun(job.Id, first.Run[..6]);
        var shape = await context.CallActivityAsync<GridShape>(
            nameof(GridActivities.SplitGrid), run with { StartedAt = first.StartedAt }, Retries);
        if (shape.Error is not { } refused)
            return new GridJobState(run, shape);
        await CloseAsync(context, new GridJobState(run, shape));
        throw progress.Fail(refused);
    }

    private static async Task<GridJobState> AssimilateAsync(TaskOrchestrationContext context, GridJobState state, GridStep step, GridProgress progress)
    {
        var part = await context.CallActivityAsync<PartReport>(nameof(GridActivities.AssimilateGridUnits), new GridUnits(state.Run, step.Assimilate, state.Parts), Retries);
        return part.Error is { } error ? throw progress.Fail(error) : state.With(part);
    }

    // Until results came, a deadline has passed, or it is time to look again.
    private static async Task<Task<bool>> WaitAsync(TaskOrchestrationContext context, Task<bool> woken, DateTimeOffset? deadline)
    {
        var now = context.CurrentUtcDateTime;
        var until = now + LooksEvery;
        if (deadline is { } due && due.UtcDateTime < until)
            until = due.UtcDateTime > now + LeastPause ? due.UtcDateTime : now + LeastPause;
        using var stop = new CancellationTokenSource();
        var timer = context.CreateTimer(until, stop.Token);
        await Task.WhenAny(woken, timer);
#pragma warning disable CA1849 // An orchestrator awaits nothing but its context, not even this.
        if (!timer.IsCompleted)
            stop.Cancel();
#pragma warning restore CA1849
        return woken.IsCompleted ? context.WaitForExternalEvent<bool>(ProgressEvent) : woken;
    }

    private static async Task<JobOutput> FinishAsync(
        TaskOrchestrationContext context, GridJobState state, GridStep last, GridProgress progress)
    {
        var counts = last.Counts;
        if (state.Columns is null)
        {
            throw progress.Fail(new JobError(
                $"All {counts.Units:N0} work units failed.{(state.Reason is null ? "" : $" One failed with: {state.Reason}")}", "compute", state.Failures.Count > 0 ? state.Failures[0] : null, "See the list for the reasons: hosts failed, disagreed, or did not respond."));
        }
        if (counts.Failed > 0 && state.Shape.NeedsAllUnits)
        {
            var advice = FormattableString.Invariant(
                $"Fix the cause, or to accept a result without their rows, set maxFailedUnits to {counts.Failed} or more.");
            var list = state.Failures.Count > 0 ? state.Failures[0] : null;
            throw progress.Fail(new JobError(DescribeFailures(state, counts), "compute", list, advice));
        }
        await CloseAsync(context, state);
        var output = new JobOutput(
            state.Columns, JobFiles.Results, state.Files, state.FileCount, last.Correction?.Rows ?? state.Rows,
            last.Correction?.Bytes ?? state.Bytes, GridProgress.Statistics(counts, last.Correction?.Units ?? 0),
            state.Failures.Count > 0 ? state.Failures : null);
        return counts.Failed == 0 ? output : output with
        {
            Warnings = [$"Warning: {DescribeFailures(state, counts)}", "Their rows are missing."],
        };
    }

    private static string DescribeFailures(GridJobState state, Tally counts) =>
        $"{counts.Failed:N0} of {state.Shape.Units:N0} work units failed. "
        + (state.Reason is null ? "Their hosts disagreed, or did not respond." : $"One failed with: {state.Reason}");

    private static Task CloseAsync(TaskOrchestrationContext context, GridJobState? state) =>
        state is null ? Task.CompletedTask : context.CallActivityAsync(nameof(GridActivities.CloseGrid), state.Run, Retries);
}
