using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>What a training job is going to do, with every file that it reads pinned to its version.</summary>
/// <param name="Spec">The spec.</param>
/// <param name="Source">How rows become samples.</param>
/// <param name="ValidationSource">How those of the validation dataset do; null where there is none.</param>
/// <param name="Tasks">The tasks that make samples, training first.</param>
public sealed record TrainingPlan(TrainingSpec Spec, SampleSource Source, SampleSource? ValidationSource, IReadOnlyList<PrepareTask> Tasks)
{
    /// <summary>The model that it goes on from; null for none.</summary>
    public ParentModel? Parent { get; init; }

    /// <summary>The candidates of a search; null where there is none.</summary>
    public IReadOnlyList<Trial>? Trials { get; init; }

    /// <summary>What the user should know about the features; null for nothing.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>Whether it has so many samples that they are stored in <see cref="SampleBlocks"/>, and never all loaded.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsStreamed { get; init; }

    /// <summary>Builds the network that is trained; null for an estimator.</summary>
    internal Network? BuildNetwork(TrainingPrograms programs) =>
        Spec.Model.IsEstimator ? null : programs.Build(Spec.Model, Spec.Data.InputShape(), Spec.Outputs());
}
