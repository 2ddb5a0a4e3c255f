using System.Runtime.CompilerServices;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>An instance's client of Event Hubs and of Kafka.</summary>
internal sealed class RemoteHubs(FlexApp app, FlexInstance instance) : IKafkaLog, IShuffleChannel
{
    public string Hub => FakeHubs.Shuffle;

    private RecentLogs Recent => LazyInitializer.EnsureInitialized(ref field, () => new RecentLogs(this, app.Clock));

    public string? FaultOf(string connection) => null;

    // The real client remembers the count.
    public Task<int> CountPartitionsAsync(string hub, CancellationToken ct) => Task.FromResult(app.Hubs.Partitions);

    public Task<int> CountPartitionsAsync(CancellationToken ct) => CountPartitionsAsync(Hub, ct);

    public async Task<LogRange> RangeAsync(string hub, int partition, CancellationToken ct)
    {
        await instance.RequestAsync($"range of {hub}/{partition}", Durations.Request);
        return await app.Hubs.RangeAsync(hub, partition, ct);
    }

    public async Task<DateTimeOffset?> CreatedAtAsync(string hub, CancellationToken ct)
    {
        await instance.RequestAsync($"properties of {hub}", Durations.Request);
        return DateTimeOffset.UnixEpoch;
    }

    public Task<RecentLog?> RecentAsync(string hub, int partition, CancellationToken ct) => Recent.GetAsync(hub, partition, ct);

    public async Task<long> FirstSinceAsync(string hub, int partition, DateTimeOffset time, CancellationToken ct)
    {
        await instance.RequestAsync($"seek in {hub}/{partition}", Durations.Receiver);
        return await app.Hubs.FirstSinceAsync(hub, partition, time, ct);
    }

    public async IAsyncEnumerable<IReadOnlyList<StreamEvent>> ReadAsync(
        string hub, int partition, long first, long last, [EnumeratorCancellation] CancellationToken ct)
    {
        await instance.RequestAsync($"read {hub}/{partition} {first}..{last}", Durations.Receiver);
        foreach (var batch in app.Hubs.Log(hub, partition).Skip((int)first).TakeWhile(one => one.SequenceNumber <= last).Chunk(10_000))
        {
            await instance.ComputeAsync(Durations.Event * batch.Length);
            yield return batch;
        }
    }

    public async IAsyncEnumerable<LogBatch> FollowAsync(
        string hub, int partition, long first, [EnumeratorCancellation] CancellationToken ct)
    {
        await instance.RequestAsync($"follow {hub}/{partition}", Durations.Receiver);
        while (true)
        {
            var events = await app.ReceiveAsync(hub, partition, first, ct);
            await instance.RequestAsync($"receive {hub}/{partition}", Durations.Request);
            await instance.ComputeAsync(Durations.Event * events.Count);
            yield return new LogBatch(events, first += events.Count);
        }
    }

    public async Task SendAsync(int partition, IReadOnlyList<ReadOnlyMemory<byte>> messages, CancellationToken ct)
    {
        await instance.RequestAsync($"send to shuffle/{partition}", Durations.Request);
        await app.Hubs.SendAsync(partition, messages, ct);
        app.Arrived(Hub, partition, messages.Sum(message => 1 + (message.Length / 65_536)));
    }
}
