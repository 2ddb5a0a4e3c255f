using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>Ends a job's orchestration as failed, once the reason stands in its <see cref="JobState"/>.</summary>
internal sealed class JobFailedException : Exception
{
    /// <summary>Makes the exception from the reason.</summary>
    public JobFailedException(JobError error)
        : base(
            error.Task is null ? error.Message : $"Task {error.Task} failed: {error.Message}",
            error.Code is null ? null : new ErrorCodeException(error.Code)) => Error = error;

    /// <summary>The reason.</summary>
    public JobError Error { get; }

    /// <summary>Whether a job that failed as a sub-orchestration has ended with this exception.</summary>
    internal static bool Is(TaskFailureDetails? failure) => failure?.ErrorType == typeof(JobFailedException).FullName;

    /// <summary>The code of a job that failed as a sub-orchestration; null if it has none.</summary>
    internal static string? CodeOf(TaskFailureDetails? failure) =>
        failure?.InnerFailure is { } inner && inner.ErrorType == typeof(ErrorCodeException).FullName ? inner.ErrorMessage : null;

    // A task hub passes only the types and messages of exceptions to a parent orchestration.
    private sealed class ErrorCodeException(string code) : Exception(code);
}
