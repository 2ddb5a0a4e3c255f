namespace Pipeline.Training;

/// <summary>The learning curves of a training job (<c>GET /api/jobs/{id}/epochs</c>).</summary>
/// <param name="JobId">The job.</param>
/// <param name="Epochs">The completed epochs, in order.</param>
/// <param name="Model">The resulting model; null until it is published.</param>
/// <param name="Version">The model's version.</param>
/// <param name="Confusion">The confusion matrix, for classification.</param>
public sealed record TrainingCurves(
    string JobId, IReadOnlyList<EpochReport> Epochs, string? Model = null, int? Version = null, ConfusionMatrix? Confusion = null);
