using Pipeline.TestKit;

namespace Pipeline.Tests.Sql;

/// <summary>Counts the features of generated queries, and which of them have reached the code that a test is about.</summary>
/// <param name="all">All features that the generator has.</param>
internal sealed class FeatureCoverage(IEnumerable<string> all)
{
    // The gate draws too few queries for the rarest features.
    private const int OftenDrawn = 5;

    private readonly Dictionary<string, int> _drawn = [];
    private readonly Dictionary<string, int> _covered = [];

    /// <summary>Counts the features of a query.</summary>
    public void Add(IEnumerable<string> features, bool isCovered)
    {
        foreach (var feature in features)
        {
            _drawn[feature] = _drawn.GetValueOrDefault(feature) + 1;
            if (isCovered) _covered[feature] = _covered.GetValueOrDefault(feature) + 1;
        }
    }

    /// <summary>The features that should have been covered by now, and are not: all in the long run, and else those drawn often.</summary>
    public IEnumerable<string> Missing() =>
        all.Where(feature => TestTier.IsLong || _drawn.GetValueOrDefault(feature) >= OftenDrawn).Except(_covered.Keys);

    /// <inheritdoc/>
    public override string ToString() => string.Join('\n', _drawn.OrderBy(feature => feature.Key, StringComparer.Ordinal)
        .Select(feature => $"{_covered.GetValueOrDefault(feature.Key),5} of {feature.Value,5}: {feature.Key}"));
}
