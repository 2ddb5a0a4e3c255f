namespace Pipeline.Streams;

/// <summary>Adds live views to the logs of sources. A sequence number is a version, and 0 stands for the latest snapshot.</summary>
internal sealed class ViewLogs(ViewTables tables) : IPartitionLog
{
    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken) => Task.FromResult(1);

    public async Task<LogRange> RangeAsync(string hub, int partition, CancellationToken cancellationToken)
    {
        // A lag is shown to those who may see the stream, but not the view below it.
        Storage.AccessContext.Leave();
        var table = await tables.GetAsync(ViewHub.ViewOf(hub), cancellationToken);
        return new LogRange(0, table.Version, table.CommittedAt);
    }

    public Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset time, CancellationToken cancellationToken) =>
        throw HasNoEvents(hub);

    public IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(
        string hub, int partition, long first, long last, CancellationToken cancellationToken) => throw HasNoEvents(hub);

    private static EventHubException HasNoEvents(string hub) =>
        new($"'{ViewHub.ViewOf(hub)}' is a view, which has rows and no events. To watch it, run 'pipeline subscribe'.");
}
