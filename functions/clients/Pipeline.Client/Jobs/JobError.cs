using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>Why a job failed, and what to do about it.</summary>
/// <param name="Message">What went wrong.</param>
/// <param name="Task">The task that failed, for example <c>scan/3</c>; null if the error is not specific to a task.</param>
/// <param name="Blob">The blob on which it failed, as <c>container/path</c>; null if the error is not specific to a blob.</param>
/// <param name="Advice">How to fix the error; null if there is nothing to add to the message.</param>
public sealed record JobError(string Message, string? Task = null, string? Blob = null, string? Advice = null)
{
    /// <summary>What a task says that gave up because its job was cancelled.</summary>
    internal const string Cancelled = "The job was cancelled.";

    /// <summary>The cause as a stable code, such as <c>write-conflict</c>; null if none applies, and for older jobs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Code { get; init; }

    /// <summary>Whether it is no failure, but the end of a cancelled job whose tasks heard of it before its orchestration.</summary>
    internal bool IsCancellation => Code is null ? Message == Cancelled : Code == ErrorCodes.Cancelled;

    /// <summary>The error of a task whose job was cancelled.</summary>
    internal static JobError Cancellation(string? task = null) => new(Cancelled, task) { Code = ErrorCodes.Cancelled };
}
