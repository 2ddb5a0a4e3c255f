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
        instance, "was terminated before the time it is scheduled for", "it starts then nevertheless. Have it look first whether it is still wanted");

    public void EventBeforeStart(InstanceInfo instance) => Tell(
        instance, "was sent an event before the time it is scheduled for", "that event is lost. Send events only when it runs");

    public void VersionWithoutDefault(InstanceInfo instance) => Tell(
        instance, "was started with a version, while host.json sets no extensions.durableTask.defaultVersion", "it stays Pending. Set that one, too");

    public void TerminatedWithChildren(InstanceInfo instance) => Tell(
        instance, "was terminated with its sub-orchestrations", "those go on. Terminate each by its id");

    public void PurgedWithChildren(InstanceInfo instance) => Tell(
        instance, "was purged with its sub-orchestrations", "those stay. Purge each by its id, or all by their time");

    public void IdForStorageOnly(InstanceInfo instance) => Tell(
        instance, "was started with an id of more than 100 characters, or others than printable ASCII",
        "only the Azure Storage backend takes it; the Durable Task Scheduler refuses it");

    private void Tell(InstanceInfo instance, string what, string onAzure)
    {
        if (told.TryAdd((instance.Name, what), true))
            logger.LogWarning("Orchestration '{Name}' with id '{Id}' {What}. On Azure {Difference}.", instance.Name, instance.Id, what, onAzure);
    }
}
