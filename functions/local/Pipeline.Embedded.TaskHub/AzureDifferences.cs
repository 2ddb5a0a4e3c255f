using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Durable;

/// <summary>
/// Warns where this task hub does what was asked for and Durable Functions on Azure does not: once for each orchestrator, so that a log
/// stays readable.
/// </summary>
internal sealed class AzureDifferences(ILogger logger)
{
    private readonly ConcurrentDictionary<(string Orchestrator, string Kind), bool> told = new();

    public void TerminatedBeforeStart(InstanceInfo instance) => Tell(
        instance, "was terminated before its scheduled start", "it still starts at that time. Have it check first whether it is still needed");

    public void EventBeforeStart(InstanceInfo instance) => Tell(
        instance, "was sent an event before its scheduled start", "that event is lost. Send events only once it is running");

    public void VersionWithoutDefault(InstanceInfo instance) => Tell(
        instance, "was started with a version, but host.json sets no extensions.durableTask.defaultVersion", "it stays Pending. Set that too");

    public void TerminatedWithChildren(InstanceInfo instance) => Tell(
        instance, "was terminated with its sub-orchestrations", "they keep running. Terminate each by its ID");

    public void PurgedWithChildren(InstanceInfo instance) => Tell(
        instance, "was purged with its sub-orchestrations", "they are not purged. Purge each by its ID, or all by time range");

    public void IdForStorageOnly(InstanceInfo instance) => Tell(
        instance, "was started with an ID that exceeds 100 characters or is not printable ASCII",
        "only the Azure Storage backend accepts it; the Durable Task Scheduler rejects it");

    private void Tell(InstanceInfo instance, string what, string onAzure)
    {
        if (told.TryAdd((instance.Name, what), true))
            logger.LogWarning("Orchestration '{Name}' with id '{Id}' {What}. On Azure {Difference}.", instance.Name, instance.Id, what, onAzure);
    }
}
