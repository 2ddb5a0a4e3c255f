namespace Pipeline.Training;

/// <summary>Chooses the encoding of each feature from the statistics of the training rows.</summary>
internal sealed class FeatureEncodings(TrainingSpec spec, IReadOnlyList<DataReport> reports)
{
    // Strings with more values get an embedding.
    private const int MaxOneHot = 32;

    /// <summary>What the user should know about the choices so far.</summary>
    public List<string> Warnings { get; } = [];

    // A linear model pays only for the terms that a row has; a network's inputs are dense.
    private int MaxTerms => spec.Model.Algorithm switch
    {
        Algorithms.Linear => 32_768,
        Algorithms.Trees => 4_096,
        _ => 1_024,
    };

    /// <summary>The feature with its encoding.</summary>
    /// <exception cref="TrainingException">A text feature has no terms.</exception>
    public FeatureSpec Choose(int index)
    {
        var feature = spec.Data.Features[index];
        if (feature.Categories is null)
            return feature.Fill is null ? feature : AsNumber(feature, index);
        var strings = reports.SelectMany(report => report.Texts?[index] ?? new Dictionary<string, long>())
            .AggregateBy(pair => pair.Key, 0L, (rows, pair) => rows + pair.Value).ToDictionary();
        if (feature.Text is not null || reports.Any(report => report.SampledTexts?.Contains(index) is true))
            return AsText(feature, strings);
        if (feature.Embedding == 0 && TextColumns.LooksLikeText(strings))
        {
            if (feature.MayBeText)
                return AsText(feature, strings);
            Warnings.Add($"'{feature.Column}' looks like text, but is used as a category. To learn from its words, list it in data.text "
                + "(--text), or use the model 'best'. To keep it a category, set its 'categories'.");
        }
        return AsCategory(feature, strings);
    }

    // Initial weights and programs may expect one input for each number.
    private FeatureSpec AsNumber(FeatureSpec feature, int index) => feature with
    {
        Fill = Scaling.Of(reports, index).Mean,
        HasMissing = spec.Model is { Weights: null, Program: null } && reports.Any(report => report.Missing?[index] > 0),
    };

    private FeatureSpec AsText(FeatureSpec feature, Dictionary<string, long> strings)
    {
        var vocabulary = Vocabulary.Build(TextColumns.Sample(strings), MaxTerms);
        return vocabulary.Count > 0
            ? feature with { Text = vocabulary, Embedding = null }
            : throw new TrainingException($"No two training rows have anything in common in the text '{feature.Column}'.", "Exclude it.");
    }

    private FeatureSpec AsCategory(FeatureSpec feature, Dictionary<string, long> strings)
    {
        // Of many values, those that occur once, such as names, could only be memorised.
        var isMany = feature.Embedding == 0 && strings.Count > MaxOneHot;
        var categories = strings.OrderByDescending(pair => pair.Value).ThenBy(pair => pair.Key, StringComparer.Ordinal)
            .Where((pair, rank) => !isMany || pair.Value > 1 || rank == 0).Take(feature.MostCategories)
            .Select(pair => pair.Key).Order(StringComparer.Ordinal).ToList();
        return feature with { Categories = categories, Embedding = EmbeddingSize(feature, categories.Count) };
    }

    private int? EmbeddingSize(FeatureSpec feature, int categories)
    {
        if (spec.Model.Program is not null || spec.Model.IsEstimator)
            return null;
        if (feature.Embedding != 0)
            return feature.Embedding;
        return categories > MaxOneHot ? (int)Math.Min(Math.Round(2 * Math.Sqrt(categories)), 32) : null;
    }
}
