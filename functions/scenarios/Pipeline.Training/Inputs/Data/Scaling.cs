namespace Pipeline.Training;

/// <summary>How inputs and targets are standardised: (value - mean) / deviation.</summary>
/// <param name="Means">The mean of each feature; empty if features are not scaled.</param>
/// <param name="Deviations">The standard deviation of each feature.</param>
/// <param name="LabelMean">The mean of the label.</param>
/// <param name="LabelDeviation">The standard deviation of the label.</param>
public sealed record Scaling(IReadOnlyList<double> Means, IReadOnlyList<double> Deviations, double LabelMean, double LabelDeviation)
{
    /// <summary>Takes values as they are.</summary>
    public static Scaling None { get; } = new([], [], 0, 1);

    /// <summary>Brings features, and a label that is a quantity, to mean 0 and deviation 1 over the training samples.</summary>
    internal static Scaling Of(TrainingSpec spec, IReadOnlyList<DataReport> reports)
    {
        if (!spec.Data.Standardize)
            return None;
        var (means, deviations) = (new List<double>(), new List<double>());
        for (var i = 0; i <= spec.Data.Features.Count; i++)
        {
            var (mean, deviation) = Of(reports, i);
            var isLabel = i == spec.Data.Features.Count;
            var asIs = isLabel ? spec.Classifies() : spec.Data.Features[i] is not { OneHot: null, Categories: null };
            means.Add(asIs ? 0 : mean);
            deviations.Add(asIs ? 1 : deviation);
        }
        return new Scaling(means[..^1], deviations[..^1], means[^1], deviations[^1]);
    }

    // Tasks' means and squares are merged as by Chan, Golub and LeVeque (1983): from distances, never from squares of the values themselves.
    internal static (double Mean, double Deviation) Of(IReadOnlyList<DataReport> reports, int column)
    {
        var (count, mean, squares) = (0.0, 0.0, 0.0);
        foreach (var report in reports)
        {
            var present = report.Count - (report.Missing?[column] ?? 0);
            if (present == 0)
                continue;
            var own = report.Sums[column] / present;
            var distance = (report.Origins?[column] ?? 0) + own - mean;
            var all = count + present;
            squares += report.Squares[column] - (own * report.Sums[column]) + (distance * distance * count * present / all);
            mean += distance * present / all;
            count = all;
        }
        var deviation = count == 0 ? 0 : Math.Sqrt(Math.Max(0, squares / count));
        // One value everywhere, but for the rounding of its last digits, tells nothing, and must not be divided by nothing.
        return (mean, deviation > 1e-13 * Math.Abs(mean) ? deviation : 1);
    }
}
