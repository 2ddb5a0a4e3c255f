using System.Globalization;

namespace Pipeline.Training;

/// <summary>Compares a trained model with a baseline, and finds reasons to distrust it.</summary>
internal static class ModelReview
{
    /// <summary>Adds the baseline and the warnings to a model's metrics.</summary>
    public static ModelMetrics Add(ModelMetrics metrics, TrainingJob job, Predictions predictions, IEnumerable<string> ofFeatures)
    {
        var baseline = job.Index.Prior is { } prior ? Baseline(job.Spec, prior, predictions) : null;
        string?[] found =
            [AbsentClasses(job.Spec, predictions), Unconverged(job.Spec.Model, metrics.Epochs), NoBetter(job.Spec, metrics.Final, baseline)];
        List<string> warnings = [.. job.Plan.Warnings ?? [], .. ofFeatures, .. found.OfType<string>()];
        return metrics with { Baseline = baseline, Warnings = warnings.Count > 0 ? warnings : null };
    }

    // As scikit-learn's DummyClassifier and DummyRegressor: the same prediction for every sample.
    private static Dictionary<string, double> Baseline(TrainingSpec spec, IReadOnlyList<double> prior, Predictions predictions)
    {
        var values = new float[predictions.Values.Length];
        for (var i = 0; i < values.Length; i++)
            values[i] = (float)(prior[i % prior.Count] - predictions.Origin);
        return spec.Metrics.ToDictionary(metric => metric, metric => Metrics.Of(metric, predictions with { Values = values }));
    }

    private static string? AbsentClasses(TrainingSpec spec, Predictions predictions)
    {
        var present = predictions.Labels.ToHashSet();
        var absent = spec.Data.Label.Classes.Where((_, i) => !present.Contains(i)).Select(name => $"'{name}'").ToList();
        return absent.Count == 0 ? null
            : $"No validation sample has the class {string.Join(" or ", absent.Take(5))}{(absent.Count > 5 ? " or others" : "")}, "
                + $"so the metrics {(present.Count == 1 ? "are meaningless" : "are incomplete")}. Add rows, or change data.validation.";
    }

    // The last fifth of the epochs against all before it.
    private static string? Unconverged(ModelSpec model, IReadOnlyList<EpochReport> epochs)
    {
        // Each step of a linear model is a complete fit.
        if (model.Algorithm == Algorithms.Linear)
            return null;
        var last = epochs[^1].Epoch;
        var settings = model.Trees is null
            ? $"'epochs' (now {last}) or optimizer.learningRate"
            : $"model.rounds (now {last}) or model.learningRate";
        var earlier = epochs.Count(report => report.Epoch <= last * 4 / 5);
        var before = earlier == 0 ? epochs[0].TrainLoss : epochs.Take(earlier).Min(e => e.Loss);
        var after = epochs.Skip(earlier).Min(e => e.Loss);
        return epochs[^1].Stop || before - after <= Math.Max(0.02 * before, 0.005) ? null : string.Create(CultureInfo.InvariantCulture,
            $"Training has not converged: the loss still fell from {before:0.####} to {after:0.####} at the end. "
            + $"Raise {settings}.");
    }

    private static string? NoBetter(TrainingSpec spec, EpochReport final, Dictionary<string, double>? baseline)
    {
        var metric = spec.Metrics[0];
        var value = final.Metrics[metric];
        if (baseline is null || (Metrics.GreaterIsBetter(metric) ? value > baseline[metric] : value < baseline[metric]))
            return null;
        return $"The model is no better than always predicting the {(spec.Classifies() ? "majority class" : "mean")}: "
            + $"{Metrics.Title(metric)} {Metrics.Show(metric, value)}, baseline {Metrics.Show(metric, baseline[metric])}. "
            + (spec.Classifies() && spec.ClassWeights is null
                ? "Check the features, or set classWeights to 'balanced' if a class is rare."
                : "Check the features and the loss curve.");
    }
}
