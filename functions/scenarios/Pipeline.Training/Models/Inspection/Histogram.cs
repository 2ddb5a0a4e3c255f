using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The distribution of a feature or of predictions in training. Each edge is a bin, and so is each gap between two.</summary>
/// <param name="Edges">The deciles, or the most frequent categories as <see cref="Samples"/> hold them, ascending.</param>
/// <param name="Counts">The rows in each bin, without missing numbers.</param>
internal sealed record Histogram(double[] Edges, long[] Counts)
{
    private const int MaxCategories = 20;

    /// <summary>Null for a text, and for the parts of a date, which are meant to change.</summary>
    public static Histogram? OfFeature(FeatureSpec feature, IEnumerable<double> values)
    {
        if (feature is not { Text: null, Clips: false }) return null;
        if (feature.Categories is null) return OfNumbers(values);
        var known = Category.Places(feature.Categories);
        var frequent = values.Where(known.ContainsKey).CountBy(value => value).OrderByDescending(one => one.Value).Take(MaxCategories);
        return WithEdges(frequent.Select(one => one.Key), values);
    }

    /// <summary>Null if all are missing.</summary>
    public static Histogram? OfNumbers(IEnumerable<double> values) =>
        values.Where(double.IsFinite).Order().ToList() is [_, ..] sorted ? WithEdges(FeatureProfile.EvenlySpaced(sorted), sorted) : null;

    /// <summary>A number for each prediction. It is rounded, because its last bits depend on the machine and on the batch.</summary>
    public static IEnumerable<double> ValuesOf(Predictions predictions) => Enumerable.Range(0, predictions.Count).Select(row =>
        predictions.Outputs switch
        {
            1 => BitConverter.Int32BitsToSingle(BitConverter.SingleToInt32Bits(predictions.Values[row]) & ~0x3fff),
            2 => Math.Round(predictions.OddsOf(row, 1), 2),
            _ => predictions.ClassOf(row),
        });

    /// <summary>Counts scored values in the same bins.</summary>
    public DriftHistogram Compare(string column, IEnumerable<double> values) => new(column, Count(Edges, values), Counts);

    private static Histogram WithEdges(IEnumerable<double> edges, IEnumerable<double> values)
    {
        double[] sorted = [.. edges.Distinct().Order()];
        return new Histogram(sorted, Count(sorted, values));
    }

    private static long[] Count(double[] edges, IEnumerable<double> values)
    {
        var counts = new long[(2 * edges.Length) + 1];
        foreach (var value in values.Where(value => !double.IsNaN(value)))
        {
            var at = edges.AsSpan().BinarySearch(value);
            counts[at >= 0 ? (2 * at) + 1 : 2 * ~at]++;
        }

        return counts;
    }
}
