using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;

namespace Pipeline.EndToEnd.EventHubs;

/// <summary>AMQP through web sockets, on the port of plain AMQP.</summary>
public class WebSocketTests
{
    [Fact]
    public async Task SendAndRead_ByTheDotnetClient_AsOverTcp()
    {
        await using var running = await RunningEndpoint.StartAsync();
        var connection = new EventHubConnectionOptions { TransportType = EventHubsTransportType.AmqpWebSockets };
        await using var producer = new EventHubProducerClient(running.ConnectionString, RunningEndpoint.HubName, new EventHubProducerClientOptions { ConnectionOptions = connection });
        await using var consumer = new EventHubConsumerClient(
            EventHubConsumerClient.DefaultConsumerGroupName, running.ConnectionString, RunningEndpoint.HubName, new EventHubConsumerClientOptions { ConnectionOptions = connection });

        await producer.SendAsync(Enumerable.Range(0, 50).Select(i => new EventData(new byte[10_000 + i])));

        var received = await consumer.ReadEventsAsync().TakeAsync(50);
        Assert.Equal(Enumerable.Range(10_000, 50), received.Select(one => one.Data.EventBody.ToMemory().Length));
        Assert.Equal(["0", "1", "2", "3"], await producer.GetPartitionIdsAsync());
    }

    [Fact]
    public async Task SendAndRead_ByTheNpmClient_AsOverTcp()
    {
        await using var running = await RunningEndpoint.StartAsync();

        var answer = Assert.Single(await NodeScript.RunAsync("websocket.mjs", running.ConnectionString, RunningEndpoint.HubName));

        Assert.Equal(7, answer.GetProperty("number").GetInt32());
    }

    [Fact]
    public async Task Get_FromABrowser_SaysWhatThePortIsFor()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var http = new HttpClient();

        var answer = await http.GetAsync(new Uri($"http://localhost:{running.Endpoint.Port}/"));

        Assert.Equal(System.Net.HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("This port speaks AMQP", await answer.Content.ReadAsStringAsync());
    }
}
