using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The task that trains trees or a linear model.</summary>
public sealed class EstimatorActivities(
    TrainingWorkspace workspace, SampleStore samples, TrainingBlobs blobs, IObjectStore store, TimeProvider time)
{
    /// <summary>Trains the model of a run from start to end. If it runs twice, it writes the same model.</summary>
    [Function(nameof(TrainEstimator))]
    public Task<EpochOutcome> TrainEstimator([ActivityTrigger] RoundTask task, CancellationToken cancellationToken) => JobTask.GuardAsync(
        store, time, task.Run.JobId, "train", token => TrainAsync(task.Run, token),
        TrainingFaults.Describe, error => new EpochOutcome(null, error), cancellationToken);

    private async Task<EpochOutcome> TrainAsync(JobRun run, CancellationToken cancellationToken)
    {
        var job = await workspace.OpenAsync(run, cancellationToken);
        var update = new LiveProgress.Update(0);
        await using var progress = new LiveProgress(store, time, run, () => Volatile.Read(ref update), cancellationToken);
        return new EpochOutcome(await new EstimatorTrainer(samples, blobs, time).TrainAsync(job, Show, cancellationToken));

        void Show(EpochReport report) => Volatile.Write(
            ref update, new LiveProgress.Update(report.Epoch, $"{job.Spec.Model.Algorithm} · validation {report.Loss:0.0000}"));
    }
}
