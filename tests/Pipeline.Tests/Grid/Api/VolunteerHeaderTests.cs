using System.Net;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Wire;

namespace Pipeline.Tests.Grid.Api;

/// <summary>A volunteer's token gets through whichever of its two headers the way to the app accepts.</summary>
public sealed class VolunteerHeaderTests
{
    [Theory]
    [InlineData(Front.Transparent, 2)]
    [InlineData(Front.OnlyBearer, 2)]
    [InlineData(Front.RejectsBearer, 3)]
    public async Task Token_BehindAFrontEnd_ReachesTheApp(Front front, int requests)
    {
        await using var server = await GridServer.StartAsync();
        var host = await server.JoinAsync();
        using var proxy = new Proxy(front);
        using var client = new GridClient(new HttpClient(proxy) { BaseAddress = server.Url }, TimeProvider.System);
        client.UseToken(host.Http.DefaultRequestHeaders.Authorization!.Parameter!);

        await client.HeartbeatAsync(new HeartbeatRequest([]), default);
        await client.HeartbeatAsync(new HeartbeatRequest([]), default);

        Assert.Equal(requests, proxy.Requests);
    }

    [Fact]
    public async Task Token_ThatTheAppRejects_IsNotSentTwice()
    {
        await using var server = await GridServer.StartAsync();
        using var proxy = new Proxy(Front.Transparent);
        using var client = new GridClient(new HttpClient(proxy) { BaseAddress = server.Url }, TimeProvider.System);
        client.UseToken("h.unknown.token");

        await Assert.ThrowsAsync<ServerRefusedException>(() => client.HeartbeatAsync(new HeartbeatRequest([]), default));

        Assert.Equal(1, proxy.Requests);
    }

    public enum Front
    {
        Transparent,

        /// <summary>As an earlier server, which knows no other header.</summary>
        OnlyBearer,

        /// <summary>As App Service authentication may.</summary>
        RejectsBearer,
    }

    private sealed class Proxy(Front front) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests++;
            if (front == Front.OnlyBearer)
                request.Headers.Remove(VolunteerToken.Header);
            return front == Front.RejectsBearer && request.Headers.Authorization is not null
                ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.Unauthorized))
                : base.SendAsync(request, cancellationToken);
        }
    }
}
