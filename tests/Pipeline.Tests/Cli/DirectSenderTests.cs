using System.Text;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>What <c>send</c> stores in a local hub is what the official client would have.</summary>
public sealed class DirectSenderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Events_HaveThePartitionsKeysAndOrderOfTheOfficialClient()
    {
        await using var endpoint = await StartAsync(0);
        await using var official = Official(endpoint);
        await using var direct = new DirectSender(DirectEndpoint.Of(endpoint.ConnectionString)!, official);
        OutgoingEvent[] events =
        [
            .. Enumerable.Range(0, 3_000).Select(i => new OutgoingEvent(Encoding.UTF8.GetBytes($"{i}".PadRight(i % 400)), $"k{i % 17}")),
            new(new byte[300_000], new string('€', 128)),
            new(default, "k1"),
        ];

        await direct.SendAsync("direct", events);
        await official.SendAsync("official", events);

        Assert.Equal(Stored(endpoint.Hubs["official"]), Stored(endpoint.Hubs["direct"]));
        Assert.Equal(0, direct.Fallbacks);
    }

    [Fact]
    public async Task Sending_SurvivesARestart_AndReportsAMissingHub()
    {
        await using var first = await StartAsync(0);
        await using var official = Official(first);
        await using var direct = new DirectSender(DirectEndpoint.Of(first.ConnectionString)!, official);
        await direct.SendAsync("direct", [new("1"u8.ToArray())]);
        await first.DisposeAsync();
        await using var second = await StartAsync(first.Port);

        await direct.SendAsync("direct", [new("2"u8.ToArray())]);
        var error = await Assert.ThrowsAsync<EventHubException>(() => direct.SendAsync("diretc", [new("3"u8.ToArray())]));

        Assert.Equal(["1", "2"], Stored(second.Hubs["direct"]).Select(one => one.Body).Order());
        Assert.Contains("Did you mean 'direct'?", error.Message);
    }

    [Fact]
    public void ConnectionString_OfAzure_IsLeftToTheOfficialClient() =>
        Assert.Null(DirectEndpoint.Of("Endpoint=sb://example.invalid/;SharedAccessKeyName=a;SharedAccessKey=b"));

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    public async Task Lines_AreThoseOfAStreamReader(string name, bool hasMark)
    {
        var random = new Random(35);
        var text = string.Concat(Enumerable.Range(0, 2_000).Select(i =>
            new string('ü', i == 1_000 ? 200_000 : random.Next(100)) + random.GetItems(["\n", "\r\n", "\r"], 1)[0])) + "end";
        var encoding = Encoding.GetEncoding(name);
        byte[] bytes = [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(text)];

        var events = await SendingTests.Lines(new MemoryStream(bytes)).ToListAsync();

        Assert.Equal(
            text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries), events.Select(one => Encoding.UTF8.GetString(one.Body.Span)));
    }

    private static EventHubSender Official(EventHubsEndpoint endpoint) =>
        new(() => EventHubConnectionSettings.Parse(endpoint.ConnectionString, "test"));

    private static List<(int Partition, string Key, string Body)> Stored(EventHub hub)
    {
        var events = new List<(int, string, string)>();
        foreach (var (id, partition) in hub.Partitions.Index())
        {
            for (var reader = partition.OpenReader(LogPosition.FromSequenceNumber(0)); reader.ReadAvailable() is [_, ..] read;)
            {
                events.AddRange(read.Select(one =>
                    (id, Encoding.UTF8.GetString(one.PartitionKey.Span), Encoding.UTF8.GetString(EventBody.Find(one.Sections).Span))));
            }
        }

        return events;
    }

    private Task<EventHubsEndpoint> StartAsync(int port) => EventHubsEndpoint.StartAsync(
        new EventHubsOptions { Root = _folder.Path, Port = port, Hubs = [new HubDeclaration("direct"), new HubDeclaration("official")] });
}
