using System.Numerics;

namespace Pipeline.Training;

/// <summary>What is chosen once the data has been read: the encoding of features, the classes, and the open fields.</summary>
internal sealed record TrainingChoices(
    IReadOnlyList<FeatureSpec> Features, IReadOnlyList<string> Classes, string Loss, IReadOnlyList<string> Metrics,
    int BatchSize, int Epochs, double LearningRate, StoppingSpec? Stopping)
{
    // Optimiser steps: how many a training should have, and how many without improvement end it.
    private const int Steps = 2_000;
    private const int PatienceSteps = 200;
    private const int FineTuningSteps = 300;

    // A higher one would undo what a pretrained network has learnt.
    private const double FineTuningRate = 2e-4;

    // Input values in all samples, below which a second worker costs more than it saves: it may even need another instance.
    private const long MinValuesForTwoWorkers = 1_000_000;

    /// <summary>The number of workers; null keeps the spec's.</summary>
    public int? Workers { get; init; }

    /// <summary>Why that number was chosen; null if nothing was measured.</summary>
    public string? WorkersReason { get; init; }

    /// <summary>The complete settings of trees; null for other models.</summary>
    public TreeSpec? Trees { get; init; }

    /// <summary>What the user should know about the features; null for nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <exception cref="TrainingException">The labels do not suit the spec.</exception>
    public static TrainingChoices Of(TrainingSpec spec, IReadOnlyList<DataReport> reports)
    {
        var classes = InferredLabels.Classes(spec.Data.Label, reports);
        spec.Threshold?.Check(classes);
        var loss = spec.Data.Label.Inferred is not null && classes.Count == 0 ? "mse" : spec.Loss;
        IReadOnlyList<string> metrics = !spec.Open.HasFlag(OpenFields.Metrics) ? spec.Metrics : classes.Count switch
        {
            0 => ["mae", "r2"],
            2 => ["accuracy", "precision", "recall", "f1-binary", "auc"],
            _ => ["accuracy", "f1-macro"],
        };
        if (metrics.Select(m => Training.Metrics.Misfit(m, classes.Count)).FirstOrDefault(m => m is not null) is { } misfit)
            throw new TrainingException(misfit, "Fix 'metrics'.");

        var encodings = new FeatureEncodings(spec, reports);
        // A fine-tuned model encodes its features as its parent does.
        var features = spec.Data.Features.Select((feature, i) => spec.Model.From is null ? WithRange(encodings.Choose(i), i, reports)
            : feature.Min is null ? feature : WithRange(feature, i, reports)).ToList();
        var samples = reports.Sum(r => r.Count);
        if (spec.Model.IsEstimator)
        {
            var trees = spec.Model.Trees?.Complete(samples, Estimator.OutputsFor(classes.Count));
            return new TrainingChoices(
                features, classes, loss, metrics, spec.BatchSize, trees?.Rounds ?? LinearLearner.Steps, trees?.LearningRate ?? 0,
                spec.Stopping ?? StoppingSpec.ForEstimator(spec.Model))
            { Workers = 1, Trees = trees };
        }
        var usualBatch = BatchSizeFor(samples, spec.Data with { Features = features }, spec.Slices);
        var batchSize = spec.Open.HasFlag(OpenFields.BatchSize) ? usualBatch : spec.BatchSize;
        var (epochs, stopping) = (spec.Epochs, spec.Stopping);
        if (spec.Open.HasFlag(OpenFields.Epochs) && IsFineTuning(spec.Model))
        {
            epochs = (int)Math.Clamp(Math.Ceiling(FineTuningSteps / StepsPerEpoch(usualBatch)), 3, 15);
            stopping ??= new StoppingSpec("loss", 3, 1e-4);
        }
        else if (spec.Open.HasFlag(OpenFields.Epochs))
        {
            var perEpoch = StepsPerEpoch(spec.Open.HasFlag(OpenFields.IsTrial) ? usualBatch : batchSize);
            epochs = (int)Math.Clamp(Math.Ceiling(Steps / perEpoch), 10, 200);
            stopping ??= new StoppingSpec("loss", (int)Math.Clamp(Math.Ceiling(PatienceSteps / perEpoch), 5, 20), 1e-4);
        }
        var rate = spec.Open.HasFlag(OpenFields.Rate) ? RateFor(spec, epochs * StepsPerEpoch(batchSize)) : spec.Optimizer.LearningRate;
        return new TrainingChoices(features, classes, loss, metrics, batchSize, epochs, rate, stopping)
        {
            Workers = ChoosesWorkers(spec) && samples * Width(spec.Data with { Features = features }) < MinValuesForTwoWorkers ? 1 : null,
            Warnings = encodings.Warnings.Count > 0 ? encodings.Warnings : null,
        };

        double StepsPerEpoch(int batch) => Math.Ceiling((double)samples / batch / spec.Strategy.Accumulate);
    }

    /// <summary>The spec with these choices.</summary>
    public TrainingSpec Apply(TrainingSpec spec) => spec with
    {
        Data = spec.Data with { Features = Features, Label = spec.Data.Label with { Classes = Classes } },
        Model = spec.Model with { Embeddings = Embeddings() is { Count: > 0 } embeddings ? embeddings : null, Trees = Trees },
        Optimizer = spec.Optimizer with { LearningRate = LearningRate },
        Loss = Loss,
        Metrics = Metrics,
        BatchSize = BatchSize,
        Epochs = Epochs,
        Stopping = Stopping,
        Workers = Workers ?? spec.Workers,
    };

    /// <summary>Whether the data decides the number of workers. With other strategies and encodings, the weights depend on it.</summary>
    public static bool ChoosesWorkers(TrainingSpec spec) => spec.Open.HasFlag(OpenFields.Workers) && spec.IsExact;

    private static bool IsFineTuning(ModelSpec model) => model.Architecture is not null && (model.Weights ?? model.From) is not null;

    private static long Width(DataSpec data) => Math.Max(data.InputShape().Aggregate(1L, (a, b) => a * b), 1);

    private List<EmbeddingSpec> Embeddings() =>
    [
        .. Features.Index().Where(f => f.Item.Embedding > 0).Select(f =>
            new EmbeddingSpec(Features.Take(f.Index).Sum(before => before.Width), f.Item.Categories!.Count + 1, f.Item.Embedding!.Value)),
    ];

    // It includes the range that the feature has from a parent model.
    private static FeatureSpec WithRange(FeatureSpec feature, int index, IReadOnlyList<DataReport> reports)
    {
        if (feature is not { Categories: null, OneHot: null } || reports.Any(report => report.Ranges is null))
            return feature;
        var bounds = reports.SelectMany(report => report.Ranges![index] ?? []).Cast<double?>().Append(feature.Min).Append(feature.Max)
            .ToList();
        return feature with { Min = bounds.Min(), Max = bounds.Max() };
    }

    // The power of two nearest to 1.5 √samples, with at most 4 million input values.
    private static int BatchSizeFor(long samples, DataSpec data, int slices)
    {
        var fits = (1 << 22) / Width(data);
        var power = Math.Min((int)Math.Round(Math.Log2(1.5 * Math.Sqrt(samples))), BitOperations.Log2((ulong)fits));
        return Math.Max(1 << Math.Clamp(power, 5, 10), slices);
    }

    // A step of Adam moves a weight by about the rate, so fewer steps need a higher one. A linear model needs the largest weights.
    private static double RateFor(TrainingSpec spec, double steps)
    {
        if (IsFineTuning(spec.Model))
            return FineTuningRate;
        if (spec.Model is not { From: null, Program: null, Architecture: null })
            return spec.Optimizer.LearningRate;
        var weighted = spec.Model.Layers.Count(layer => layer.Type is "linear" or "conv2d");
        var isLinear = weighted == 1 && spec.Model.Layers.All(layer => layer.Type != "residual");
        return Math.Round(isLinear ? Math.Clamp(20 / steps, 0.003, 0.1) : Math.Clamp(3 / steps, 0.001, 0.01), 4);
    }
}
