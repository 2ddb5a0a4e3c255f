using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>The input of a command job's orchestration: a <see cref="JobInput"/>, and how far earlier histories came.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">Its name.</param>
/// <param name="SubmittedAt">When it was accepted.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="State">Null in the first history.</param>
public sealed record CommandInput(string Id, string Name, DateTimeOffset? SubmittedAt, string? Kind, CommandState? State)
    : OrchestrationInput;

/// <summary>What the orchestrator must know of a plan.</summary>
/// <param name="Tasks">All tasks; 1 for a gang.</param>
/// <param name="Pending">Those that have to run.</param>
/// <param name="MaxFailures">How many tasks, or attempts of a gang, may fail.</param>
/// <param name="Parallel">Max tasks at a time; 0 for a gang.</param>
/// <param name="RangeSeconds">How long an activity of short tasks should take.</param>
/// <param name="Requires">The labels that a member needs.</param>
/// <param name="Error">Why there is no plan.</param>
public sealed record CommandShape(
    int Tasks, int Pending, int MaxFailures, int Parallel, double RangeSeconds, IReadOnlyList<string> Requires, JobError? Error = null)
{
    /// <summary>What an activity reserves.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Resources? Needs { get; init; }

    /// <summary>The runners of its programs.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal RunnerSite Site { get; init; }
}

/// <summary>How far a job is.</summary>
/// <param name="Run">Its run.</param>
/// <param name="Shape">What it has to do.</param>
/// <param name="Next">The first pending task that is not handed out, or a gang's next attempt.</param>
/// <param name="Done">The pending tasks that have ended.</param>
/// <param name="Failures">The tasks, or the attempts of a gang, that have failed.</param>
public sealed record CommandState(JobRun Run, CommandShape Shape, int Next = 0, int Done = 0, int Failures = 0)
{
    internal JobProgress Progress() => new(
        "run", 1, 1, Shape.Tasks - Shape.Pending + Done, Shape.Tasks, Note: Failures > 0 ? $"{Failures:N0} failed" : null);
}

/// <summary>Consecutive pending tasks, for one activity.</summary>
/// <param name="Run">The run.</param>
/// <param name="First">The index of the first among the pending ones.</param>
/// <param name="Count">How many there are.</param>
/// <param name="MaxFailures">After more failures than this, no further task starts.</param>
/// <param name="MaxSeconds">Nor after this time.</param>
public sealed record TaskRange(JobRun Run, int First, int Count, int MaxFailures, double MaxSeconds) : IPlacedTask
{
    /// <summary>What it asks for.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SlotRequest? Slot { get; init; }

    /// <summary>The labels that a member needs.</summary>
    public IReadOnlyList<string>? Requires { get; init; }
}

/// <summary>What became of a <see cref="TaskRange"/>. It holds no output of a program, as the task hub follows no data policy.</summary>
/// <param name="First">Its start.</param>
/// <param name="Done">How many of its tasks have ended.</param>
/// <param name="Failures">How many of those have failed.</param>
/// <param name="Seconds">The time of their last attempts.</param>
/// <param name="Error">Why the job cannot continue.</param>
public sealed record RangeReport(int First, int Done, int Failures, double Seconds, JobError? Error = null)
{
    /// <summary>Why it has not started; null if it has.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SlotRefusal? Refusal { get; init; }
}

/// <summary>One host in one attempt of a gang.</summary>
/// <param name="Run">The run.</param>
/// <param name="Attempt">The attempt, from 0.</param>
/// <param name="Host">The host, from 0.</param>
public sealed record GangTask(JobRun Run, int Attempt, int Host) : IPlacedTask
{
    /// <summary>What it asks for.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SlotRequest? Slot { get; init; }

    /// <summary>Where the others reach host 0.</summary>
    public string? Address { get; init; }

    /// <summary>Where the others reach this host.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? OwnAddress { get; init; }

    /// <summary>Whether the host is a runner of a pool.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsOnPool { get; init; }

    /// <summary>How long hosts wait for each other to start.</summary>
    public int StartSeconds { get; init; }

    /// <summary>The labels that a member needs.</summary>
    public IReadOnlyList<string>? Requires { get; init; }

    /// <summary>When to stop looking for such a member.</summary>
    public DateTime? Deadline { get; init; }
}

/// <summary>Where a gang's hosts run.</summary>
/// <param name="Hosts">The labels that each needs; empty if too few members have a free slot.</param>
/// <param name="Error">Why the job cannot continue.</param>
public sealed record GangPlaces(IReadOnlyList<IReadOnlyList<string>> Hosts, JobError? Error = null)
{
    /// <inheritdoc cref="GangTask.Address"/>
    public string? Address { get; init; }

    /// <summary>The address of each host, if there are several.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Addresses { get; init; }

    /// <inheritdoc cref="GangTask.StartSeconds"/>
    public int StartSeconds { get; init; }
}

/// <summary>How a host's attempt ended.</summary>
public enum GangOutcome
{
    /// <summary>A rank or a host failed.</summary>
    Failed,

    /// <summary>Not all hosts found a slot. This does not use a retry.</summary>
    NotStarted,

    /// <summary>Its ranks succeeded.</summary>
    Completed,
}

/// <summary>What became of a <see cref="GangTask"/>.</summary>
/// <param name="Outcome">How it ended.</param>
/// <param name="Error">Why the job cannot continue.</param>
public sealed record GangReport(GangOutcome Outcome, JobError? Error = null)
{
    /// <summary>Why it has not started; null if it has.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SlotRefusal? Refusal { get; init; }
}

/// <summary>A job whose tasks have ended.</summary>
/// <param name="Run">The run.</param>
/// <param name="Attempt">A gang's last attempt.</param>
/// <param name="Starts">How often its ranks were started.</param>
public sealed record CommandEnd(JobRun Run, int Attempt, int Starts);

/// <summary>A job's output.</summary>
/// <param name="Output">The output.</param>
/// <param name="Error">Why there is none.</param>
public sealed record CommandOutcome(JobOutput? Output, JobError? Error = null)
{
    /// <summary>Whether the job has committed, but storage failed afterwards.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsUnfinished { get; init; }
}
