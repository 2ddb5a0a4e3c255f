using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;

namespace Pipeline.Monitoring;

/// <summary>The log of a job.</summary>
/// <param name="Entries">The newest entries, oldest first.</param>
/// <param name="Truncated">Whether there are older ones.</param>
internal sealed record JobLog(IReadOnlyList<JobLogEntry> Entries, bool Truncated);

/// <summary>An attempt of a task, a line that a task logged, or an event of the job itself.</summary>
/// <param name="Id">Identifies the entry. A running task's entry is replaced when the task ends.</param>
/// <param name="Time">When it was logged, or the task started.</param>
/// <param name="Level">Information, Warning, Error or Critical.</param>
/// <param name="Message">The text; for a task, its error.</param>
/// <param name="Task">The task; null for an event of the job.</param>
/// <param name="Instance">The host name and process id where the task ran, or the name of its runner.</param>
/// <param name="Status">Whether the task runs, or how it ended; null if the entry is no attempt of a task.</param>
/// <param name="Milliseconds">The task's duration; null unless its end is known.</param>
internal sealed record JobLogEntry(
    string Id,
    DateTimeOffset Time,
    string Level,
    string? Message = null,
    string? Task = null,
    string? Instance = null,
    TaskState? Status = null,
    double? Milliseconds = null)
{
    /// <summary>The id of the last entry of a job that has ended.</summary>
    internal const string EndId = "ended";

    private const int MaxMessageLength = 4_000;

    /// <summary>For a line that a command job's program wrote: stdout or stderr.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Stream { get; init; }

    /// <summary>The time of the entry's last change, by which logs are sorted.</summary>
    internal DateTimeOffset UpdatedAt => Time.AddMilliseconds(Milliseconds ?? 0);

    internal static string NewId() => Guid.NewGuid().ToString("n")[^12..];

    /// <summary>This task's entry after its end.</summary>
    internal JobLogEntry Ended(TaskState status, TimeSpan elapsed, string? error) => this with
    {
        Level = (status == TaskState.Failed ? LogLevel.Error : LogLevel.Information).ToString(),
        Message = Truncate(error),
        Status = status,
        Milliseconds = Math.Round(elapsed.TotalMilliseconds, 1),
    };

    /// <summary>A line that this task logs.</summary>
    internal JobLogEntry Line(DateTimeOffset time, LogLevel level, string text) =>
        new(NewId(), time, level.ToString(), Truncate(text), Task, Instance);

    private static string? Truncate(string? text) => text is { Length: > MaxMessageLength } ? $"{text[..MaxMessageLength]} …" : text;
}

/// <summary>Whether an attempt of a task runs, or how it ended.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TaskState>))]
internal enum TaskState
{
    /// <summary>It is running.</summary>
    Running,

    /// <summary>It returned a result.</summary>
    Completed,

    /// <summary>It failed. After a transient error, another attempt follows.</summary>
    Failed,

    /// <summary>Its job was cancelled, or its instance stopped.</summary>
    Interrupted,
}
