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
}
