using System.Globalization;

namespace Pipeline.Training;

/// <summary>What a training has learnt, ready to be published: a network or an estimator.</summary>
internal abstract class TrainedModel : IDisposable
{
    /// <summary>Its structure, in Markdown.</summary>
    public abstract string Architecture { get; }

    /// <summary>How it was trained, as part of a sentence.</summary>
    public abstract string Settings { get; }

    /// <summary>The library that trained it.</summary>
    public abstract string Software { get; }

    /// <summary>Reads the model of an epoch.</summary>
    /// <exception cref="TrainingException">It is missing or corrupt.</exception>
    public static async Task<TrainedModel> ReadAsync(TrainingJob job, int epoch, TrainingBlobs blobs, CancellationToken cancellationToken)
    {
        var file = await blobs.ReadAsync(job.Run.EpochState(epoch), cancellationToken) ?? [];
        try
        {
            return job.Spec.Model.IsEstimator
                ? new TrainedEstimator(job, epoch, file)
                : new TrainedNetwork(job, TrainState.FromBytes(file));
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new TrainingException($"The weights of epoch {epoch} are missing or corrupt.", "Submit the job again.");
        }
    }

    /// <summary>The content of <see cref="ModelDocument.WeightsFile"/>.</summary>
    public abstract byte[] ToWeights(ModelDocument document);

    /// <summary>The ONNX file; null if it cannot be exported.</summary>
    public abstract byte[]? ToOnnx(ModelDocument document);

    public abstract Predictions Predict(Samples samples, CancellationToken cancellationToken);

    public abstract void Dispose();

    private sealed class TrainedNetwork(TrainingJob job, TrainState state) : TrainedModel
    {
        private Predictor? _predictor;

        public override string Architecture =>
            $"{job.Network.WeightCount:N0} weights:\n\n{string.Join('\n', job.Network.Description.Select(line => $"- {line}"))}";

        public override string Settings => string.Create(CultureInfo.InvariantCulture,
            $"{job.Spec.Strategy.Type}, {job.Spec.Workers} worker{(job.Spec.Workers == 1 ? "" : "s")}, batches of {job.Spec.BatchSize}, "
            + $"{job.Spec.Optimizer.Type} with a learning rate of {job.Spec.Optimizer.LearningRate}");

        public override string Software => $"TorchSharp {TorchLibrary.TorchSharpType.Assembly.GetName().Version}";

        public override byte[] ToWeights(ModelDocument document) =>
            ModelWeights.ToBytes(job.Network, state.Weights, state.Buffers, document);

        public override byte[]? ToOnnx(ModelDocument document) =>
            job.Network.Program is null ? OnnxModel.Write(document, job.Network, state.Weights, state.Buffers) : null;

        public override Predictions Predict(Samples samples, CancellationToken cancellationToken)
        {
            _predictor ??= new Predictor(job.Network, state.Weights, state.Buffers);
            var scores = _predictor.Predict(job.Batches, samples, cancellationToken).SelectMany(batch => batch.Outputs);
            return Predictions.Of(job.Spec.Loss, job.Spec.Outputs(), new float[samples.Count], [.. scores], job.Index.Scaling, 0);
        }

        public override void Dispose() => _predictor?.Dispose();
    }

    private sealed class TrainedEstimator(TrainingJob job, int step, byte[] file) : TrainedModel
    {
        private readonly byte[] _file = file;
        private readonly Estimator _estimator = Estimator.Read(job.Spec.Model, job.Spec.Data, job.Index.Scaling, file);
        private readonly TreeSpec? _trees = job.Spec.Model.Trees;

        public override string Architecture => _estimator.Description;

        public override string Settings => _trees is null
            ? string.Create(CultureInfo.InvariantCulture, $"an L2 penalty of {LinearLearner.PenaltyAt(step):G3}")
            : string.Create(CultureInfo.InvariantCulture, $"{step} rounds with a learning rate of {_trees.LearningRate}, "
                + $"up to {_trees.Leaves} leaves of at least {_trees.MinLeafRows} rows, an L2 penalty of {_trees.L2}");

        public override string Software => _trees is null ? "L-BFGS" : "LightGBM";

        public override byte[] ToWeights(ModelDocument document) => _file;

        public override byte[] ToOnnx(ModelDocument document) => OnnxModel.Write(document, _estimator);

        public override Predictions Predict(Samples samples, CancellationToken cancellationToken) =>
            _estimator.Predict(samples, cancellationToken);

        public override void Dispose()
        {
            // It has only managed memory.
        }
    }
}
