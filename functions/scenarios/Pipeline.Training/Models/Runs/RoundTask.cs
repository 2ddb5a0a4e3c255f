using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Names the share of a worker in a round, or in several.</summary>
/// <param name="JobId">The job.</param>
/// <param name="JobRun">The run of the job.</param>
/// <param name="Round">The round, from 0.</param>
/// <param name="Worker">The worker, from 0.</param>
/// <param name="Workers">How many there are.</param>
/// <param name="WorkersBefore">How many there were before <paramref name="ChangedAt"/>.</param>
/// <param name="ChangedAt">The round from which on there are as many; 0 if it was never changed.</param>
/// <param name="Rounds">How many rounds the worker goes through by itself, as long as it hears of the others.</param>
public sealed record RoundTask(string JobId, string JobRun, int Round, int Worker, int Workers, int WorkersBefore, int ChangedAt, int Rounds = 1)
    : IPlacedTask
{
    internal JobRun Run => new(JobId, JobRun);

    internal int WorkersAt(int round) => round >= ChangedAt ? Workers : WorkersBefore;

    /// <summary>The slices of a worker: as even as can be, one after the other.</summary>
    internal static (int Low, int High) Slices(int worker, int workers, int slices) =>
        ((int)((long)worker * slices / workers), (int)((long)(worker + 1) * slices / workers));

    /// <inheritdoc/>
    public override string ToString() => Rounds == 1 ? $"round {Round}/worker {Worker}" : $"rounds {Round} to {Round + Rounds - 1}/worker {Worker}";

    /// <inheritdoc cref="TrainingShape.IsDistributed"/>
    [JsonInclude]
    internal bool IsDistributed { get; init; }

    /// <summary>Whether workers timed out in their last task of several rounds. They then wait less for each other to start.</summary>
    [JsonInclude]
    internal bool IsRetry { get; init; }

    /// <inheritdoc cref="TrainingSpec.Requires"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Requires { get; init; }

    /// <summary>The transport of the channel; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal string? Transport { get; init; }

    /// <summary>How often the workers have rolled back.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Attempt { get; init; }

    /// <summary>Whether its rounds go through a channel, and count only if all workers finish all of them.</summary>
    internal bool HasChannel => Transport is not null && Rounds > 1;

    IReadOnlyList<string>? IPlacedTask.Requires => Requires;
}
