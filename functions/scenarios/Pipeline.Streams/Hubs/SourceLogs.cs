namespace Pipeline.Streams;

/// <summary>The logs of all sources: event hubs and Kafka topics.</summary>
/// <param name="hubs">The logs of the app's event hubs.</param>
/// <param name="slots">The hubs that have a trigger.</param>
/// <param name="kafka">The logs of Kafka clusters; null without the connector.</param>
/// <param name="local">The hubs in this process; null where there are none.</param>
internal sealed class SourceLogs(IPartitionLog hubs, HubSlots slots, IKafkaLog? kafka, IHubNamespace? local) : IPartitionLog
{
    /// <summary>The changelogs of live views; null where there are none.</summary>
    public ViewLogs? Views { get; init; }

    /// <summary>What reads a source continuously; null where a trigger delivers its events.</summary>
    public ILogFollower? FollowerOf(string hub) => KafkaTopic.Of(hub) is not null ? kafka
        : local is { IsInUse: true } && !ViewHub.Is(hub) && !slots.Names.Contains(hub, StringComparer.OrdinalIgnoreCase) ? local
        : null;

    /// <inheritdoc/>
    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken) =>
        Of(hub).CountPartitionsAsync(hub, cancellationToken);

    /// <inheritdoc/>
    public Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken) =>
        Of(hub).RangeAsync(hub, partition, cancellationToken);

    /// <inheritdoc/>
    public Task<DateTimeOffset?> CreatedAtAsync(string hub, CancellationToken cancellationToken) =>
        Of(hub).CreatedAtAsync(hub, cancellationToken);

    /// <inheritdoc/>
    public Task<RecentLog?> RecentAsync(string hub, int partition, CancellationToken cancellationToken) =>
        Of(hub).RecentAsync(hub, partition, cancellationToken);

    /// <inheritdoc/>
    public Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset time, CancellationToken cancellationToken) =>
        Of(hub).FirstSinceAsync(hub, partition, time, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(
        string hub, int partition, long first, long last, CancellationToken cancellationToken) =>
        Of(hub).ReadAsync(hub, partition, first, last, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<IReadOnlyList<StreamEvent>> ScanAsync(
        string hub, int partition, long first, long last, bool withProperties, CancellationToken cancellationToken) =>
        Of(hub).ScanAsync(hub, partition, first, last, withProperties, cancellationToken);

    private IPartitionLog Of(string hub)
    {
        if (Views is not null && ViewHub.Is(hub)) return Views;
        return KafkaTopic.Of(hub) is null ? hubs : kafka ?? throw new EventHubException("This app does not include the Kafka connector.");
    }
}
