using System.Globalization;

namespace Pipeline.Training;

/// <summary>Compares a trained model with a baseline, and finds reasons to distrust it.</summary>
internal static class ModelReview
{
    // A class is rare below this fraction of an equal share: 20 % of the rows, if there are two classes.
    private const double RareFraction = 0.4;

    // A model should find this share of a rare class, if that has enough validation rows to tell.
    private const double MinRecall = 0.3;
    private const int MinRareRows = 5;

    // The one-sided 5 % quantile of the normal distribution.
    private const double CriticalValue = 1.645;

    /// <summary>Measures the predictions, with their threshold applied, and adds the baseline and the warnings.</summary>
    public static ModelMetrics Add(ModelMetrics metrics, TrainingJob job, Predictions predictions, IEnumerable<string> ofFeatures)
    {
        var spec = job.Spec;
        var rare = spec.Classifies() ? RareClass(job.Index.Prior ?? []) : null;
        // Weights and thresholds give up accuracy on purpose.
        var accuracyMisleads = spec.Metrics[0] == "accuracy" && (rare is not null || IsRebalanced(spec));
        var names = accuracyMisleads ? spec.Metrics.Prepend(Metrics.BalancedAccuracy).Distinct().ToList() : spec.Metrics;
        var final = metrics.Final with { Metrics = Measure(names, predictions) };
        var baseline = job.Index.Prior is { } prior ? Measure(names, Baseline(prior, predictions)) : null;
        string?[] found =
        [
            job.Index.Skipped?.Describe(), AbsentClasses(spec, predictions), Unconverged(spec.Model, metrics.Epochs),
            NoBetter(spec, names[0], predictions, baseline) ?? MissesRareClass(spec, rare, predictions),
        ];
        List<string> warnings = [.. job.Plan.Warnings ?? [], .. ofFeatures, .. found.OfType<string>()];
        return metrics with { Final = final, Baseline = baseline, Warnings = warnings.Count > 0 ? warnings : null };
    }

    /// <summary>The rarest class that occurs, given the share of each; null if none is rare.</summary>
    public static int? RareClass(IReadOnlyList<double> shares) => shares.Index()
        .Where(share => share.Item > 0 && share.Item < RareFraction / shares.Count).OrderBy(share => share.Item)
        .Select(share => (int?)share.Index).FirstOrDefault();

    /// <summary>As scikit-learn's DummyClassifier and DummyRegressor: the same prediction for every sample.</summary>
    /// <param name="prior">The share of each class, or the mean.</param>
    /// <param name="predictions">Has the labels.</param>
    public static Predictions Baseline(IReadOnlyList<double> prior, Predictions predictions)
    {
        var values = new float[predictions.Values.Length];
        for (var i = 0; i < values.Length; i++)
            values[i] = (float)(prior[i % prior.Count] - predictions.Origin);
        return predictions with { Values = values, Chosen = null };
    }

    private static Dictionary<string, double> Measure(IEnumerable<string> metrics, Predictions predictions) =>
        metrics.ToDictionary(metric => metric, metric => Metrics.Of(metric, predictions));

    private static bool IsRebalanced(TrainingSpec spec) => spec.ClassWeights is not null || spec.Threshold is not null;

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

    private static string? NoBetter(TrainingSpec spec, string metric, Predictions predictions, Dictionary<string, double>? baseline)
    {
        var value = Metrics.Of(metric, predictions);
        if (baseline is null || (Metrics.GreaterIsBetter(metric) ? value > baseline[metric] : value < baseline[metric]))
            return null;
        var advice = "Check the features and the loss curve.";
        if (predictions.Outputs == 2 && RanksBetterThanChance(predictions))
            advice = $"Its probabilities do rank the rows (auc {Metrics.Show("auc", Metrics.Of("auc", predictions))}). {Remedy(spec)}";
        else if (spec.Classifies() && spec.ClassWeights is null)
            advice = "Check the features, or set classWeights to 'balanced' if a class is rare.";
        return $"The model is no better than always predicting the {(spec.Classifies() ? "majority class" : "mean")}: "
            + $"{Metrics.Title(metric)} {Metrics.Show(metric, value)}, baseline {Metrics.Show(metric, baseline[metric])}. {advice}";
    }

    // The Mann-Whitney U test, in its normal approximation.
    private static bool RanksBetterThanChance(Predictions predictions)
    {
        double positives = predictions.Labels.Count(label => label == 1);
        var standardError = Math.Sqrt((predictions.Count + 1) / (12 * positives * (predictions.Count - positives)));
        return Metrics.Of("auc", predictions) > 0.5 + (CriticalValue * standardError);
    }

    private static string? MissesRareClass(TrainingSpec spec, int? rare, Predictions predictions)
    {
        if (rare is not { } index || Metrics.Counts(predictions)[index] is not { Actual: >= MinRareRows } counts)
            return null;
        var name = spec.Data.Label.Classes[index];
        if (predictions.Outputs == 2 && !RanksBetterThanChance(predictions))
        {
            return $"The model does not find the rare class '{name}' significantly better than chance: "
                + $"auc {Metrics.Show("auc", Metrics.Of("auc", predictions))}. Check the features, or add rows.";
        }
        return counts.Correct >= MinRecall * counts.Actual ? null
            : $"The model finds only {counts.Correct} of the {counts.Actual} validation rows of the rare class '{name}'. {Remedy(spec)}";
    }

    private static string Remedy(TrainingSpec spec) => spec switch
    {
        { Threshold: not null } => "Try another threshold, such as --threshold balanced-accuracy.",
        { Data.Label.Classes.Count: 2 } => "Choose a threshold (--threshold f1), or weight the classes (--class-weights balanced).",
        { ClassWeights: null } => "Weight the classes (--class-weights balanced).",
        _ => "Check the features, or add rows of that class.",
    };
}
