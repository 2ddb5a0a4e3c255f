using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Uses a network as a feature extractor, so that another model can learn from its columns.</summary>
internal static class BackboneFeatures
{
    /// <summary>The model that outputs the features.</summary>
    /// <exception cref="SpecException">It has none, or the options need predictions.</exception>
    public static LoadedModel Select(LoadedModel model, ScoreOptions options)
    {
        var document = model.Document;
        if (options is not { Explain: false, Probabilities: false, ProbabilityOf: null, OnDrift: ScoreOptions.Warn })
            throw new SpecException("/features", "Features replace the prediction. Ask for probabilities, explanations or drift apart.");
        var count = model.Imported is { HasRawOutputs: true } ? document.Outputs : model.Predictor?.Network.FeatureCount;
        if (count is not (> 0 and <= DataSpec.MaxFeatures))
        {
            throw new SpecException("/features", $"Model '{document.Name}' has no features, or more than {DataSpec.MaxFeatures:N0}. Use a "
                + "network whose last layer is linear, or import an ONNX model without its classifier.");
        }

        // A threshold and the profiles apply to predictions.
        return model with { FeatureCount = count.Value, Document = document with { Threshold = null, Profile = null } };
    }
}
