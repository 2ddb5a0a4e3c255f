using System.Text.Json;
using System.Threading.Channels;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>
/// Trains an estimator from start to end, with early stopping. It writes the same blobs as a network's epochs: a report for each
/// validated step, and the model and the predictions of the best one.
/// </summary>
internal sealed class EstimatorTrainer(SampleStore samples, TrainingBlobs blobs, TimeProvider time)
{
    /// <summary>Trains, and returns the report of the last step. All workers get the same model, and the first one writes it.</summary>
    public async Task<EpochReport> TrainAsync(
        TrainingJob job, WorkerGroup workers, Action<EpochReport> onReport, CancellationToken cancellationToken)
    {
        var reports = Channel.CreateUnbounded<EpochReport>();
        var writing = WriteReportsAsync(job.Run, reports.Reader, onReport, cancellationToken);
        FitResult result;
        try
        {
            // On a thread of its own: OpenMP keeps a team of threads for each thread that has called it.
            result = await Task.Factory.StartNew(
                () => Fit(job, workers, reports.Writer, cancellationToken),
                cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            reports.Writer.Complete();
            await writing;
        }
        if (workers.Rank > 0)
            return result.Last;
        await blobs.WriteAsync(job.Run.EpochState(result.Last.Best), result.Model, cancellationToken);
        await blobs.WriteAsync(job.Run.Predictions(result.Last.Best, 0), result.Predictions.ToBytes(), cancellationToken);
        return result.Last;
    }

    public static FeatureEncoder EncoderOf(TrainingSpec spec, Scaling scaling) =>
        spec.Model.Algorithm == Algorithms.Trees ? new TreeEncoder(spec.Data) : new ScaledEncoder(spec.Data, scaling);

    public static ILearner LearnerOf(TrainingSpec spec, LabelledRows training, LabelledRows validation) =>
        spec.Model.Algorithm == Algorithms.Trees
            ? TreeLearner.Of(spec, training, validation)
            : new LinearLearner(new Objective(spec), training, validation);

    private async Task WriteReportsAsync(
        JobRun run, ChannelReader<EpochReport> reports, Action<EpochReport> onReport, CancellationToken cancellationToken)
    {
        await foreach (var report in reports.ReadAllAsync(cancellationToken))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(report, StoredJson.Options);
            await blobs.WriteAsync(run.EpochReport(report.Epoch), json, cancellationToken);
            onReport(report);
        }
    }

    private RowShare ShareOf(TrainingJob job, IReadOnlyList<DataShard> shards, int rank, int workers, CancellationToken ct)
    {
        var pieces = shards.SelectMany(shard => shard.Pieces).ToList();
        var (low, high) = RoundTask.Slices(rank, workers, pieces.Count);
        return new RowShare(samples, job, pieces[low..high], ct);
    }

    private ILearner Load(TrainingJob job, WorkerGroup workers, RowShare validation, CancellationToken ct)
    {
        var training = ShareOf(job, job.Index.Shards, workers.Rank, workers.Size, ct);
        return EstimatorMemory.IsFedInBlocks(job.Plan)
            ? TreeLearner.Of(job, ShareOf(job, job.Index.Shards, 0, 1, ct).ReadSample(), training, validation, workers)
            : LearnerOf(job.Spec, training.ReadAll(), validation.ReadAll());
    }

    private FitResult Fit(TrainingJob job, WorkerGroup workers, ChannelWriter<EpochReport> reports, CancellationToken cancellationToken)
    {
        var (spec, rows) = (job.Spec, job.Index.TrainingCount());
        var objective = new Objective(spec);
        // Nobody loads its share before all have started.
        workers.AllGather<byte>([0]);
        var sharesValidation = job.Index.Validation.Sum(shard => shard.Pieces.Count) >= workers.Size;
        var (rank, size) = sharesValidation ? (workers.Rank, workers.Size) : (0, 1);
        var validation = ShareOf(job, job.Index.Validation, rank, size, cancellationToken);
        using var learner = Load(job, workers, validation, cancellationToken);
        var targets = Gather(validation.Targets);
        EpochReport? last = null;
        (LearnerState State, Predictions Predictions) best = default;
        do
        {
            var step = last is null ? 1 : NextStep(spec, last, rows);
            if (job.Plan.IsStreamed)
                LargeArrays.Collect();
            var started = time.GetTimestamp();
            var state = learner.TrainTo(step, cancellationToken);
            state = state with { Scores = Gather(state.Scores), TrainLoss = workers.AllGather([state.TrainLoss]).Average() };
            var seconds = time.GetElapsedTime(started).TotalSeconds;
            // All go by the first one's, as the last bit may differ between machines.
            var loss = workers.AllGather([objective.Sum(state.Scores, targets)])[0];
            if (!double.IsFinite(loss + state.TrainLoss))
                throw new TrainingException($"Training diverged: the loss of step {step} is not finite.", "Look for extreme values.");
            var scores = Array.ConvertAll(state.Scores, score => (float)score);
            var predictions = Estimator.ToPredictions(objective.Classes, targets, scores, job.Index.Scaling, loss);
            last = EpochRunner.Evaluate(spec, step, predictions, last) with
            {
                TrainLoss = state.TrainLoss,
                LearningRate = spec.Optimizer.LearningRate,
                Samples = rows * (step - (last?.Epoch ?? 0)),
                Seconds = seconds,
            };
            if (last.Best == step)
                best = (state, predictions);
            if (workers.Rank == 0)
                reports.TryWrite(last);
        }
        while (!last.Stop && last.Epoch < spec.Epochs);
        return new FitResult(last, best.State!.Save(), best.Predictions!);

        T[] Gather<T>(T[] own) where T : unmanaged => sharesValidation ? workers.AllGather(own) : own;
    }

    // Later steps change less, so they are validated less often: about 50 times in 1,000 steps.
    private static int NextStep(TrainingSpec spec, EpochReport last, long rows)
    {
        // On many rows, validation is expensive, and a few rounds too many do not overfit.
        var minInterval = spec.Model.Trees is null ? 1 : (int)Math.Min(rows / 100_000, 10);
        var interval = Math.Clamp(Math.Max(minInterval, last.Epoch / 8), 1, Math.Max(1, last.Best + spec.Stopping!.Patience - last.Epoch));
        return Math.Min(last.Epoch + interval, spec.Epochs);
    }

    private sealed record FitResult(EpochReport Last, byte[] Model, Predictions Predictions);
}
