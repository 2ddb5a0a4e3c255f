using System.Net;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Wire;

namespace Pipeline.Tests.Grid.Api;

/// <summary>A volunteer's token gets through a front end that rejects bearer tokens, as App Service authentication may.</summary>
public sealed class VolunteerHeaderTests
{
    [Fact]
    public async Task Token_BehindAFrontEnd_ReachesTheApp()
    {
        await using var server = await GridServer.StartAsync();
        var host = await server.JoinAsync();
        using var proxy = new Proxy();
        using var client = new GridClient(new HttpClient(proxy) { BaseAddress = server.Url }, TimeProvider.System);
        client.UseToken(host.Http.DefaultRequestHeaders.Authorization!.Parameter!);

        await client.HeartbeatAsync(new HeartbeatRequest([]), default);
        await client.HeartbeatAsync(new HeartbeatRequest([]), default);

        Assert.Equal(2, proxy.Requests);
    }

    private sealed class Proxy() : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            return request.Headers.Authorization is not null
                ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.Unauthorized))
                : base.SendAsync(request, cancellationToken);
        }
    }
}
