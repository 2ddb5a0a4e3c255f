using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>The definition of a model, without its weights (<c>models/{name}/{version}/model.json</c>).</summary>
/// <param name="Name">The model's name.</param>
/// <param name="Version">Its version, from 1.</param>
/// <param name="Data">The definition of its inputs and label.</param>
/// <param name="Columns">The columns that it needs, with their types.</param>
/// <param name="Model">Its layers.</param>
/// <param name="Loss">The loss that it was trained with.</param>
/// <param name="Outputs">The number of outputs.</param>
/// <param name="Scaling">How inputs are standardised.</param>
public sealed record ModelDocument(
    string Name, int Version, DataSpec Data, IReadOnlyList<ColumnSchema> Columns, ModelSpec Model, string Loss, int Outputs, Scaling Scaling)
{
    /// <summary>Whether it is an imported ONNX file, which has no layers and was not trained here.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Imported { get; init; }

    /// <summary>The distribution of each feature in training; null for images, imported models and those of earlier versions.</summary>
    [JsonInclude]
    internal IReadOnlyList<FeatureProfile>? Profile { get; init; }

    /// <summary>The distribution of its predictions for the validation rows; null if that is unknown.</summary>
    [JsonInclude]
    internal Histogram? PredictionProfile { get; init; }

    /// <summary>Null if the most probable class is predicted.</summary>
    [JsonInclude]
    internal DecisionThreshold? Threshold { get; init; }

    /// <summary>Applies the threshold, if there is one.</summary>
    internal Predictions Decide(Predictions predictions) => Threshold?.Apply(predictions) ?? predictions;

    /// <summary>Whether it tells classes apart, and does not estimate a quantity.</summary>
    public bool Classifies() => Loss is "cross-entropy" or "bce";

    /// <summary>The file with what it has learnt.</summary>
    internal string WeightsFile => this switch
    {
        { Imported: true } => ModelFiles.Onnx,
        { Model.Algorithm: Algorithms.Trees } => ModelFiles.Trees,
        _ => ModelFiles.Weights,
    };

    internal Network BuildNetwork(TrainingPrograms programs) => programs.Build(Model, Data.InputShape(), Outputs);
}
