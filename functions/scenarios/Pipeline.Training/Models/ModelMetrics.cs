using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>How good a model is (<c>models/{name}/{version}/metrics.json</c>).</summary>
/// <param name="Final">The epoch whose weights these are.</param>
/// <param name="Epochs">All epochs, in order.</param>
/// <param name="Confusion">What it takes for what; null where it tells no classes apart, or very many.</param>
internal sealed record ModelMetrics(EpochReport Final, IReadOnlyList<EpochReport> Epochs, ConfusionMatrix? Confusion = null)
{
    /// <summary>The same metrics for always predicting the majority class, or the mean, of the training samples; null if unknown.</summary>
    public IReadOnlyDictionary<string, double>? Baseline { get; init; }

    /// <summary>Reasons to distrust the model or its metrics; null for none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>Null for images, imported models and those of earlier versions.</summary>
    [JsonInclude]
    internal PermutationImportance? Importance { get; init; }

    /// <summary>The settings that the data or a search may have decided; null in models of earlier versions.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <inheritdoc cref="ModelVersionView.Scores"/>
    [JsonInclude]
    internal IReadOnlyList<ModelScore>? Scores { get; init; }
}
