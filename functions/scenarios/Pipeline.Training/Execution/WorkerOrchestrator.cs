using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Calls the activities of a training's workers: on runners if the job requires labels, and otherwise in the task hub.</summary>
internal sealed class WorkerOrchestrator(TaskOrchestrationContext context, TrainingInput input, JobSlots slots, TrainingProgress progress)
    : IDisposable
{
    private RunnerCalls? _runners;

    /// <inheritdoc cref="JobSlots.ReserveAsync"/>
    public Task ReserveAsync(TrainingCursor at) =>
        at.Shape.Site == RunnerSite.Pools ? Task.CompletedTask : slots.ReserveAsync(at.Workers, PeerPolling.TaskDuration.TotalSeconds);

    /// <summary>Runs a call within the job's share of the app's slots. A call on a pool takes none of those.</summary>
    public Task<T> InWindowAsync<T>(TrainingCursor at, int width, Func<Task<T>> call, Func<T, double>? milliseconds = null) =>
        at.Shape.Site == RunnerSite.Pools ? call() : slots.RunAsync(width, call, milliseconds);

    public Task<RoundReport> CallAsync(TrainingCursor at, string activity, IPlacedTask task) =>
        CallAsync(at, activity, task, error => new RoundReport(Error: error));

    public async Task<T> CallAsync<T>(TrainingCursor at, string activity, IPlacedTask task, Func<JobError, T> failed)
        where T : class
    {
        if (_runners is null)
        {
            var share = new JobShare(input.Id, input.Owner?.Name ?? "", input.Priority ?? 0);
            if (RunnerCalls.TemplateOf(context, at.Shape.Site, share, at.Shape.Requires ?? []) is not { } template)
                return await context.CallActivityAsync<T>(activity, task, JobOrchestration.Retries);
            _runners = new RunnerCalls(context, template, () => progress.Waiting(_runners?.WaitNote)) { HasRounds = true };
        }
        return await _runners.CallAsync(activity, task, failed) ?? failed(JobError.Cancellation());
    }

    /// <summary>Withdraws the offers that nobody waits for any more, such as those of workers that have missed a deadline.</summary>
    public Task WithdrawAsync() => _runners?.WithdrawAsync() ?? Task.CompletedTask;

    public void Dispose() => _runners?.Dispose();
}
