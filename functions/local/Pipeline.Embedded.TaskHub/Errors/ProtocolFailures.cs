using System.Diagnostics.CodeAnalysis;
using Microsoft.DurableTask;
using Protocol = Microsoft.DurableTask.Protobuf;

namespace Pipeline.Embedded.Durable;

/// <summary>Failures as the official worker's messages carry them.</summary>
internal static class ProtocolFailures
{
    [return: NotNullIfNotNull(nameof(details))]
    public static TaskFailureDetails? Read(Protocol.TaskFailureDetails? details) => details is null
        ? null
        : new TaskFailureDetails(details.ErrorType, details.ErrorMessage, details.StackTrace, Read(details.InnerFailure), null);

    [return: NotNullIfNotNull(nameof(details))]
    public static Protocol.TaskFailureDetails? Write(TaskFailureDetails? details) => details is null ? null : new()
    {
        ErrorType = details.ErrorType,
        ErrorMessage = details.ErrorMessage,
        StackTrace = details.StackTrace,
        InnerFailure = Write(details.InnerFailure),
    };
}
