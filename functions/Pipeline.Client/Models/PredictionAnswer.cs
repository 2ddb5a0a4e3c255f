namespace Pipeline.Training;

/// <summary>The response of <c>POST /api/models/{name}/predict</c>.</summary>
/// <param name="Model">The model.</param>
/// <param name="Version">The version that was used.</param>
/// <param name="Predictions">The predictions, in the order of the input rows.</param>
public sealed record PredictionAnswer(string Model, int Version, IReadOnlyList<Prediction> Predictions);
