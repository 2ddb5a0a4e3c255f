using System.Collections.Frozen;

namespace Pipeline.Training;

/// <summary>Turns the features of a sample into a model's inputs.</summary>
internal abstract class FeatureEncoder(DataSpec data)
{
    private readonly FrozenDictionary<double, int>?[] _categories =
        [.. data.Features.Select(feature => feature.Categories is { } categories ? Category.Places(categories) : null)];

    /// <summary>The number of inputs.</summary>
    public int Width => Features.Sum(WidthOf);

    protected FeatureSpec[] Features { get; } = [.. data.Features];

    /// <summary>Adds the inputs of a sample as a row.</summary>
    public void Encode(Samples samples, int sample, SparseMatrix inputs)
    {
        var column = 0;
        for (var index = 0; index < Features.Length; index++)
        {
            var feature = Features[index];
            var value = samples.Numbers[(sample * samples.Width) + index];
            if (feature.Text is { } vocabulary)
                AddText(vocabulary, vocabulary.Find(samples.Strings!.GetValueOrDefault(value, "")), column, inputs);
            else if (_categories[index] is { } known)
                AddCategory(feature, known.TryGetValue(value, out var category) ? category : feature.Categories!.Count, column, inputs);
            else if (feature.OneHot is not null)
                AddCategory(feature, (int)value, column, inputs);
            else
                AddNumber(index, value, column, inputs);
            column += WidthOf(feature);
        }
        inputs.EndRow();
    }

    protected abstract int WidthOf(FeatureSpec feature);

    protected abstract void AddText(Vocabulary vocabulary, List<int> terms, int column, SparseMatrix inputs);

    /// <summary>Adds a category by its position. Unknown and missing strings have the one after the last.</summary>
    protected abstract void AddCategory(FeatureSpec feature, int category, int column, SparseMatrix inputs);

    protected abstract void AddNumber(int index, double value, int column, SparseMatrix inputs);
}
