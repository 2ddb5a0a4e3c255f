namespace Pipeline.Training;

/// <summary>The inputs of trees: numbers as they are, a category as its position, and 1 for each term that a text has.</summary>
internal sealed class TreeEncoder(DataSpec data) : FeatureEncoder(data)
{
    /// <summary>The inputs that are categories.</summary>
    public IEnumerable<int> CategoricalColumns()
    {
        var column = 0;
        foreach (var feature in Features)
        {
            if (feature is { Text: null, Categories: not null } or { OneHot: not null })
                yield return column;
            column += WidthOf(feature);
        }
    }

    protected override int WidthOf(FeatureSpec feature) => feature.Text?.Count ?? 1;

    protected override void AddText(Vocabulary vocabulary, List<int> terms, int column, SparseMatrix inputs)
    {
        foreach (var term in terms)
            inputs.Add(column + term, 1);
    }

    protected override void AddCategory(FeatureSpec feature, int category, int column, SparseMatrix inputs) => inputs.Add(column, category);

    // LightGBM would take a missing number for 0 if it has seen none in training. The mean is the better guess.
    protected override void AddNumber(int index, double value, int column, SparseMatrix inputs) =>
        inputs.Add(column, double.IsNaN(value) && !Features[index].HasMissing ? Features[index].Fill!.Value : value);
}
