namespace Pipeline.Training;

/// <summary>The features that stand for one column or expression, such as the epoch, month and weekday of a date.</summary>
/// <param name="Name">The column or expression.</param>
/// <param name="Features">The indexes of its features.</param>
internal sealed record FeatureGroup(string Name, IReadOnlyList<int> Features)
{
    public static List<FeatureGroup> AllOf(DataSpec data) =>
    [
        .. data.Features.Index().GroupBy(feature => NameOf(feature.Item), feature => feature.Index)
            .Select(group => new FeatureGroup(group.Key, [.. group])),
    ];

    /// <summary>Copies samples, with other values for this group.</summary>
    /// <param name="samples">The samples.</param>
    /// <param name="value">Returns the new value for a row and a feature.</param>
    public Samples Replace(Samples samples, Func<int, int, double> value)
    {
        var copy = new Samples(samples.Width, isImage: false) { Strings = samples.Strings };
        copy.Numbers.AddRange(samples.Numbers);
        copy.Labels.AddRange(samples.Labels);
        foreach (var feature in Features)
        {
            for (var row = 0; row < samples.Count; row++)
                copy.Numbers[(row * samples.Width) + feature] = value(row, feature);
        }
        return copy;
    }

    // The default features of a date have the form month("column").
    private static string NameOf(FeatureSpec feature) =>
        feature.Clips && feature.Column.Split('(', 2) is [_, ['"', .. var quoted, '"', ')']]
            ? quoted.Replace("\"\"", "\"", StringComparison.Ordinal)
            : feature.Column;
}
