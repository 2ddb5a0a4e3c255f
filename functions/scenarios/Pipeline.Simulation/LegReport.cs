using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Simulation.Running;

namespace Pipeline.Simulation;

/// <summary>What a host tells of a leg.</summary>
/// <param name="Superstep">The superstep that it computed last.</param>
/// <param name="Done">Whether the program has come to its end.</param>
/// <param name="Time">Simulated time.</param>
/// <param name="Seconds">How long it took.</param>
/// <param name="Computed">How many supersteps it computed, also those that it computed again.</param>
/// <param name="Lost">What was lost or damaged, so that all must go back to the last checkpoint; null where all went well.</param>
/// <param name="CheckpointDamaged">Whether that checkpoint itself is damaged.</param>
/// <param name="Error">Why the simulation cannot go on; null where it can.</param>
public sealed record LegReport(
    long Superstep, bool Done, double Time, double Seconds, long Computed, string? Lost = null, bool CheckpointDamaged = false,
    JobError? Error = null)
{
    /// <summary>New supersteps per second, without restoring and recomputing; null if there were none, and in older histories.</summary>
    [JsonInclude]
    internal double? Rate { get; init; }

    /// <summary>What this host published while it computed; null if it is not the one that publishes.</summary>
    [JsonInclude]
    internal PublishedOutputs? Published { get; init; }

    /// <summary>Where the time of its supersteps went; null in older histories.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal HostTimes? Times { get; init; }

    /// <summary>Why it has not reached the end, where that decides what happens next.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal Interruption Interruption { get; init; }
}

/// <summary>Why a host's task has ended early.</summary>
internal enum Interruption
{
    /// <summary>It has not, or the reason makes no difference.</summary>
    None,

    /// <summary>Its instance has left it to another.</summary>
    Declined,

    /// <summary>The transport has failed.</summary>
    Disconnected,

    /// <summary>A value is not finite, since a superstep that is not known yet.</summary>
    Diverged,

    /// <summary>Other hosts have not started.</summary>
    HostsAbsent,
}

/// <summary>The seconds for which a host has computed, and waited for messages.</summary>
internal sealed record HostTimes(double Computing, double Waiting)
{
    public HostTimes Add(HostTimes other) => new(Computing + other.Computing, Waiting + other.Waiting);

    public double Total() => Computing + Waiting;

    public int WaitingPercent() => Total() > 0 ? (int)Math.Round(100 * Waiting / Total()) : 0;
}
