using Microsoft.Azure.Functions.Worker;
using Pipeline.Grid.State;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>The tasks of a grid job. Each gives the same when it runs twice.</summary>
public sealed class GridActivities(GridEngine engine, IObjectStore store, TimeProvider time)
{
    /// <summary>Splits the input into work units.</summary>
    [Function(nameof(SplitGrid))]
    public async Task<GridShape> SplitGrid([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        run = run with { StartedAt = null };
        return await JobTask.GuardAsync(store, time, run.JobId, "split", token => engine.SplitAsync(run, token), GridFaults.Describe, error => new GridShape(0, 0, error), cancellationToken);
    }

    /// <summary>Finds how far a job was before its restart.</summary>
    [Function(nameof(ResumeGrid))]
    public Task<GridJobState> ResumeGrid([ActivityTrigger] GridJobState start, CancellationToken cancellationToken) =>
        engine.ResumeAsync(start, cancellationToken);

    /// <summary>Ends results whose deadline has passed, registers the next units, and tells what is to be done.</summary>
    [Function(nameof(AdvanceGrid))]
    public Task<GridStep> AdvanceGrid([ActivityTrigger] GridAdvance task, CancellationToken cancellationToken) => UnlessCancelledAsync(
        task.Job, "advance", () => engine.AdvanceAsync(task, cancellationToken), step => step.Error,
        error => new GridStep(Tally.None, [], [], false, null, error), cancellationToken);

    /// <summary>Compares results.</summary>
    [Function(nameof(ValidateGridUnits))]
    public Task<int> ValidateGridUnits([ActivityTrigger] GridUnits task, CancellationToken cancellationToken) =>
        JobTask.ObserveAsync(task.Job.JobId, "validate", _ => engine.ValidateAsync(task, cancellationToken));

    /// <summary>Writes a part of the result.</summary>
    [Function(nameof(AssimilateGridUnits))]
    public Task<PartReport> AssimilateGridUnits([ActivityTrigger] GridUnits task, CancellationToken cancellationToken) =>
        JobTask.ObserveAsync(task.Job.JobId, "assimilate", async report =>
        {
            try
            {
                return await UnlessCancelledAsync(
                    task.Job, "assimilate", () => engine.AssimilateAsync(task, cancellationToken), part => part.Error,
                    error => new PartReport(null, 0, 0, null, Error: error), cancellationToken);
            }
            catch (Exception e) when (GridFaults.Describe(e, "assimilate") is { } error)
            {
                report(error);
                return new PartReport(null, 0, 0, null, Error: error);
            }
        });

    /// <summary>Closes the job.</summary>
    [Function(nameof(CloseGrid))]
    public Task CloseGrid([ActivityTrigger] JobRun run, CancellationToken cancellationToken) => engine.CloseAsync(run, cancellationToken);

    // On a busy task hub, a cancelled job's cleanup can overtake the termination of its orchestration, and remove what a task needs.
    // These tasks are frequent, so they look for the cancellation only when they fail.
    private async Task<T> UnlessCancelledAsync<T>(
        JobRun run, string name, Func<Task<T>> work, Func<T, JobError?> errorOf, Func<JobError, T> failed, CancellationToken token)
    {
        try
        {
            var result = await work();
            if (errorOf(result) is null || !await JobCancellation.IsMarkedAsync(store, run.JobId, token))
                return result;
        }
        catch (Exception) when (!token.IsCancellationRequested)
        {
            if (!await JobCancellation.IsMarkedAsync(store, run.JobId, token))
                throw;
        }
        return failed(JobError.Cancellation(name));
    }
}
