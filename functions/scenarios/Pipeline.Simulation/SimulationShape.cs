using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation;

/// <summary>What the orchestration has to know of a simulation.</summary>
/// <param name="Hosts">Over how many hosts it is spread.</param>
/// <param name="Start">The superstep that it starts after: 0, or that of the checkpoint that it goes on from.</param>
/// <param name="Supersteps">The last superstep.</param>
/// <param name="CheckpointEvery">Supersteps between checkpoints; null to go by time.</param>
/// <param name="CheckpointSeconds">Seconds between checkpoints.</param>
/// <param name="OutputEvery">Supersteps between outputs.</param>
/// <param name="TimeUnit">Of the simulated time.</param>
/// <param name="Error">Why it cannot run; null where it can.</param>
public sealed record SimulationShape(
    int Hosts, long Start, long Supersteps, long? CheckpointEvery = null, double CheckpointSeconds = 30, long OutputEvery = 1,
    string TimeUnit = "s", JobError? Error = null)
{
    /// <summary>Whether tasks may run on any of several instances. Each then ends with a checkpoint, and host 0 publishes.</summary>
    [JsonInclude]
    internal bool IsDistributed { get; init; }

    /// <summary>The transport of the next tasks; null for blobs in one process, and in older histories.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal TransportChoice? Transport { get; init; }

    /// <summary>What the job has chosen; null if the spec leaves nothing open.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal LayoutChoice? Choice { get; init; }

    /// <summary>Whether there is an instance for each host, and some could take several.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Spreads { get; init; }

    /// <summary>What the user should know when the job ends; null for nothing.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal IReadOnlyList<string>? Warnings { get; init; }
}
