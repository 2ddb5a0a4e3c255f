namespace Pipeline.Streams;

/// <summary>
/// Numbers the partitions of a stream's hubs, so that one number names the place of an event: those of its own hub from 0 on, as the hub does, those of a
/// joined one from 10,000 on.
/// </summary>
internal static class HubPartition
{
    private const int PerHub = 10_000;

    /// <summary>The number of a hub's partition.</summary>
    public static int Number(int source, int partition) => (source * PerHub) + partition;

    /// <summary>Which of the stream's hubs a number is of, and which partition there.</summary>
    public static (int Source, int Partition) Of(int number) => (number / PerHub, number % PerHub);

    /// <summary>The numbers of all partitions.</summary>
    public static async Task<IReadOnlyList<int>> AllAsync(IPartitionLog log, IEnumerable<string> hubs, CancellationToken cancellationToken)
    {
        var numbers = new List<int>();
        foreach (var (source, hub) in hubs.Index())
            numbers.AddRange(Enumerable.Range(0, await log.CountPartitionsAsync(hub, cancellationToken)).Select(partition => Number(source, partition)));
        return numbers;
    }
}
