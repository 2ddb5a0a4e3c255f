using System.Globalization;

namespace Pipeline.Training;

/// <summary>How far a column's value has moved one prediction.</summary>
internal readonly record struct FeatureEffect(string Column, double Effect)
{
    public override string ToString()
    {
        var size = Math.Abs(Effect);
        return $"{Column} {(Effect < 0 ? '-' : '+')}{size.ToString(size >= 100 ? "0" : "G3", CultureInfo.InvariantCulture)}";
    }
}

/// <summary>
/// Explains predictions by feature ablation. A column's effect is the prediction minus the mean prediction for the same row with that
/// column's background values.
/// </summary>
/// <param name="model">A model with a profile.</param>
/// <param name="predict">Runs it.</param>
internal sealed class Explainer(ModelDocument model, Func<Samples, Predictions> predict)
{
    private const int MaxEffects = 3;
    private const int MaxTextRows = 500;

    /// <summary>The largest effects for each sample.</summary>
    /// <param name="samples">The samples.</param>
    /// <param name="actual">Their predictions.</param>
    /// <param name="ofClass">The class whose probability is explained; null for the predicted one.</param>
    public List<FeatureEffect>[] Explain(Samples samples, Predictions actual, int? ofClass)
    {
        var largest = Enumerable.Range(0, samples.Count).Select(_ => new List<FeatureEffect>()).ToArray();
        foreach (var group in FeatureGroup.AllOf(model.Data))
        {
            var effects = new double[samples.Count];
            foreach (var (ablated, weight) in Ablate(group, samples))
            {
                for (var row = 0; row < effects.Length; row++)
                    effects[row] += weight * (Output(actual, row) - Output(ablated, row));
            }
            for (var row = 0; row < effects.Length; row++)
                Insert(largest[row], new FeatureEffect(group.Name, effects[row]));
        }
        return largest;

        double Output(Predictions predictions, int row) =>
            model.Classifies() ? predictions.ShareOf(row, ofClass ?? actual.ClassOf(row)) : predictions.Values[row];
    }

    /// <summary>Measures <see cref="FeatureProfile.TextScores"/> on training samples in random order.</summary>
    public static List<double[]> MeasureTextScores(int feature, Samples training, Func<Samples, Predictions> predict)
    {
        var samples = new Samples(training.Width, isImage: false) { Strings = training.Strings };
        for (var row = 0; row < Math.Min(training.Count, MaxTextRows); row++)
            samples.Add(training, row);
        var actual = predict(samples);
        var withoutText = predict(new FeatureGroup("", [feature]).Replace(samples, (_, _) => Category.Missing));
        var scores = actual.Values.Zip(withoutText.Values, (with, without) => (double)with - without).Chunk(actual.Outputs);
        return [.. FeatureProfile.EvenlySpaced(scores.OrderBy(row => Array.IndexOf(row, row.Max())).ThenBy(row => row.Max()).ToList())];
    }

    // The predictions for each background value, with weights that add up to 1.
    private IEnumerable<(Predictions Predictions, double Weight)> Ablate(FeatureGroup group, Samples samples)
    {
        var textScores = model.Profile![group.Features[0]].TextScores;
        foreach (var (position, weight) in DistinctBackground(group))
        {
            var ablated = predict(group.Replace(samples, (_, feature) => BackgroundOf(feature, position)));
            if (textScores is null)
            {
                yield return (ablated, weight);
                continue;
            }
            foreach (var scores in textScores)
            {
                var values = ablated.Values.Select((value, i) => (float)(value + scores[i % scores.Count]));
                yield return (ablated with { Values = [.. values] }, weight / textScores.Count);
            }
        }
    }

    private double BackgroundOf(int feature, int position) => model.Profile![feature].Background[position] ?? double.NaN;

    // Equal values are predicted once.
    private IEnumerable<(int Position, double Weight)> DistinctBackground(FeatureGroup group)
    {
        var positions = Enumerable.Range(0, FeatureProfile.BackgroundSize);
        return positions.CountBy(position => positions.First(other => AreEqual(position, other)))
            .Select(count => (count.Key, (double)count.Value / FeatureProfile.BackgroundSize));

        bool AreEqual(int a, int b) => group.Features.All(feature => BackgroundOf(feature, a).Equals(BackgroundOf(feature, b)));
    }

    private static void Insert(List<FeatureEffect> largest, FeatureEffect next)
    {
        if (next.Effect == 0 || !double.IsFinite(next.Effect))
            return;
        largest.Insert(largest.Count(other => Math.Abs(other.Effect) >= Math.Abs(next.Effect)), next);
        if (largest.Count > MaxEffects)
            largest.RemoveAt(MaxEffects);
    }
}
