using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>A consumer in its group.</summary>
/// <param name="id">What the group calls it.</param>
/// <param name="clientId">What it calls itself.</param>
internal sealed class GroupMember(string id, string clientId) : IDisposable
{
    /// <summary>What the group calls it.</summary>
    public string Id { get; } = id;

    /// <summary>What it calls itself.</summary>
    public string ClientId { get; } = clientId;

    /// <summary>What it said when it last joined.</summary>
    public required JoinGroup.Request Request { get; set; }

    /// <summary>Its partitions, in a form that only clients read.</summary>
    public byte[] Share { get; set; } = [];

    /// <summary>Ends when all have joined the next generation; null unless it waits for that.</summary>
    public TaskCompletionSource<JoinGroup.Result>? Joining { get; set; }

    /// <summary>Ends when the leader has shared out the partitions; null unless it waits for that.</summary>
    public TaskCompletionSource<SyncGroup.Result>? Syncing { get; set; }

    /// <summary>Runs out when it gives no sign of life.</summary>
    public required ITimer Session { get; init; }

    /// <summary>What it tells the leader for a way of sharing.</summary>
    public byte[]? MetadataOf(string protocol) => Request.Protocols.Find(known => known.Name == protocol).Metadata;

    /// <inheritdoc/>
    public void Dispose() => Session.Dispose();
}
