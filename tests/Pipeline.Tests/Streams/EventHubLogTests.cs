using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.EventHubs;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams;

/// <summary>Several instances read one partition's log over AMQP, from a hub that admits five readers.</summary>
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
