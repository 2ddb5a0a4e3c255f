using System.Globalization;

namespace Pipeline.Streams;

/// <summary>Sends messages to partitions of the shuffle hub.</summary>
internal interface IShuffleChannel
{
    /// <summary>The hub, whose log has what was sent.</summary>
    string Hub { get; }

    /// <summary>How many partitions the hub has.</summary>
    Task<int> CountPartitionsAsync(CancellationToken cancellationToken);

    /// <summary>Sends messages to one partition, in order; returns when the hub has all of them safe.</summary>
    Task SendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken);
}

/// <summary>The shuffle hub over AMQP.</summary>
internal sealed class ShuffleChannel(IEventHubSender sender, HubSlots hubs) : IShuffleChannel
{
    /// <inheritdoc/>
    public string Hub => hubs.ShuffleHub;

    /// <inheritdoc/>
    public Task<int> CountPartitionsAsync(CancellationToken cancellationToken) => sender.CountPartitionsAsync(Hub, cancellationToken);

    /// <inheritdoc/>
    public Task SendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken)
    {
        var id = partition.ToString(CultureInfo.InvariantCulture);
        return sender.SendAsync(Hub, [.. messages.Select(m => new OutgoingEvent(m) { PartitionId = id })], cancellationToken);
    }
}
