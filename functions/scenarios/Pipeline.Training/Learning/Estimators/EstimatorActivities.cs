using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The task that trains trees or a linear model.</summary>
public sealed class EstimatorActivities(
    TrainingWorkspace workspace, SampleStore samples, TrainingBlobs blobs, IObjectStore store, TimeProvider time)
{
    /// <summary>Trains the model of a run from start to end. If it runs twice, it writes the same model.</summary>
    [Function(nameof(TrainEstimator))]
    public Task<EpochOutcome> TrainEstimator([ActivityTrigger] RoundTask task, CancellationToken cancellationToken) => JobTask.GuardAsync(
        store, time, task.Run.JobId, "train", token => TrainAsync(task, token),
        TrainingFaults.Describe, error => new EpochOutcome(null, error), cancellationToken);

    private async Task<EpochOutcome> TrainAsync(RoundTask task, CancellationToken ct)
    {
        var (job, exchange) = (await workspace.OpenAsync(task.Run, ct), workspace.Exchange!);
        var update = new LiveProgress.Update(0);
        await using var progress = task.Worker == 0 ? new LiveProgress(store, time, task.Run, () => Volatile.Read(ref update), ct) : null;
        try
        {
            using var lease = task.Workers > 1 ? await workspace.Workers!.TryLeaseInstanceAsync(ct) : null;
            if (task.Workers > 1 && lease is null)
                return new EpochOutcome(null) { IsDeclined = true };
            await using var channel = await exchange.OpenAsync(task, ct);
            var workers = new WorkerGroup(task, channel, operations => exchange.Watch(task, operations, ct), ct);
            return new EpochOutcome(await new EstimatorTrainer(samples, blobs, time).TrainAsync(job, workers, Show, ct));
        }
        catch (Exception e) when (e is ExchangeException or WorkerAbsentException)
        {
            await exchange.StopAsync(task, ct);
            return new EpochOutcome(null) { Disconnection = (e as ExchangeException)?.Message };
        }
        catch (TrainingException)
        {
            await exchange.StopAsync(task, ct);
            throw;
        }

        void Show(EpochReport report) => Volatile.Write(
            ref update, new LiveProgress.Update(report.Epoch, $"{job.Spec.Model.Algorithm} · validation {report.Loss:0.0000}"));
    }
}
