namespace Pipeline.Streams;

/// <summary>Sends events to event hubs.</summary>
public interface IEventHubSender
{
    /// <summary>
    /// Sends events, and ends when the hub has stored them all. Those of one key or partition arrive in their order. An event may
    /// arrive twice, where a connection broke before the hub's answer had come.
    /// </summary>
    /// <param name="hub">The hub.</param>
    /// <param name="events">The events; none does nothing.</param>
    /// <param name="cancellationToken">Stops the sending; events may have been sent by then.</param>
    /// <exception cref="EventHubException">Not all could be sent: the hub is unknown, not to be reached, or refuses an event.</exception>
    Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default);

    /// <summary>The number of a hub's partitions; their ids are the numbers from 0.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="cancellationToken">Gives up asking.</param>
    /// <exception cref="EventHubException">The hub is unknown or not to be reached.</exception>
    Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default);
}

/// <summary>An event to send. What it points to must stay as it is until the sending has ended.</summary>
/// <param name="Body">Its body.</param>
/// <param name="PartitionKey">Events of one key go to one partition and keep their order; null for none.</param>
/// <param name="PartitionId">The partition that it goes to, whatever its key; null to go by the key or, without one, to any.</param>
/// <param name="Properties">Values to go with it: texts, numbers, booleans, bytes, times and GUIDs; null for none.</param>
public readonly record struct OutgoingEvent(
    ReadOnlyMemory<byte> Body,
    string? PartitionKey = null,
    string? PartitionId = null,
    IReadOnlyDictionary<string, object>? Properties = null);

/// <summary>An event hub cannot be reached, or refuses what is asked of it; the message says which and what to do.</summary>
/// <param name="message">What is wrong and what to do.</param>
/// <param name="innerException">What caused it, if anything did.</param>
internal sealed class EventHubException(string message, Exception? innerException = null) : Exception(message, innerException), IConflict
{
    /// <summary>Whether a message exceeds the max size, so that no retry can succeed.</summary>
    internal bool IsTooLarge { get; init; }

    /// <summary>Whether the hub has not answered or is busy, so that a retry may succeed.</summary>
    internal bool IsUnreachable { get; init; }
}
