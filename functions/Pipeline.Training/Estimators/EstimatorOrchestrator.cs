using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The estimators of an orchestration. Their tasks run while the orchestration drives a network's rounds.</summary>
/// <param name="context">The orchestration.</param>
/// <param name="slots">Its share of the activity slots.</param>
/// <param name="progress">Its status.</param>
/// <param name="best">The best estimator of an earlier history; null for none.</param>
internal sealed class EstimatorOrchestrator(
    TaskOrchestrationContext context, JobSlots slots, TrainingProgress progress, TrainingCursor? best)
{
    private readonly List<(TrainingCursor At, Task<EpochOutcome> Outcome)> _running = [];

    /// <summary>The one with the better validation score; of equal ones the first, which is the simpler.</summary>
    public static TrainingCursor Better(TrainingCursor? first, TrainingCursor second)
    {
        if (first is null)
            return second;
        var sign = Metrics.GreaterIsBetter(first.Shape.Judged!) ? 1 : -1;
        return sign * second.Last!.BestValue > sign * first.Last!.BestValue ? second : first;
    }

    public void Start(TrainingCursor at) => _running.Add((at, slots.RunAsync(_running.Count + 1, () => TrainAsync(at))));

    /// <summary>Fails the job if a task has returned an error.</summary>
    public void ThrowIfFailed()
    {
        foreach (var (_, outcome) in _running)
        {
            if (outcome is { IsCompletedSuccessfully: true } && outcome.Result.Error is { } error)
                throw progress.Fail(error);
        }
    }

    /// <summary>Waits for all tasks, and returns the best estimator; null if the job has none.</summary>
    public async Task<TrainingCursor?> BestAsync()
    {
        foreach (var (at, task) in _running)
        {
            progress.Fitting(at);
            var outcome = await task;
            var last = outcome.Report ?? throw progress.Fail(outcome.Error!);
            best = Better(best, at with { Last = last, Round = last.Epoch, Total = new RoundReport(at.Shape.Samples * last.Epoch) });
        }
        _running.Clear();
        return best;
    }

    private async Task<EpochOutcome> TrainAsync(TrainingCursor at)
    {
        try
        {
            return await context.CallActivityAsync<EpochOutcome>(
                nameof(EstimatorActivities.TrainEstimator), at.Task(0), JobOrchestration.Retries);
        }
        catch (TaskFailedException e)
        {
            return new EpochOutcome(null, JobOrchestration.ErrorOf(e, $"train {at.Shape.Algorithm}"));
        }
    }
}
