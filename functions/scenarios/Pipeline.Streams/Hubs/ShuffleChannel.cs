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

/// <summary>The shuffle hub: in this process, or over AMQP.</summary>
internal sealed class ShuffleChannel(IEventHubSender sender, HubSlots hubs, ILocalHubs? local = null) : IShuffleChannel
{
    /// <inheritdoc/>
    public string Hub => hubs.ShuffleHub;

    /// <inheritdoc/>
    public Task<int> CountPartitionsAsync(CancellationToken cancellationToken) =>
        local?.Find(Hub) is { } own ? Task.FromResult(own.PartitionCount) : sender.CountPartitionsAsync(Hub, cancellationToken);

    /// <inheritdoc/>
    public Task SendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken cancellationToken)
    {
        if (local?.Find(Hub) is { } own)
            return own.AppendAsync(partition, messages);
        var id = partition.ToString(CultureInfo.InvariantCulture);
        return sender.SendAsync(Hub, [.. messages.Select(m => new OutgoingEvent(m) { PartitionId = id })], cancellationToken);
    }
}
