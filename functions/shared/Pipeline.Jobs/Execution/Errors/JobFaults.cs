using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>Tells failures that trying again cannot heal from those that it can.</summary>
internal static class JobFaults
{
    internal const string CorrectTheSpec = "Correct the spec and submit it again.";

    /// <summary>The error to show, or null where the failure may pass and the task should be tried again.</summary>
    /// <param name="exception">The failure.</param>
    /// <param name="task">The task that failed.</param>
    public static JobError? Describe(Exception exception, string task)
    {
        if (exception is not (ICodedError or InsufficientExecutionStackException)) return null;
        var code = ErrorCodes.Of(exception) ?? ErrorCodes.InvalidQuery;
        return ErrorCodes.IsTransient(code) ? null : new JobError(exception.Message, task, Advice: AdviceFor(exception)) { Code = code };
    }

    private static string? AdviceFor(Exception exception) => exception switch
    {
        SpecException => CorrectTheSpec,
        SqlException => "Correct the query and submit it again.",
        SqlMemoryException => "Raise options.memoryPerTask, lower options.taskSize, or filter earlier.",
        SqlTimeoutException => "Raise options.taskTimeoutSeconds, or lower options.taskSize.",
        SqlExecutionException => "Correct the query or the data it reads, and submit it again.",
        _ => null,
    };
}
