using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>
/// Recognises an orchestration that the Functions host has marked as failed because its instance was stopping. The host passes on only
/// text. These are from issues 3216, 3452, 3340 and 2165 of Azure/azure-functions-durable-extension.
/// </summary>
internal static class InstanceShutdown
{
    private static readonly string[] s_symptoms =
    [
        "Object name: 'IServiceProvider'", @"Object name: \u0027IServiceProvider\u0027", "No process is associated with this object",
        "The host is disposed and cannot be used",
    ];

    public static bool Caused(OrchestrationMetadata instance) => instance.RuntimeStatus == OrchestrationRuntimeStatus.Failed
        && (instance.SerializedCustomStatus is null or "null" || instance.ReadCustomStatusAs<JobState>()?.Error is null)
        && Caused(instance.FailureDetails, instance.SerializedOutput);

    public static bool Caused(TaskFailedException child) => Caused(child.FailureDetails, child.Message);

    // A job's own error may quote anything.
    private static bool Caused(TaskFailureDetails? details, string? text)
    {
        for (var cause = details; cause is not null; cause = cause.InnerFailure) text += $"\n{cause.ErrorType}: {cause.ErrorMessage}";
        return text is not null && !text.Contains(nameof(JobFailedException), StringComparison.Ordinal)
            && s_symptoms.Any(symptom => text.Contains(symptom, StringComparison.Ordinal));
    }
}
