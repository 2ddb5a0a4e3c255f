namespace Pipeline.Training;

/// <summary>The distribution of a feature in the training rows.</summary>
/// <param name="Missing">The share of rows without a value.</param>
/// <param name="Unseen">The share of rows with a category that was too rare to be learnt.</param>
/// <param name="Background">Evenly spaced quantiles, encoded as in <see cref="Samples"/>; null is a missing number.</param>
/// <param name="Tails">Null unless the feature is a quantity.</param>
internal sealed record FeatureProfile(double Missing, double Unseen, IReadOnlyList<double?> Background, FeatureTails? Tails = null)
{
    public const int BackgroundSize = 10;

    // Stands for all rare categories, so that no hash of a name or an id is stored.
    private const double UnknownCategory = 0;

    /// <summary>
    /// For a text, whose background is empty so that the model stores no text: what typical texts add to the model's outputs. Otherwise
    /// null.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<double>>? TextScores { get; init; }

    /// <summary>Null if its distribution is not compared.</summary>
    public Histogram? Histogram { get; init; }

    /// <summary>Profiles a feature: the shares from the counts of all training rows, the quantiles from a sample of them.</summary>
    public static FeatureProfile Measure(FeatureSpec feature, int index, IReadOnlyList<DataReport> reports, Samples sample)
    {
        double rows = reports.Sum(report => report.Count);
        var missingRows = reports.Sum(report => CountMissing(feature, index, report));
        var missing = missingRows / rows;
        var values = Enumerable.Range(0, sample.Count).Select(row => sample.Numbers[(row * sample.Width) + index]).Order().ToList();
        if (feature.Categories is null)
        {
            var isQuantity = feature is { OneHot: null, Clips: false };
            return new FeatureProfile(missing, 0, Quantiles(values), isQuantity ? FeatureTails.Measure(values) : null);
        }
        if (feature.Categories.Count == 0)
            return new FeatureProfile(missing, 0, Quantiles([Category.Missing]));

        var known = Category.Places(feature.Categories);
        var counts = reports.SelectMany(report => report.Texts?[index].AsEnumerable() ?? []);
        var seen = counts.Where(count => known.ContainsKey(Category.NumberOf(count.Key))).Sum(count => count.Value);
        var encoded = values.Select(value => value == Category.Missing || known.ContainsKey(value) ? value : UnknownCategory);
        return new FeatureProfile(missing, (rows - missingRows - seen) / rows, Quantiles([.. encoded.Order()]));
    }

    /// <summary>The message for a request that needs the profile of a model that has none.</summary>
    public static string Unavailable(ModelDocument model, string consequence)
    {
        var reason = model switch
        {
            { Imported: true } => "Imported models have none.",
            { Data.Image: not null } => "Models of images have none.",
            _ => "An earlier version of Pipeline trained it: train it again.",
        };
        return $"Model {model.Name}/{model.Version} has no profile of its training rows, so {consequence}. {reason}";
    }

    // A job that an earlier version started has not counted its missing strings, but all others.
    private static long CountMissing(FeatureSpec feature, int index, DataReport report) =>
        feature.Categories is null || report.SampledTexts?.Contains(index) == true
            ? report.Missing?[index] ?? 0
            : report.Count - (report.Texts?[index].Values.Sum() ?? 0);

    public static IEnumerable<T> EvenlySpaced<T>(List<T> sorted) =>
        Enumerable.Range(0, BackgroundSize).Select(i => sorted[(int)((i + 0.5) * sorted.Count / BackgroundSize)]);

    private static List<double?> Quantiles(List<double> sorted) =>
        [.. EvenlySpaced(sorted).Select(value => double.IsNaN(value) ? (double?)null : value)];
}

/// <summary>Where the extreme values of a feature begin.</summary>
/// <param name="Low">The 5th percentile.</param>
/// <param name="High">The 95th percentile.</param>
/// <param name="Share">The share of training rows beyond these.</param>
internal sealed record FeatureTails(double Low, double High, double Share)
{
    /// <summary>Null if all values are missing.</summary>
    public static FeatureTails? Measure(List<double> sorted)
    {
        var present = sorted.FindAll(value => !double.IsNaN(value));
        if (present.Count == 0)
            return null;
        var tail = present.Count / 20;
        var tails = new FeatureTails(present[tail], present[^(tail + 1)], 0);
        return tails with { Share = (double)present.Count(tails.Contain) / sorted.Count };
    }

    public bool Contain(double value) => value < Low || value > High;
}
