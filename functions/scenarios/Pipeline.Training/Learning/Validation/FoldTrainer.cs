namespace Pipeline.Training;

/// <summary>Trains a job's model again in memory, on other rows. It keeps the settings, and the length that validation chose.</summary>
/// <param name="job">The job.</param>
/// <param name="epoch">The epoch, round or step of its model.</param>
internal sealed class FoldTrainer(TrainingJob job, int epoch)
{
    // What one fold may cost: about a few seconds of one core.
    private const int MaxSteps = 1_000;
    private const double MaxNetworkProducts = 3e10;
    private const double MaxTreeEntries = 2e9;

    private int Steps => (int)Math.Min((long)epoch * job.Index.StepsPerEpoch, MaxSteps);

    /// <summary>Whether that is possible, and cheap, for some number of rows.</summary>
    public bool CanTrain(int rows)
    {
        var (model, data) = (job.Spec.Model, job.Spec.Data);
        if (model.IsEstimator)
            return rows * EstimatorMemory.EntriesPerRow(data) * epoch * Estimator.OutputsFor(data.Label.Classes.Count) <= MaxTreeEntries;
        return job.IsSynchronous && model is { From: null, Weights: null, Program: null }
            && (double)Steps * Math.Min(rows, job.Spec.BatchSize) * job.Network.WeightCount <= MaxNetworkProducts;
    }

    /// <summary>Trains on some rows, and predicts others.</summary>
    public Predictions TrainAndPredict(Samples training, Samples test, CancellationToken ct)
    {
        var features = job.Spec.Data.Features.Select((feature, i) => feature is { Clips: true, Max: not null }
            ? feature with { Max = training.Column(i).Where(double.IsFinite).DefaultIfEmpty(feature.Max.Value).Max() } : feature);
        var spec = job.Spec with { Data = job.Spec.Data with { Features = [.. features] } };
        return spec.Model.IsEstimator ? WithEstimator(spec, training, test, ct) : WithNetwork(spec, training, test, ct);
    }

    private Predictions WithEstimator(TrainingSpec spec, Samples training, Samples test, CancellationToken ct)
    {
        var scaling = job.Index.Scaling;
        var encoder = EstimatorTrainer.EncoderOf(spec, scaling);
        using var learner = EstimatorTrainer.LearnerOf(spec, Encode(training), Encode(test));
        var scores = Array.ConvertAll(learner.TrainTo(epoch, ct).Scores, score => (float)score);
        return Estimator.ToPredictions(spec.Data.Label.Classes.Count, new float[test.Count], scores, scaling, 0);

        LabelledRows Encode(Samples samples)
        {
            var inputs = new SparseMatrix();
            for (var row = 0; row < samples.Count; row++) encoder.Encode(samples, row, inputs);
            var targets = samples.Labels.Select(label => (float)((label - scaling.LabelMean) / scaling.LabelDeviation));
            return new LabelledRows(inputs, encoder.Width, [.. targets]);
        }
    }

    private Predictions WithNetwork(TrainingSpec spec, Samples training, Samples test, CancellationToken ct)
    {
        var batches = new BatchMaker(spec.Data, job.Index.Scaling);
        using var replica = new Replica(spec, job.Network, TrainState.First(spec, job.Network));
        var order = Enumerable.Range(1, Steps).SelectMany(pass => new SeededRandom((ulong)pass).Permutation(training.Count));
        foreach (var (step, rows) in order.Chunk(Math.Min(spec.BatchSize, training.Count)).Take(Steps).Index())
        {
            ct.ThrowIfCancellationRequested();
            var (inputs, targets) = batches.Make(training, rows, 0, null);
            var rate = spec.Optimizer.LearningRate * spec.Schedule.At((double)epoch * step / Steps, spec.Epochs);
            replica.Step(replica.Gradient(inputs, targets, batches.Shape(rows.Length), 0, (ulong)step), step + 1, rate);
        }

        var scores = replica.Predict(batches, test, ct).SelectMany(batch => batch.Outputs);
        return Predictions.Of(spec.Loss, spec.Outputs(), new float[test.Count], [.. scores], job.Index.Scaling, 0);
    }
}
