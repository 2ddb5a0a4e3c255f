namespace Pipeline.Training;

/// <summary>The inputs of networks and linear models: standardised numbers, one-hot categories, and TF-IDF of unit length.</summary>
internal sealed class ScaledEncoder(DataSpec data, Scaling scaling) : FeatureEncoder(data)
{
    protected override int WidthOf(FeatureSpec feature) => feature.Width;

    protected override void AddText(Vocabulary vocabulary, List<int> terms, int column, SparseMatrix inputs)
    {
        var weights = vocabulary.Weights();
        var squares = 0.0;
        foreach (var term in terms)
            squares += weights[term] * weights[term];
        var scale = 1 / Math.Sqrt(squares);
        foreach (var term in terms)
            inputs.Add(column + term, weights[term] * scale);
    }

    protected override void AddCategory(FeatureSpec feature, int category, int column, SparseMatrix inputs)
    {
        if (feature.Embedding > 0)
        {
            inputs.Add(column, category);
        }
        else if (feature is { Clips: true, Categories.Count: > 0 and var known } && category == known)
        {
            for (var other = 0; other < known; other++)
                inputs.Add(column + other, 1f / known);
        }
        else
        {
            inputs.Add(column + category, 1);
        }
    }

    protected override void AddNumber(int index, double value, int column, SparseMatrix inputs)
    {
        var feature = Features[index];
        var isMissing = double.IsNaN(value);
        if (isMissing)
            value = feature.Fill!.Value;
        if (feature is { Clips: true, Min: { } min, Max: { } max })
            value = Math.Clamp(value, min, max);
        inputs.Add(column, scaling.Means.Count == 0 ? value : (value - scaling.Means[index]) / scaling.Deviations[index]);
        if (isMissing && feature.HasMissing)
            inputs.Add(column + 1, 1);
    }
}
