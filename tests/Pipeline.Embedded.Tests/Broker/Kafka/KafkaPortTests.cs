using System.Net;
using System.Net.Sockets;
using Pipeline.Embedded.EventHubs;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>Where Kafka clients find the hubs is chosen as for AMQP.</summary>
public sealed class KafkaPortTests : IDisposable
{
    private readonly TcpListener _other = new(IPAddress.Loopback, 0);
    private readonly int _port;

    public KafkaPortTests()
    {
        _other.Start();
        _port = ((IPEndPoint)_other.LocalEndpoint).Port;
    }

    public void Dispose() => _other.Dispose();

    [Fact]
    public async Task Start_PreferredPortInUse_TakesAnotherAndShowsIt()
    {
        await using var host = await TestHost.StartAsync([], options: start => start with
        {
            KafkaPort = _port,
            Settings = new Dictionary<string, string?> { ["Pipeline:EventHubs:Hubs:ticks:Partitions"] = "1" },
        });

        using var shown = new StringWriter();
        host.Host.WriteFunctions(shown);

        Assert.NotEqual(_port, host.Host.EventHubs!.KafkaPort);
        Assert.Contains($"for Kafka clients at localhost:{host.Host.EventHubs.KafkaPort} ", shown.ToString());
    }

    [Fact]
    public async Task Start_PortOfTheSettingInUse_SaysSoAndLeavesEverythingFree()
    {
        using var folder = new TemporaryFolder();
        var options = new EventHubsOptions { Root = folder.Path, Port = 0, KafkaPort = _port, Hubs = [new HubDeclaration("ticks", 1)] };

        var refused = await Assert.ThrowsAsync<BrokerException>(() => EventHubsEndpoint.StartAsync(options));

        Assert.Contains($"The Kafka endpoint cannot listen on port {_port}", refused.Message);
        await using var again = await EventHubsEndpoint.StartAsync(options with { KafkaPort = 0 });
    }
}
