using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>What an orchestration must know of a training: counts, never data.</summary>
/// <param name="PrepareTasks">Tasks that make samples.</param>
/// <param name="Strategy">How workers learn together.</param>
/// <param name="Epochs">Epochs at most.</param>
/// <param name="Workers">Workers, or federated shards.</param>
/// <param name="Slices">Slices of a batch, or federated shards.</param>
/// <param name="CheckpointEvery">Rounds between two checkpoints.</param>
/// <param name="Seed">The seed.</param>
/// <param name="Metric">The metric that is shown first.</param>
/// <param name="Rounds">Rounds of the whole training; 0 before the samples are made.</param>
/// <param name="RoundsPerEpoch">Rounds of an epoch.</param>
/// <param name="ValidationParts">Parts of the validation data.</param>
/// <param name="Samples">Training samples.</param>
/// <param name="BytesRead">Bytes of storage that making them reads.</param>
/// <param name="Error">Why there will be none.</param>
public sealed record TrainingShape(
    int PrepareTasks,
    StrategySpec Strategy,
    int Epochs,
    int Workers,
    int Slices,
    int CheckpointEvery,
    long Seed,
    string Metric,
    int Rounds = 0,
    int RoundsPerEpoch = 0,
    int ValidationParts = 0,
    long Samples = 0,
    long BytesRead = 0,
    JobError? Error = null)
{
    /// <summary>How many candidates a search has; 0 for no search.</summary>
    public int Trials { get; init; }

    /// <summary>By what the epoch is chosen that counts: the loss or a metric. Null where it is the last one, and trainings are compared by its loss.</summary>
    public string? Judged { get; init; }

    /// <summary>
    /// Whether synchronous workers may run on any of several instances. Their tasks then span checkpoints and end with one, and they wait
    /// for a worker that is late or redelivered.
    /// </summary>
    [JsonInclude]
    internal bool IsDistributed { get; init; }

    /// <inheritdoc cref="TrainingSpec.Requires"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Requires { get; init; }

    /// <summary>The runners of its workers.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal RunnerSite Site { get; init; }

    /// <inheritdoc cref="ModelSpec.Algorithm"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Algorithm { get; init; }

    /// <summary>The transport of the workers' channel; null if they have none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal TransportChoice? Transport { get; init; }

    /// <inheritdoc cref="TrainingChoices.WorkersReason"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? WorkersReason { get; init; }

    /// <summary>No training, for a reason.</summary>
    public static TrainingShape Failed(JobError error) => new(0, new StrategySpec(), 0, 0, 0, 1, 0, "", Error: error);

    internal static TrainingShape Of(TrainingPlan plan) => new(
        plan.Tasks.Count, plan.Spec.Strategy, plan.Spec.Epochs, plan.Spec.Workers, plan.Spec.Slices, plan.Spec.CheckpointEvery, plan.Spec.Seed, plan.Spec.Metrics[0],
        BytesRead: plan.Tasks.Sum(t => t.Files.Sum(f => f.Bytes)))
    {
        Trials = plan.Trials?.Count ?? 0,
        Judged = plan.Spec.Stopping?.Metric,
        Algorithm = plan.Spec.Model.Algorithm,
        Requires = plan.Spec.Requires,
    };

    internal TrainingShape With(DataIndex index) => this with
    {
        Workers = Strategy.Type == StrategySpec.Federated ? index.Shards.Count : index.Choices?.Workers ?? Workers,
        WorkersReason = index.Choices?.WorkersReason,
        Slices = index.Shards.Count,
        Rounds = index.Rounds,
        RoundsPerEpoch = index.RoundsPerEpoch,
        ValidationParts = index.Validation.Count,
        Samples = index.TrainingCount(),
    };
}
