using System.Text;
using Azure.Core.Amqp;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;

namespace Pipeline.EndToEnd.EventHubs;

/// <summary>What the producers of the official .NET client send arrives as it was, or their own exceptions say why not.</summary>
public class DotnetProducerTests
{
    [Fact]
    public async Task Send_BatchOfAKeyOrAPartition_ArrivesThere()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = DotnetClient.Producer(running);
        await using var consumer = DotnetClient.Consumer(running);

        foreach (var options in (CreateBatchOptions[])[new() { PartitionKey = "größer" }, new() { PartitionId = "2" }, new()])
        {
            using var batch = await producer.CreateBatchAsync(options);
            Assert.True(batch.TryAdd(new EventData($"{options.PartitionKey}{options.PartitionId}")));
            Assert.True(batch.TryAdd(new EventData("second")));
            await producer.SendAsync(batch);
        }

        var received = (await consumer.ReadEventsAsync().TakeAsync(6)).ToLookup(one => one.Text());
        var keyed = Assert.Single(received["größer"]);
        Assert.Equal("größer", keyed.Data.PartitionKey);
        Assert.Equal($"{running.Hub.Route(Encoding.UTF8.GetBytes("größer"))}", keyed.Partition.PartitionId);
        Assert.Equal("2", Assert.Single(received["2"]).Partition.PartitionId);
        Assert.Null(Assert.Single(received[""]).Data.PartitionKey);
        Assert.Equal(3, received["second"].Count());
    }

    [Fact]
    public async Task Send_PropertiesOfEveryType_ArriveAsTheyWere()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = DotnetClient.Producer(running);
        await using var consumer = DotnetClient.Consumer(running);
        var sent = new EventData("body") { MessageId = "m1", CorrelationId = "c1", ContentType = "text/plain" };
        object[] values =
        [
            "text", true, 'c', (byte)1, (sbyte)-2, (short)-3, (ushort)4, -5, 6u, -7L, 8ul, 9.5f, -10.25, 11.125m, Guid.NewGuid(), new byte[] { 12, 13 },
            new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc), new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.FromHours(2)), TimeSpan.FromMinutes(14), new Uri("https://example.com/"),
        ];
        foreach (var value in values) sent.Properties[value.GetType().Name] = value;
        sent.GetRawAmqpMessage().Properties.Subject = "s1";
        sent.GetRawAmqpMessage().MessageAnnotations["x-own"] = 15;

        await producer.SendAsync([sent], new SendEventOptions { PartitionId = "1" });

        var received = Assert.Single(await consumer.ReadEventsFromPartitionAsync("1", EventPosition.Earliest).TakeAsync(1)).Data;
        Assert.Equal("body", received.EventBody.ToString());
        Assert.Equal(sent.Properties.ToDictionary(), received.Properties.ToDictionary());
        Assert.Equal(("m1", "c1", "text/plain"), (received.MessageId, received.CorrelationId, received.ContentType));
        Assert.Equal("s1", received.GetRawAmqpMessage().Properties.Subject);
        Assert.Equal(15, received.SystemProperties["x-own"]);
        Assert.Equal((0, $"{running.Hub.Partitions[1].State.LastOffset}"), (received.SequenceNumber, received.OffsetString));
        Assert.InRange(received.EnqueuedTime, DateTimeOffset.UtcNow.AddMinutes(-1), DateTimeOffset.UtcNow);
    }

    [Fact]
    public async Task Send_BodiesOfEveryKind_ArriveAsTheyWere()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = DotnetClient.Producer(running);
        await using var consumer = DotnetClient.Consumer(running);
        AmqpMessageBody[] bodies =
        [
            AmqpMessageBody.FromValue("a value"),
            AmqpMessageBody.FromSequence([[1, "two"], [3.5]]),
            AmqpMessageBody.FromData([new byte[] { 1, 2 }, new byte[] { 3 }]),
        ];

        await producer.SendAsync(bodies.Select(body => new EventData(new AmqpAnnotatedMessage(body))), new SendEventOptions { PartitionId = "0" });

        var received = (await consumer.ReadEventsFromPartitionAsync("0", EventPosition.Earliest).TakeAsync(3)).ConvertAll(one => one.Data.GetRawAmqpMessage().Body);
        Assert.True(received[0].TryGetValue(out var value));
        Assert.Equal("a value", value);
        Assert.True(received[1].TryGetSequence(out var sequence));
        Assert.Equal([[1, "two"], [3.5]], sequence);
        Assert.True(received[2].TryGetData(out var data));
        Assert.Equal([[1, 2], [3]], data!.Select(part => part.ToArray()));
    }

    [Fact]
    public async Task EnqueueEvents_AndClose_LosesNoneAndKeepsTheOrderOfEachKey()
    {
        const int Count = 10_000;
        await using var running = await RunningEndpoint.StartAsync();
        await using var consumer = DotnetClient.Consumer(running);
        var failures = 0;
        await using (var producer = new EventHubBufferedProducerClient(running.ConnectionString, RunningEndpoint.HubName))
        {
            producer.SendEventBatchFailedAsync += _ =>
            {
                Interlocked.Increment(ref failures);
                return Task.CompletedTask;
            };
            for (var i = 0; i < Count; i++) await producer.EnqueueEventAsync(new EventData($"{i}"), new EnqueueEventOptions { PartitionKey = $"key {i % 40}" });
        }

        Assert.Equal(0, failures);
        Assert.Equal(Count, running.Count);
        var received = await consumer.ReadEventsAsync().TakeAsync(Count);
        foreach (var key in received.GroupBy(one => one.Data.PartitionKey))
        {
            Assert.Equal([$"{running.Hub.Route(Encoding.UTF8.GetBytes(key.Key))}"], key.Select(one => one.Partition.PartitionId).Distinct());
            Assert.Equal(Enumerable.Range(0, Count).Where(i => $"key {i % 40}" == key.Key), key.Select(one => int.Parse(one.Text())));
        }
    }

    [Fact]
    public async Task Send_MoreThanAMessageHolds_IsRefusedByTheSizeThatTheEndpointTells()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = DotnetClient.Producer(running);

        using var batch = await producer.CreateBatchAsync();
        var refused = await Assert.ThrowsAsync<EventHubsException>(() => producer.SendAsync([new EventData(new byte[1 << 20])]));

        Assert.Equal(1_046_528, batch.MaximumSizeInBytes);
        Assert.False(batch.TryAdd(new EventData(new byte[1 << 20])));
        Assert.Equal(EventHubsException.FailureReason.MessageSizeExceeded, refused.Reason);
        Assert.True(batch.TryAdd(new EventData(new byte[1_000_000])));
        await producer.SendAsync(batch);
        Assert.Equal(1, running.Count);
    }

    [Fact]
    public async Task Send_ToAnUnknownHubOrPartition_NamesWhatIsThere()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = DotnetClient.Producer(running);
        await using var lost = DotnetClient.Producer(running, "tick");

        var noHub = await Assert.ThrowsAsync<EventHubsException>(() => lost.SendAsync([new EventData("a")]));
        var notDescribed = await Assert.ThrowsAsync<EventHubsException>(() => lost.GetPartitionIdsAsync());
        var noPartition = await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => producer.SendAsync([new EventData("a")], new SendEventOptions { PartitionId = "4" }));

        Assert.Equal(EventHubsException.FailureReason.ResourceNotFound, noHub.Reason);
        Assert.Contains("Did you mean 'ticks'?", noHub.Message);
        Assert.Equal(EventHubsException.FailureReason.ResourceNotFound, notDescribed.Reason);
        Assert.Contains("Did you mean 'ticks'?", notDescribed.Message);
        Assert.Contains("its partitions are 0 to 3", noPartition.Message);
    }

    [Fact]
    public async Task Send_WithAWrongKey_IsUnauthorized()
    {
        await using var running = await RunningEndpoint.StartAsync();
        await using var producer = new EventHubProducerClient(
            running.ConnectionString.Replace(running.Key, "not" + running.Key, StringComparison.Ordinal), RunningEndpoint.HubName, new EventHubProducerClientOptions { RetryOptions = DotnetClient.OneTry });

        var notSent = await Assert.ThrowsAsync<UnauthorizedAccessException>(() => producer.SendAsync([new EventData("a")]));
        var notDescribed = await Assert.ThrowsAsync<UnauthorizedAccessException>(() => producer.GetPartitionIdsAsync());

        Assert.Contains("Use the connection string printed at startup", notSent.Message);
        Assert.Contains("Use the connection string printed at startup", notDescribed.Message);
    }
}
