using Microsoft.Azure.Functions.Worker;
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

    /// <summary>Ends results whose deadline has passed, registers the next units, and tells what is to be done.</summary>
    [Function(nameof(AdvanceGrid))]
    public Task<GridStep> AdvanceGrid([ActivityTrigger] GridAdvance task, CancellationToken cancellationToken) => engine.AdvanceAsync(task.Job, task.Shape, cancellationToken);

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
                return await engine.AssimilateAsync(task, cancellationToken);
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
}
