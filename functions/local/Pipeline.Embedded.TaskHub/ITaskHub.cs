using Microsoft.DurableTask.Client;

namespace Pipeline.Embedded.Durable;

/// <summary>A task hub as the host uses it: on SQLite for one machine, or on Azure Storage for a cluster.</summary>
internal interface ITaskHub
{
    /// <summary>Starts and manages orchestrations. Usable once the hub has started.</summary>
    DurableTaskClient Client { get; }

    /// <summary>Opens the store and resumes unfinished work.</summary>
    Task StartAsync(CancellationToken cancellationToken = default);

    /// <summary>Takes no more work, and waits for running activities.</summary>
    /// <param name="cancellationToken">Cancels those activities; they run again later.</param>
    Task StopAsync(CancellationToken cancellationToken = default);

    /// <summary>The history of an instance's newest execution; null if there is no such instance.</summary>
    Task<IReadOnlyList<HistoryEntry>?> GetHistoryAsync(string instanceId, CancellationToken cancellationToken);

    /// <summary>Terminates an instance with a raw output, which need not be JSON.</summary>
    /// <exception cref="InstanceNotFoundException">There is no such instance.</exception>
    /// <exception cref="InstanceStateException">It has ended.</exception>
    Task TerminateAsync(string instanceId, string? output, CancellationToken cancellationToken = default);
}
