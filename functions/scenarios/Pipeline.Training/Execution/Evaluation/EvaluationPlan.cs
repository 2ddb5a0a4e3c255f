using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>A version of a model.</summary>
internal sealed record ModelReference(string Name, int Version)
{
    public override string ToString() => $"{Name}/{Version}";
}

/// <summary>What an evaluation reads, with its model versions and files pinned.</summary>
/// <param name="Spec">The spec.</param>
/// <param name="Models">The versions.</param>
/// <param name="Label">The label, with the classes of all versions.</param>
/// <param name="Metrics">The metrics. The first ranks the versions.</param>
/// <param name="Source">The query for the test rows.</param>
/// <param name="Columns">The columns of that query: the models' inputs, and last the label.</param>
/// <param name="Tasks">The files of each task.</param>
internal sealed record EvaluationPlan(
    EvaluationSpec Spec, IReadOnlyList<ModelReference> Models, LabelSpec Label, IReadOnlyList<string> Metrics, SampleSource Source,
    IReadOnlyList<ColumnSchema> Columns, IReadOnlyList<IReadOnlyList<DataFile>> Tasks)
{
    // One task holds all predictions of a version, as the AUC needs them sorted.
    private const long MaxScores = 10_000_000;

    /// <summary>For a promotion, the version to beat; null if there is none.</summary>
    public ModelReference? Champion { get; init; }

    /// <summary>For a promotion, the version that was promoted when the job began; null for none.</summary>
    public int? Promoted { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The number of scores in one prediction.</summary>
    public int Outputs() => Math.Max(1, Label.Classes.Count);

    /// <exception cref="TrainingException">There are too many rows.</exception>
    public void CheckSize(long rows)
    {
        if (rows * Outputs() > MaxScores)
        {
            throw new TrainingException($"The test set has more than {MaxScores / Outputs():N0} rows, the limit for this label.",
                "Select a sample with 'where' (--where), such as hash(id) % 10 = 0.");
        }
    }

    public static string PredictionsFolder(JobRun run) => $"{run.Folder}predictions/";

    public static string PredictionsPath(JobRun run, int task, int model) => $"{PredictionsFolder(run)}{task}-{model}";
}
