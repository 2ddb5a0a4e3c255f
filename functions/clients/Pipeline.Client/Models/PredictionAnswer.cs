using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The response of <c>POST /api/models/{name}/predict</c>.</summary>
/// <param name="Model">The model.</param>
/// <param name="Version">The version that was used.</param>
/// <param name="Predictions">The predictions, in the order of the input rows.</param>
public sealed record PredictionAnswer(string Model, int Version, IReadOnlyList<Prediction> Predictions)
{
    /// <summary>How many rows have a number or a date outside the range that the model was trained on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int RowsOutsideRange { get; init; }

    /// <summary>How the rows differ from the model's training rows; null if the model has no profile of those.</summary>
    public IReadOnlyList<ColumnDrift>? Drift { get; init; }
}
