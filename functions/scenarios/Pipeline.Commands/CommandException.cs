using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>A failure of a command job that a retry of the activity would not heal.</summary>
internal sealed class CommandException(string message, string? advice = null, string? task = null) : Exception(message)
{
    /// <inheritdoc cref="JobFaults.Describe"/>
    public static JobError? Describe(Exception exception, string activity) => exception is CommandException e
        ? new JobError(e.Message, e.Task ?? activity, Advice: e.Advice) { Code = e.Code }
        : JobFaults.Describe(exception, activity);

    /// <inheritdoc cref="JobError.Code"/>
    public string? Code { get; init; }

    private string? Advice => advice;

    private string? Task => task;
}
