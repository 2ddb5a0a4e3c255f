namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Gives producers their ids, and knows those that it has given since the start from older ones.</summary>
internal sealed class ProducerIds
{
    private const int CounterBits = 32;

    private readonly long _start = Random.Shared.NextInt64(int.MaxValue);
    private uint _count;

    /// <summary>An id that no other producer has.</summary>
    public long Next() => (_start << CounterBits) | Interlocked.Increment(ref _count);

    /// <summary>Whether an id was given since the start: its producer cannot have stored anything before.</summary>
    public bool IsOfThisStart(long id) => id >> CounterBits == _start;
}
