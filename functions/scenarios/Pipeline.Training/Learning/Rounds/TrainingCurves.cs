namespace Pipeline.Training;

/// <summary>The learning curves of a training job (<c>GET /api/jobs/{id}/epochs</c>).</summary>
/// <param name="JobId">The job.</param>
/// <param name="Epochs">The completed epochs, in order.</param>
/// <param name="Model">The resulting model; null until it is published.</param>
/// <param name="Version">The model's version.</param>
/// <param name="Confusion">The confusion matrix, for classification.</param>
public sealed record TrainingCurves(
    string JobId, IReadOnlyList<EpochReport> Epochs, string? Model = null, int? Version = null, ConfusionMatrix? Confusion = null)
{
    /// <summary>The epoch whose model was kept, with that model's metrics; null until it is published.</summary>
    public EpochReport? Kept { get; init; }

    /// <summary>The kind of that model: <c>network</c>, <c>trees</c> or <c>linear</c>; null if unknown.</summary>
    public string? Algorithm { get; init; }

    /// <summary>The same metrics for always predicting the majority class, or the mean; null if unknown.</summary>
    public IReadOnlyDictionary<string, double>? Baseline { get; init; }

    /// <summary>Reasons to distrust the model or its metrics; null for none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }
}
