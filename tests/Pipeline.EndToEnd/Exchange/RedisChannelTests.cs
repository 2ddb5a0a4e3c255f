using System.Text.RegularExpressions;
using Azure.Core;
using Azure.Identity;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs.Exchange;
using Pipeline.Redis;

namespace Pipeline.EndToEnd.Exchange;

/// <summary>A channel over TLS ends its waits by itself, and stays signed in.</summary>
[Trait("Tier", "Full")]
public sealed class RedisChannelTests : IAsyncLifetime
{
    // The server holds back every push, as a client that has lost one does.
    private const string PauseWrites = "CLIENT PAUSE 3600000 WRITE";

    private static readonly WaitCheck s_noCheck = _ => Task.CompletedTask;

    private readonly FakeTimeProvider _time = new();

    private TlsRedisServer Server { get; } = new();

    [Fact]
    public async Task Channel_AfterAConnectionIsClosed_WaitsForNoPush()
    {
        var channel = await OpenAsync();
        var receiving = await Poll.ValueAsync(() => Regex.Match(Server.Run("CLIENT LIST"), @"\bid=(\d+) .*cmd=blmpop"), id => id.Success);
        Server.Run(PauseWrites);
        var sending = channel.SendAsync(1, "large/", new byte[40 * PeerInbox.FrameBytes], s_noCheck, default);

        Server.Run($"CLIENT KILL ID {receiving.Groups[1]}");

        await Assert.ThrowsAsync<ExchangeException>(() => EndAsync(sending));
        await Assert.ThrowsAsync<ExchangeException>(() => EndAsync(channel.ReceiveAsync(1, "a/", s_noCheck, default)));
        await EndAsync(channel.DisposeAsync().AsTask());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Push_WithoutAReply_EndsEveryWaitAfterTheTimeout(bool isClosing)
    {
        await using var channel = await OpenAsync();
        Server.Run(PauseWrites);
        await channel.SendAsync(1, "a/", [7], s_noCheck, default);
        var waiting = isClosing ? channel.DisposeAsync().AsTask() : channel.ReceiveAsync(1, "a/", s_noCheck, default);

        _time.Advance(RedisChannel.ReplyTimeout);

        var error = await Record.ExceptionAsync(() => EndAsync(waiting));
        Assert.Equal(isClosing ? null : "The connection to Redis was lost.", error?.Message);
    }

    [Fact]
    public async Task Channel_WhoseConnectionsCloseWhileItSends_FailsAndEnds()
    {
        await Server.StartAsync();
        for (var round = 0; round < 5; round++)
        {
            var options = Server.CreateOptions(RedisChannel.ReplyTimeout);
            var channel = await RedisChannel.OpenAsync(options, null, new PeerGroup("job/", $"{round}", 0), TimeProvider.System);
            var closing = Server.CloseConnectionsAfterAsync(pushes: 50);

            await Assert.ThrowsAsync<ExchangeException>(() => EndAsync(ExchangeAsync(channel)));

            await EndAsync(channel.DisposeAsync().AsTask());
            await closing;
        }

        static async Task ExchangeAsync(IPeerChannel channel)
        {
            for (var step = 0; ; step++)
            {
                for (var peer = 0; peer < 4; peer++) await channel.SendAsync(peer, $"{step}/", [7], s_noCheck, default);
                await channel.ReceiveAsync(0, $"{step}/", s_noCheck, default);
            }
        }
    }

    [Fact]
    public async Task Token_BeforeItExpires_IsRenewedOnBothConnections_AlsoAfterAnErrorAndACachedToken()
    {
        var first = new AccessToken(TlsRedisServer.Password, _time.GetUtcNow().AddHours(1));
        var requests = 0;
        await using var channel = await OpenAsync(DelegatedTokenCredential.Create((_, _) => Interlocked.Increment(ref requests) switch
        {
            1 or 3 => first,
            2 => throw new AuthenticationFailedException("The identity service is busy."),
            _ => new AccessToken("the-second-token", first.ExpiresOn.AddHours(1)),
        }));
        Server.Run($"ACL SETUSER {TlsRedisServer.User} resetpass >the-second-token");
        var signIns = Server.CountCalls("auth");

        _time.SetUtcNow(first.ExpiresOn.AddMinutes(-5));
        for (var expected = 2; expected <= 4; expected++)
        {
            await Poll.ValueAsync(() => Volatile.Read(ref requests), count => count >= expected);
            if (expected < 4) _time.Advance(RedisSignIn.CheckInterval);
        }

        await Poll.ValueAsync(() => Server.CountCalls("auth"), count => count >= signIns + 2);
        Assert.True(first.ExpiresOn - _time.GetUtcNow() > TimeSpan.FromMinutes(3));
        await channel.SendAsync(0, "a/", [7], s_noCheck, default);
        Assert.Equal([7], await channel.ReceiveAsync(0, "a/", s_noCheck, default));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Server.DisposeAsync();

    private static async Task EndAsync(Task task)
    {
        await Poll.ValueAsync(() => task.IsCompleted, hasEnded => hasEnded);
        await task;
    }

    // The client's own timeouts outlast the test, and the clock is the test's.
    private async Task<RedisChannel> OpenAsync(TokenCredential? credential = null)
    {
        await Server.StartAsync();
        var options = Server.CreateOptions(TimeSpan.FromHours(1));
        var signIn = credential is null ? null : await RedisSignIn.StartAsync(credential, options, _time, default);
        return await RedisChannel.OpenAsync(options, signIn, new PeerGroup("job/", "first", 0), _time);
    }
}
