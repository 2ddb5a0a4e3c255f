using Microsoft.DurableTask;

namespace Pipeline.Embedded.Durable;

/// <summary>An activity failed in another process.</summary>
/// <param name="details">What was thrown there.</param>
internal sealed class RemoteTaskException(TaskFailureDetails details) : Exception(details.ErrorMessage)
{
    public TaskFailureDetails Details { get; } = details;
}
