using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The activities of a command job. Each may run twice; its outputs count once.</summary>
public sealed class CommandActivities(IServiceProvider services, IObjectStore store, TimeProvider time)
{
    /// <summary>Pins the inputs, and takes over what an earlier job has completed.</summary>
    [Function(nameof(PlanCommand))]
    public async Task<CommandShape> PlanCommand([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        return await GuardAsync(run, "plan", (_, token) => Get<CommandPreparer>().PrepareAsync(run with { StartedAt = null }, token),
            error => new CommandShape(0, 0, 0, 0, 0, [], error), cancellationToken);
    }

    /// <summary>Runs a range of an array job's tasks.</summary>
    [Function(nameof(RunCommandTasks))]
    public Task<RangeReport> RunCommandTasks([ActivityTrigger] TaskRange range, CancellationToken cancellationToken) => GuardAsync(
        range.Run, $"run/{range.First}", (log, token) => Get<ProgramAdmission>().RunAsync(
            range.Slot, $"range-{range.First}", isPlaced: false, () => Get<ArrayRunner>().RunAsync(range, log, token),
            refusal => new RangeReport(range.First, 0, 0, 0) { Refusal = refusal }, token),
        error => new RangeReport(range.First, 0, 0, 0, error), cancellationToken);

    /// <summary>Chooses the members and the checkpoint for a gang's next attempt.</summary>
    [Function(nameof(PlaceGang))]
    public Task<GangPlaces> PlaceGang([ActivityTrigger] GangTask task, CancellationToken cancellationToken) => GuardAsync(
        task.Run, "place", (_, token) => Get<GangPlacer>().PlaceAsync(task, token), error => new GangPlaces([], error), cancellationToken);

    /// <summary>Runs the ranks of one host.</summary>
    [Function(nameof(RunGangHost))]
    public Task<GangReport> RunGangHost([ActivityTrigger] GangTask task, CancellationToken cancellationToken) => GuardAsync(
        task.Run, $"host {task.Host}", (log, token) => Get<ProgramAdmission>().RunAsync(
            task.Slot, $"host-{task.Host}", isPlaced: task.Address is not null, () => Get<GangHost>().RunAsync(task, log, token),
            refusal => new GangReport(GangOutcome.NotStarted) { Refusal = refusal }, token),
        error => new GangReport(GangOutcome.Failed, error), cancellationToken);

    /// <summary>Commits the outputs and writes the result, or says why the job has failed.</summary>
    [Function(nameof(CommitCommand))]
    public Task<CommandOutcome> CommitCommand([ActivityTrigger] CommandEnd end, CancellationToken cancellationToken) => GuardAsync(
        end.Run, "commit", (_, token) => Get<CommandCommitter>().CommitAsync(end, token),
        error => new CommandOutcome(null, error), cancellationToken);

    private T Get<T>()
        where T : notnull => services.GetRequiredService<T>();

    private async Task<T> GuardAsync<T>(
        JobRun run, string name, Func<TaskLog, CancellationToken, Task<T>> work, Func<JobError, T> failed, CancellationToken ct)
    {
        await using var log = new TaskLog(services.GetService<IJobObserver>(), run.JobId);
        return await JobTask.GuardAsync(store, time, run.JobId, name, token => work(log, token), CommandException.Describe, failed, ct);
    }
}
