using System.Text.RegularExpressions;

namespace Pipeline.Training;

/// <summary>Finds features that leak the label, and those that are ids, in a sample of the training rows.</summary>
internal static partial class FeatureReview
{
    /// <summary>How many rows are enough.</summary>
    public const int MaxRows = 20_000;

    // Below these, a perfect match may be chance.
    private const int MinRows = 50;
    private const int MinExpectedChanges = 15;

    /// <param name="spec">The spec, with its classes.</param>
    /// <param name="samples">Some training rows.</param>
    /// <param name="rows">The number of all rows.</param>
    public static IEnumerable<string> Warnings(TrainingSpec spec, Samples samples, long rows)
    {
        // A single feature is meant to determine the label.
        if (spec.Data.Features.Count < 2 || samples.Count < MinRows)
            yield break;
        var order = new SeededRandom(1).Permutation(samples.Count).Take(MaxRows).ToList();
        var (leaks, ids) = (new List<string>(), new List<string>());
        foreach (var (index, feature) in spec.Data.Features.Index())
        {
            var sorted = order.Select(row => (Value: samples.Numbers[(row * samples.Width) + index], Label: samples.Labels[row]))
                .OrderBy(row => row.Value).ToList();
            if (Leaks(sorted, spec.Classifies(), feature.Categories is null))
                leaks.Add(feature.Column);
            else if (IsId(feature, [.. sorted.Select(row => row.Value).Where(value => !double.IsNaN(value))], rows))
                ids.Add(feature.Column);
        }
        if (leaks.Count > 0)
        {
            yield return $"The label '{spec.Data.Label.Column}' follows from a single feature: {Names(leaks)}. If that is only known "
                + "after the label (target leakage), the metrics are meaningless: exclude it.";
        }
        if (ids.Count > 0)
            yield return $"These features look like ids, which say nothing about new rows: {Names(ids)}. Exclude them.";
    }

    public static bool HasIdName(string column) => IdName().IsMatch(column);

    private static string Names(List<string> columns) =>
        string.Join(", ", columns.Take(5).Select(column => $"'{column}'")) + (columns.Count > 5 ? $" and {columns.Count - 5} more" : "");

    // Each row's label is compared with that of its neighbour by value, and the differences with those of random pairs.
    private static bool Leaks(List<(double Value, double Label)> sorted, bool classifies, bool isNumeric)
    {
        var pairs = sorted.Zip(sorted.Skip(1)).ToList();
        var ties = pairs.FindAll(pair => pair.First.Value.Equals(pair.Second.Value));
        var repeats = ties.Count >= pairs.Count / 2;
        if (!classifies)
            return (isNumeric && SquaredCorrelation(sorted) > 0.9999) || (repeats && ties.TrueForAll(IsSame) && !pairs.TrueForAll(IsSame)
                && sorted.CountBy(row => row.Label).Max(label => label.Value) <= sorted.Count - MinExpectedChanges);
        if (!repeats && !isNumeric)
            return false;
        var compared = repeats ? ties : pairs;
        var shares = compared.CountBy(pair => pair.First.Label).Select(label => (double)label.Value / compared.Count).ToList();
        var expected = compared.Count * (1 - shares.Sum(share => share * share));
        // Thresholds on a number separate its classes with one change each.
        var changes = compared.Count(pair => !IsSame(pair)) - (repeats ? 0 : shares.Count - 1);
        return expected >= MinExpectedChanges * (shares.Count / 2) && changes <= 0.01 * expected;

        static bool IsSame(((double Value, double Label) First, (double Value, double Label) Second) pair) =>
            pair.First.Label == pair.Second.Label;
    }

    private static double SquaredCorrelation(List<(double Value, double Label)> rows)
    {
        if (rows.Exists(row => double.IsNaN(row.Value)))
            return 0;
        var (x, y) = (rows.Average(row => row.Value), rows.Average(row => row.Label));
        var covariance = rows.Sum(row => (row.Value - x) * (row.Label - y));
        return covariance * covariance / (rows.Sum(row => Math.Pow(row.Value - x, 2)) * rows.Sum(row => Math.Pow(row.Label - y, 2)));
    }

    // Prices and counts are distinct integers too, but leave gaps.
    private static bool IsId(FeatureSpec feature, List<double> sorted, long rows)
    {
        var distinct = sorted.Distinct().Count();
        var isUnique = distinct >= Math.Max(MinRows, 0.99 * sorted.Count);
        if (feature.Categories is not null)
            return isUnique && feature.Text is null;
        return !feature.Clips && distinct > 20 && sorted.TrueForAll(double.IsInteger)
            && (HasIdName(feature.Column) || (isUnique && sorted[^1] - sorted[0] <= 1.5 * rows));
    }

    [GeneratedRegex(@"(?:^|[_ ])(?i:id)$|[a-z](?:Id|ID)$")]
    private static partial Regex IdName();
}
