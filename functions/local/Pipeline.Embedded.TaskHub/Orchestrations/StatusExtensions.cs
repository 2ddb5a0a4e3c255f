using Microsoft.DurableTask.Client;

namespace Pipeline.Embedded.Durable;

internal static class StatusExtensions
{
    /// <summary>An execution ended so that the instance goes on with the next. The official name for it is obsolete, since clients never see it.</summary>
    public const OrchestrationRuntimeStatus ContinuedAsNew = (OrchestrationRuntimeStatus)2;

    /// <summary>Whether an instance of this status can still receive something.</summary>
    public static bool IsLive(this OrchestrationRuntimeStatus status) => status
        is OrchestrationRuntimeStatus.Running or OrchestrationRuntimeStatus.Pending or OrchestrationRuntimeStatus.Suspended;
}
