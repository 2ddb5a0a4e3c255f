namespace Pipeline.Training;

/// <summary>A version of a model.</summary>
/// <param name="Version">The version number, starting at 1.</param>
/// <param name="CreatedAt">When the version was created.</param>
/// <param name="JobId">The job that created it.</param>
/// <param name="Loss">Its loss on the validation data.</param>
/// <param name="Metrics">Its metrics on the validation data.</param>
/// <param name="Files">Its files, as <c>container/path</c>.</param>
public sealed record ModelVersionView(
    int Version, DateTimeOffset CreatedAt, string JobId, double Loss, IReadOnlyDictionary<string, double> Metrics,
        IReadOnlyList<string> Files)
{
    /// <summary>The same metrics for always predicting the majority class, or the mean, of the training data; null if unknown.</summary>
    public IReadOnlyDictionary<string, double>? Baseline { get; init; }

    /// <summary>Reasons to distrust the model or its metrics; null for none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The column or expression that it predicts; null for an imported model.</summary>
    public string? Label { get; init; }

    /// <summary>The columns and expressions that it predicts from; null in a list of models.</summary>
    public IReadOnlyList<string>? Features { get; init; }

    /// <summary>The fields of its training spec and what was chosen from the data; null for an imported model.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>By how much <see cref="ImportanceMetric"/> falls when a feature is shuffled; null if unknown.</summary>
    public IReadOnlyDictionary<string, double>? Importance { get; init; }

    /// <summary>The metric of <see cref="Importance"/>.</summary>
    public string? ImportanceMetric { get; init; }

    /// <summary>How it does on later rows, on new groups or in cross-validation; null if none of those was measured.</summary>
    public IReadOnlyList<ModelScore>? Scores { get; init; }

    /// <summary>Its latest evaluations, newest first; null if it has none, and in a list of models.</summary>
    public IReadOnlyList<ModelEvaluation>? Evaluations { get; init; }
}
