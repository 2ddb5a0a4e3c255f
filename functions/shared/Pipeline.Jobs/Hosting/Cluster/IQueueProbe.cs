namespace Pipeline.Jobs;

/// <summary>Checks the queues of the task hub, which no query of its client touches. Only a host that is a member registers it.</summary>
internal interface IQueueProbe
{
    /// <summary>Sends one request, and throws if it fails.</summary>
    Task CheckQueuesAsync(CancellationToken cancellationToken);
}
