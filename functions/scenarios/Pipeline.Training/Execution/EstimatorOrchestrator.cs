using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The estimators of an orchestration. Their tasks run while the orchestration drives a network's rounds.</summary>
/// <param name="context">The orchestration.</param>
/// <param name="workers">Calls the activities.</param>
/// <param name="progress">Its status.</param>
/// <param name="best">The best estimator of an earlier history; null for none.</param>
internal sealed class EstimatorOrchestrator(
    TaskOrchestrationContext context, WorkerOrchestrator workers, TrainingProgress progress, TrainingCursor? best)
{
    private const int MaxAttempts = 5;

    private readonly List<(TrainingCursor At, Task<EpochOutcome> Outcome)> _running = [];

    /// <summary>The one with the better validation score; of equal ones the first, which is the simpler.</summary>
    public static TrainingCursor Better(TrainingCursor? first, TrainingCursor second)
    {
        if (first is null)
            return second;
        var sign = Metrics.GreaterIsBetter(first.Shape.Judged!) ? 1 : -1;
        return sign * second.Last!.BestValue > sign * first.Last!.BestValue ? second : first;
    }

    public void Start(TrainingCursor at) => _running.Add(
        (at, at.Shape.Transport is not null ? TrainTogetherAsync(at)
            : workers.InWindowAsync(at, _running.Count + 1, () => TrainAsync(at, at.Task(0)))));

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

    // LightGBM has no checkpoints, so workers that lose each other start again.
    private async Task<EpochOutcome> TrainTogetherAsync(TrainingCursor at)
    {
        var transport = at.Shape.Transport!;
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            await workers.ReserveAsync(at);
            var task = at.Task(0) with { Rounds = int.MaxValue, IsDistributed = true, Transport = transport.Current, Attempt = attempt };
            var outcomes = await Task.WhenAll(Enumerable.Range(0, at.Workers).Select(i => PlaceAsync(at, task with { Worker = i })));
            if (outcomes[0].Report is not null)
                return outcomes[0];
            if (Array.Find(outcomes, outcome => outcome.Error is not null) is { } failed)
                return failed;
            if (outcomes.Max(outcome => outcome.Disconnection) is { } reason)
                transport = transport.AfterFailure(reason);
        }
        return new EpochOutcome(null, new JobError(
            $"In {MaxAttempts} attempts, the {at.Workers} workers did not all run to the end together.", "train",
            Advice: "Each needs an instance to itself. Add instances, or train on a random sample with data.sample."));
    }

    private async Task<EpochOutcome> PlaceAsync(TrainingCursor at, RoundTask task)
    {
        var deadline = context.CurrentUtcDateTime + PeerPolling.StartTimeout;
        var outcome = await TrainAsync(at, task);
        while (outcome.IsDeclined && context.CurrentUtcDateTime < deadline)
        {
            await context.CreateTimer(TimeSpan.FromSeconds(1), CancellationToken.None);
            outcome = await TrainAsync(at, task);
        }
        return outcome;
    }

    private async Task<EpochOutcome> TrainAsync(TrainingCursor at, RoundTask task)
    {
        try
        {
            return await workers.CallAsync(at, nameof(EstimatorActivities.TrainEstimator), task, error => new EpochOutcome(null, error));
        }
        catch (TaskFailedException e)
        {
            return new EpochOutcome(null, JobOrchestration.ErrorOf(e, $"train {at.Shape.Algorithm}"));
        }
    }
}
