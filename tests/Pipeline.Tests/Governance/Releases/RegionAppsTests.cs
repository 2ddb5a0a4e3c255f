using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Configuration;
using Pipeline.Governance;

namespace Pipeline.Tests.Governance.Releases;

/// <summary>How the apps of other regions are found, and what is made of what they say.</summary>
public sealed class RegionAppsTests
{
    [Theory]
    [InlineData("http://example.net", "a-key", "starting with https://")]
    [InlineData("europe", "a-key", "starting with https://")]
    [InlineData("https://example.net", null, "must be the key")]
    [InlineData("https://example.net", "a key", "must be the key")]
    public void Read_ASettingThatMakesNoSense_SaysWhatToDo(string url, string? key, string advice) =>
        Assert.Contains(advice, Assert.Throws<InvalidOperationException>(() => Apps(url, key)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Ask_AnAppThatIsNotUp_IsAway()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = $"http://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}";
        listener.Stop();
        using var apps = Apps(address, "a-key");

        Assert.Equal(RegionState.Away, (await apps.AskAsync("westeurope", "by-ward", default)).State);
    }

    [Theory]
    [InlineData("200 OK", "<html>", RegionState.Refused)]
    [InlineData("200 OK", "{}", RegionState.Refused)]
    [InlineData("202 Accepted", "", RegionState.Working)]
    [InlineData("302 Found\r\nLocation: http://127.0.0.1:1/", "", RegionState.Refused)]
    [InlineData("409 Conflict", """{"type":"x","title":"x","status":409,"detail":"The budget is spent."}""", RegionState.Refused)]
    [InlineData("503 Service Unavailable", "", RegionState.Away)]
    public async Task Ask_AnAppThatSaysSomethingElse_IsUnderstoodAsFarAsItCanBe(string status, string body, object expected)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var apps = Apps($"http://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}", "a-key");
        var answering = AnswerAsync(listener, $"HTTP/1.1 {status}\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}");

        var reply = await apps.AskAsync("westeurope", "by-ward", default);

        Assert.Equal(expected, reply.State);
        Assert.Contains("x-pipeline-token: a-key", await answering, StringComparison.Ordinal);
        if (status.StartsWith("409", StringComparison.Ordinal))
            Assert.Equal("The budget is spent.", reply.Reason);
    }

    private static RegionApps Apps(string url, string? key) => RegionApps.Read(new ConfigurationBuilder()
        .AddInMemoryCollection([new("PipelineRegionApps:West Europe:url", url), new("PipelineRegionApps:West Europe:key", key)]).Build());

    private static async Task<string> AnswerAsync(TcpListener listener, string answer)
    {
        using var client = await listener.AcceptTcpClientAsync();
        var (stream, request, buffer) = (client.GetStream(), "", new byte[4_096]);
        while (!request.Contains("\r\n\r\n", StringComparison.Ordinal))
            request += Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer));
        await stream.WriteAsync(Encoding.ASCII.GetBytes(answer));
        return request;
    }
}
