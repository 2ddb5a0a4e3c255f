using System.Text.Json;
using System.Threading.Channels;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>
/// Trains an estimator in one task, with early stopping. It writes the same blobs as a network's epochs: a report for each validated
/// step, and the model and the predictions of the best one.
/// </summary>
internal sealed class EstimatorTrainer(SampleStore samples, TrainingBlobs blobs, TimeProvider time)
{
    /// <summary>The bytes that a task may use.</summary>
    public long MemoryLimit { get; init; } = EstimatorMemory.DefaultLimit;

    /// <summary>Trains, and returns the report of the last step.</summary>
    /// <exception cref="TrainingException">The rows do not fit into memory.</exception>
    public async Task<EpochReport> TrainAsync(TrainingJob job, Action<EpochReport> onReport, CancellationToken cancellationToken)
    {
        EstimatorMemory.Check(job, MemoryLimit);
        var training = await LoadAsync(job, job.Index.Shards, cancellationToken);
        var validation = await LoadAsync(job, job.Index.Validation, cancellationToken);

        var reports = Channel.CreateUnbounded<EpochReport>();
        var writing = WriteReportsAsync(job.Run, reports.Reader, onReport, cancellationToken);
        FitResult result;
        try
        {
            // On a thread of its own: OpenMP keeps a team of threads for each thread that has called it.
            result = await Task.Factory.StartNew(
                () => Fit(job, training, validation, reports.Writer, cancellationToken),
                cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            reports.Writer.Complete();
            await writing;
        }
        await blobs.WriteAsync(job.Run.EpochState(result.Last.Best), result.Model, cancellationToken);
        await blobs.WriteAsync(job.Run.Predictions(result.Last.Best, 0), result.Predictions.ToBytes(), cancellationToken);
        return result.Last;
    }

    public static FeatureEncoder EncoderOf(TrainingSpec spec, Scaling scaling) =>
        spec.Model.Algorithm == Algorithms.Trees ? new TreeEncoder(spec.Data) : new ScaledEncoder(spec.Data, scaling);

    public static ILearner LearnerOf(TrainingSpec spec, LabelledRows training, LabelledRows validation) =>
        spec.Model.Algorithm == Algorithms.Trees
            ? new TreeLearner(spec, training, validation)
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

    private async Task<LabelledRows> LoadAsync(TrainingJob job, IReadOnlyList<DataShard> shards, CancellationToken cancellationToken)
    {
        var data = job.Spec.Data;
        var scaling = job.Index.Scaling;
        var encoder = EncoderOf(job.Spec, scaling);
        var targets = new float[shards.Sum(shard => shard.Count())];
        var inputs = new SparseMatrix((int)(targets.Length * EstimatorMemory.EntriesPerRow(data)));
        var row = 0;
        foreach (var piece in shards.SelectMany(shard => shard.Pieces))
        {
            var loaded = await samples.LoadAsync(job.Plan, job.Run, new DataShard("", [piece]), cancellationToken);
            for (var sample = 0; sample < loaded.Count; sample++)
            {
                encoder.Encode(loaded, sample, inputs);
                targets[row++] = (float)((loaded.Labels[sample] - scaling.LabelMean) / scaling.LabelDeviation);
            }
        }
        return new LabelledRows(inputs, encoder.Width, targets);
    }

    private FitResult Fit(
        TrainingJob job, LabelledRows training, LabelledRows validation, ChannelWriter<EpochReport> reports,
        CancellationToken cancellationToken)
    {
        var spec = job.Spec;
        var objective = new Objective(spec);
        using var learner = LearnerOf(spec, training, validation);
        EpochReport? last = null;
        (LearnerState State, Predictions Predictions) best = default;
        do
        {
            var step = last is null ? 1 : NextStep(spec, last, training.Targets.Length);
            var started = time.GetTimestamp();
            var state = learner.TrainTo(step, cancellationToken);
            var seconds = time.GetElapsedTime(started).TotalSeconds;
            var loss = objective.Sum(state.Scores, validation.Targets);
            if (!double.IsFinite(loss + state.TrainLoss))
                throw new TrainingException($"Training diverged: the loss of step {step} is not finite.", "Look for extreme values.");
            var scores = Array.ConvertAll(state.Scores, score => (float)score);
            var predictions = Estimator.ToPredictions(objective.Classes, validation.Targets, scores, job.Index.Scaling, loss);
            last = EpochRunner.Evaluate(spec, step, predictions, last) with
            {
                TrainLoss = state.TrainLoss,
                LearningRate = spec.Optimizer.LearningRate,
                Samples = (long)training.Targets.Length * (step - (last?.Epoch ?? 0)),
                Seconds = seconds,
            };
            if (last.Best == step)
                best = (state, predictions);
            reports.TryWrite(last);
        }
        while (!last.Stop && last.Epoch < spec.Epochs);
        return new FitResult(last, best.State!.Save(), best.Predictions!);
    }

    // Later steps change less, so they are validated less often: about 50 times in 1,000 steps.
    private static int NextStep(TrainingSpec spec, EpochReport last, int rows)
    {
        // On many rows, validation is expensive, and a few rounds too many do not overfit.
        var minInterval = spec.Model.Trees is null ? 1 : Math.Min(rows / 100_000, 10);
        var interval = Math.Clamp(Math.Max(minInterval, last.Epoch / 8), 1, Math.Max(1, last.Best + spec.Stopping!.Patience - last.Epoch));
        return Math.Min(last.Epoch + interval, spec.Epochs);
    }

    private sealed record FitResult(EpochReport Last, byte[] Model, Predictions Predictions);
}
