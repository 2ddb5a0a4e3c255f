namespace Pipeline.Training;

/// <summary>A model in memory.</summary>
/// <param name="Document">What it is.</param>
/// <param name="ETag">The version of its weights' blob.</param>
/// <param name="Predictor">Its network; null for other models.</param>
/// <param name="Source">How rows become its inputs.</param>
internal sealed record LoadedModel(ModelDocument Document, string ETag, Predictor? Predictor, SampleSource Source)
{
    /// <summary>Runs an imported model; null for one that was trained here.</summary>
    public OnnxPredictor? Imported { get; init; }

    /// <summary>Its trees or its linear model; null for other models.</summary>
    public Estimator? Estimator { get; init; }

    /// <summary>The number of <see cref="BackboneFeatures"/> that it outputs instead of predictions; 0 if it predicts.</summary>
    public int FeatureCount { get; init; }

    /// <summary>A reader of the rows to predict.</summary>
    public SampleReader CreateReader() =>
        new(Document.Data, withLabel: false) { Names = Imported is not null || Document.Data.NeedsStrings ? [] : null };
}
