namespace Pipeline.Streams;

/// <summary>The hubs that this process hosts itself. Using them directly saves AMQP, and is never needed for a right result.</summary>
internal interface ILocalHubs
{
    /// <summary>A hub of the app's connection; null if another process hosts it.</summary>
    ILocalHub? Find(string name);
}

/// <summary>
/// A hub in this process. Its members mean what those of <see cref="IPartitionLog"/> and <see cref="IShuffleChannel"/> do.
/// </summary>
internal interface ILocalHub
{
    /// <summary>The number of partitions.</summary>
    int PartitionCount { get; }

    /// <summary>When it was created.</summary>
    DateTimeOffset CreatedAt { get; }

    /// <summary>The events that a partition retains.</summary>
    LogRange Range(int partition);

    /// <summary>Reads events in batches that share their memory.</summary>
    IEnumerable<IReadOnlyList<StreamEvent>> Scan(int partition, long first, long last);

    /// <summary>Appends events with these bodies, and completes when they are durable.</summary>
    Task AppendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> bodies);
}
