using Azure.Core.Amqp;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.EventHubs;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams;

/// <summary>Reading a partition's log from the real endpoint: directly, and over AMQP, where a hub admits five readers.</summary>
[Trait("Tier", "Full")]
public sealed class EventHubLogTests
{
    [Fact]
    public async Task Read_ASixthReaderOfAPartition_WaitsForAFreeSlot()
    {
        using var folder = new TemporaryFolder();
        var hub = new HubDeclaration("trades", 1) { ConsumerGroups = [HubSlots.UsualReplayGroup] };
        await using var endpoint = await EventHubsEndpoint.StartAsync(new EventHubsOptions { Root = folder.Path, Port = 0, Hubs = [hub] });
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new(EventHubServices.ConnectionName, endpoint.ConnectionString)]).Build();
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Read(settings, EventHubServices.ConnectionName));
        await sender.SendAsync("trades", [new OutgoingEvent("{}"u8.ToArray())]);
        var time = new WatchedTime();
        await using EventHubLog a = new(settings, new(settings), time), b = new(settings, new(settings), time);
        await using var c = new EventHubLog(settings, new(settings), time);
        var readers = new[] { a, a, b, b, c, c }.Select(log => log.ReadAsync("trades", 0, 0, 0, default).GetAsyncEnumerator()).ToList();
        foreach (var reader in readers[..5])
            Assert.True(await reader.MoveNextAsync());

        var sixth = readers[5].MoveNextAsync().AsTask();
        await await Task.WhenAny(sixth, time.Waited.Task);
        Assert.False(sixth.IsCompleted);
        await readers[0].DisposeAsync();

        Assert.True(await sixth);
        Assert.Single(readers[5].Current);
        foreach (var reader in readers)
            await reader.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Scan_DirectlyOrOverAmqp_GivesWhatTheOfficialClientReads(bool isLocal)
    {
        using var folder = new TemporaryFolder();
        var hub = new HubDeclaration("trades", 1) { ConsumerGroups = [HubSlots.UsualReplayGroup], Log = new() { SegmentBytes = 100_000 } };
        await using var endpoint = await EventHubsEndpoint.StartAsync(new EventHubsOptions { Root = folder.Path, Port = 0, Hubs = [hub] });
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new(EventHubServices.ConnectionName, endpoint.ConnectionString)]).Build();
        await using var sender = new EventHubSender(() => EventHubConnectionSettings.Read(settings, EventHubServices.ConnectionName));
        await sender.SendAsync("trades", [.. Enumerable.Range(0, 1_000).Select(i => new OutgoingEvent(
            Enumerable.Repeat((byte)i, i).ToArray(), $"k{i}", null, i % 3 == 0 ? new Dictionary<string, object> { ["n"] = i } : null))]);
        var local = new LocalHubs(() => endpoint, settings);
        await local.Find("trades")!.AppendAsync(0, [new byte[] { 1, 2, 3 }, new byte[300]]);
        await using EventHubLog client = new(settings, new(settings), TimeProvider.System),
            log = new(settings, new(settings), TimeProvider.System, isLocal ? local : null);

        var scanned = await DescribeAsync(log.ScanAsync("trades", 0, 5, 1_000, withProperties: true, default));

        Assert.Equal(await DescribeAsync(client.ReadAsync("trades", 0, 5, 1_000, default)), scanned);
        Assert.Equal(996, scanned.Count);
        Assert.EndsWith(" 060606060606 k6 6", scanned[1], StringComparison.Ordinal);
        Assert.EndsWith(" 010203  ", scanned[^1], StringComparison.Ordinal);
        Assert.Equal(await client.RangeAsync("trades", 0, default), await log.RangeAsync("trades", 0, default));
    }

    private static async Task<List<string>> DescribeAsync(IAsyncEnumerable<IReadOnlyList<StreamEvent>> batches)
    {
        var described = new List<string>();
        await foreach (var batch in batches)
        {
            described.AddRange(batch.Select(one => $"{one.SequenceNumber} {one.Enqueued} {one.Offset} {Convert.ToHexString(one.Body.Span)} "
                + (one.Carrier is AmqpAnnotatedMessage message
                    ? $"{Find(message.MessageAnnotations, "x-opt-partition-key")} {Find(message.ApplicationProperties, "n")}"
                    : $"{((IEventProperties)one.Carrier!).Find("partition-key")} {((IEventProperties)one.Carrier!).Find("n")}")));
        }

        return described;

        static object? Find(IDictionary<string, object?> values, string name) => values.TryGetValue(name, out var value) ? value : null;
    }

    private sealed class WatchedTime : TimeProvider
    {
        public TaskCompletionSource Waited { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Waited.TrySetResult();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
