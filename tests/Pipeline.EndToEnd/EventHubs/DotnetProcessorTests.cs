using System.Collections.Concurrent;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Storage.Blobs;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.EventHubs;

/// <summary>The official .NET client's processors, with their checkpoints in Azurite.</summary>
public class DotnetProcessorTests(AzuriteFixture fixture) : IClassFixture<AzuriteFixture>
{
    [Fact]
    [Trait("Tier", "Long")]
    public async Task Process_TwoProcessorsOfWhichOneEnds_HandleEveryEventAndARestartGoesOnBehindTheCheckpoints()
    {
        const int Count = 60;
        var checkpoints = new BlobContainerClient((await fixture.GetAsync()).ConnectionString, "checkpoints");
        await checkpoints.CreateAsync();
        await using var running = await RunningEndpoint.StartAsync();
        var handled = new ConcurrentBag<string>();

        var first = new Worker(running, checkpoints, handled);
        await first.Processor.StartProcessingAsync();
        await first.OwnsAsync(4);
        var second = new Worker(running, checkpoints, handled);
        await second.Processor.StartProcessingAsync();
        await Task.WhenAll(first.OwnsAsync(2), second.OwnsAsync(2));
        await AppendAsync(0);
        await HandledAsync(Count);
        await first.Processor.StopProcessingAsync();
        await second.OwnsAsync(4);
        await AppendAsync(Count);
        await HandledAsync(2 * Count);
        await second.Processor.StopProcessingAsync();

        await AppendAsync(2 * Count);
        // Processors deliver at least once, so two of them may both handle an event while its partition changes hands.
        var handledBeforeRestart = handled.Count;
        var third = new Worker(running, checkpoints, handled);
        await third.Processor.StartProcessingAsync();
        await HandledAsync(3 * Count);
        await third.Processor.StopProcessingAsync();

        Assert.Equal(Count, handled.Count - handledBeforeRestart);
        Assert.Empty(first.Errors.Concat(second.Errors).Concat(third.Errors));

        async Task AppendAsync(int from)
        {
            for (var id = 0; id < 4; id++) await running.Hub.Partitions[id].AppendAsync([.. Enumerable.Range(from, Count).Where(i => i % 4 == id).Select(i => Events.Json($"{i}"))]);
        }

        Task HandledAsync(int count) => Poll.UntilAsync(() => Task.FromResult(handled.Distinct().Count() == count), isSo => isSo);
    }

    private sealed class Worker
    {
        private readonly ConcurrentDictionary<string, bool> _owned = [];

        public Worker(RunningEndpoint running, BlobContainerClient checkpoints, ConcurrentBag<string> handled)
        {
            Processor = new EventProcessorClient(checkpoints, EventHubConsumerClient.DefaultConsumerGroupName, running.ConnectionString, RunningEndpoint.HubName,
                new EventProcessorClientOptions { LoadBalancingUpdateInterval = TimeSpan.FromMilliseconds(200) });
            Processor.PartitionInitializingAsync += initializing =>
            {
                initializing.DefaultStartingPosition = EventPosition.Earliest;
                _owned[initializing.PartitionId] = true;
                return Task.CompletedTask;
            };
            Processor.PartitionClosingAsync += closing =>
            {
                _owned.TryRemove(closing.PartitionId, out _);
                return Task.CompletedTask;
            };
            Processor.ProcessEventAsync += async one =>
            {
                await one.UpdateCheckpointAsync();
                handled.Add(one.Data.EventBody.ToString());
            };
            Processor.ProcessErrorAsync += error =>
            {
                Errors.Add(error.Exception);
                return Task.CompletedTask;
            };
        }

        public EventProcessorClient Processor { get; }

        public ConcurrentBag<Exception> Errors { get; } = [];

        public Task OwnsAsync(int partitions) => Poll.UntilAsync(() => Task.FromResult(_owned.Count == partitions), isSo => isSo);
    }
}
