using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>The constants that the app and its runners share.</summary>
internal static class RunnerProtocol
{
    /// <summary>The most bytes that one request reads or writes.</summary>
    public const int PartBytes = 8 << 20;

    public const int MaxLogLines = 500;

    /// <summary>The major and minor version of Pipeline. A runner of another one could misread a plan.</summary>
    public static string Version { get; } = typeof(RunnerProtocol).Assembly.GetName().Version!.ToString(2);
}

/// <summary>What a runner reports with each poll.</summary>
/// <param name="Name">Its name within its pool.</param>
/// <param name="Version">The major and minor version of its Pipeline.</param>
/// <param name="Platform">Linux, macOS or Windows.</param>
/// <param name="Slots">The maximum number of tasks that it runs at a time.</param>
/// <param name="Running">The tasks that it runs.</param>
/// <param name="Cpus">The cores that no task has reserved.</param>
/// <param name="Memory">The bytes of memory that no task has reserved.</param>
/// <param name="Address">Where the other hosts of a gang reach it; null if they cannot.</param>
/// <param name="Network">Only runners with the same value reach each other.</param>
/// <param name="Phase">Whether this is its first or its last poll.</param>
internal sealed record RunnerState(
    string Name, string Version, string Platform, int Slots, int Running, int Cpus, long Memory, string? Address, string? Network,
    RunnerPhase Phase)
{
    public const string Linux = "Linux";

    /// <summary>All its cores.</summary>
    public int TotalCpus { get; init; }

    /// <summary>All its bytes of memory.</summary>
    public long TotalMemory { get; init; }

    /// <summary>The value that the app has given it, and 0 before that. Of two runners with one name, the later has the higher.</summary>
    public long Generation { get; init; }

    /// <summary>The runner once its tasks have ended.</summary>
    public RunnerState WhenIdle() => this with { Running = 0, Cpus = TotalCpus, Memory = TotalMemory };

    /// <summary>Whether the runner could start a task now.</summary>
    public bool Fits(Resources needs, bool needsLinux) =>
        Running < Slots && needs.FitsIn(new Resources(Cpus, Memory)) && (!needsLinux || Platform == Linux);
}

/// <summary>Where a runner is in its life.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<RunnerPhase>))]
internal enum RunnerPhase
{
    /// <summary>It has polled before.</summary>
    Running,

    /// <summary>It polls for the first time.</summary>
    Starting,

    /// <summary>It exits, and takes no task.</summary>
    Leaving,
}

/// <summary>The response to a poll.</summary>
/// <param name="Pool">The runner's pool.</param>
/// <param name="Task">The task that the runner now has; null for none.</param>
/// <param name="RetryAfterSeconds">The longest pause before the next poll.</param>
/// <param name="Doorbell">A cheaper way to wait; null for none.</param>
/// <param name="Generation">What the runner reports as its generation from now on.</param>
internal sealed record PollResponse(string Pool, LeasedTask? Task, int RetryAfterSeconds, Doorbell? Doorbell, long Generation);

/// <summary>A blob without data that changes whenever the pool gets a task. Reading it wakes no instance of the app.</summary>
/// <param name="Url">An address that reads only this blob, for an hour.</param>
/// <param name="Content">Its content before the poll, in base64.</param>
/// <param name="RetryAfterSeconds">The longest pause before the next poll, for a runner that can read the blob.</param>
internal sealed record Doorbell(Uri Url, string Content, int RetryAfterSeconds);

/// <summary>A task for a runner.</summary>
/// <param name="Token">The task's token, which ends with the lease.</param>
/// <param name="JobId">The job.</param>
/// <param name="Activity">The activity to run.</param>
/// <param name="Input">The activity's input, as JSON.</param>
/// <param name="Cpus">The cores that the task reserves.</param>
/// <param name="Memory">The bytes of memory that the task reserves.</param>
/// <param name="LeaseSeconds">When the lease ends, unless it is renewed.</param>
internal sealed record LeasedTask(string Token, string JobId, string Activity, string Input, int Cpus, long Memory, int LeaseSeconds);

/// <summary>A renewed lease.</summary>
/// <param name="LeaseSeconds">When the lease ends, unless it is renewed again.</param>
/// <param name="IsCancelled">Whether the job was cancelled.</param>
internal sealed record LeaseRenewal(int LeaseSeconds, bool IsCancelled);

/// <summary>A line for a job's log.</summary>
/// <param name="Task">The task, as the log calls it.</param>
/// <param name="Stream">stdout or stderr; null for an event of the task.</param>
/// <param name="Text">The line.</param>
internal sealed record RunnerLogLine(string Task, string? Stream, string Text);

/// <summary>How a task has ended on a runner.</summary>
/// <param name="Outcome">The kind of end.</param>
/// <param name="Result">Of a completed task: the activity's result, as JSON.</param>
/// <param name="Error">Of a failed or crashed task: the reason.</param>
internal sealed record TaskEnd(TaskOutcome Outcome, string? Result = null, JobError? Error = null);

/// <summary>The kinds of end of a task on a runner.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TaskOutcome>))]
internal enum TaskOutcome
{
    /// <summary>The runner is stopping, and leaves the task to another.</summary>
    Returned,

    /// <summary>The activity has a result.</summary>
    Completed,

    /// <summary>The job cannot continue.</summary>
    Failed,

    /// <summary>The activity has thrown an exception, and another attempt may succeed.</summary>
    Crashed,
}
