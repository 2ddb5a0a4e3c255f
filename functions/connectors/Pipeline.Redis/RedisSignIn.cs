using Azure.Core;
using Azure.Identity;
using StackExchange.Redis;

namespace Pipeline.Redis;

/// <summary>Keeps connections signed in with Microsoft Entra tokens. Azure closes a connection whose token expires.</summary>
internal sealed class RedisSignIn
{
    /// <summary>How often it checks whether the token is about to expire.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(20);

    private static readonly TokenRequestContext s_scope = new(["https://redis.azure.com/.default"]);

    // Azure wants the next token three minutes before the expiry. A credential may return its cached token until five minutes before.
    private static readonly TimeSpan s_renewalMargin = TimeSpan.FromMinutes(5);

    private readonly TokenCredential _credential;
    private readonly ConfigurationOptions _options;
    private readonly TimeProvider _time;
    private DateTimeOffset _expiresAt;

    private RedisSignIn(TokenCredential credential, ConfigurationOptions options, TimeProvider time, DateTimeOffset expiresAt) =>
        (_credential, _options, _time, _expiresAt) = (credential, options, time, expiresAt);

    /// <summary>Gets the first token, and makes it the password of the options.</summary>
    public static async Task<RedisSignIn> StartAsync(
        TokenCredential credential, ConfigurationOptions options, TimeProvider time, CancellationToken ct)
    {
        var token = await credential.GetTokenAsync(s_scope, ct);
        options.Password = token.Token;
        return new RedisSignIn(credential, options, time, token.ExpiresOn);
    }

    /// <summary>Sends each new token on the connections, until it is cancelled.</summary>
    public async Task RenewAsync(IReadOnlyList<ConnectionMultiplexer> connections, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(CheckInterval, _time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            try
            {
                if (_expiresAt - _time.GetUtcNow() <= s_renewalMargin) await SendTokenAsync(connections, ct);
            }
            catch (Exception e) when (RedisChannel.IsFailure(e) || e is AuthenticationFailedException)
            {
                // The next check tries again. If the token expires first, the job rolls back, and its next sign-in reports the error.
            }
        }
    }

    private async Task SendTokenAsync(IReadOnlyList<ConnectionMultiplexer> connections, CancellationToken ct)
    {
        var token = await _credential.GetTokenAsync(s_scope, ct);
        if (token.ExpiresOn <= _expiresAt) return;
        // The client reads the options again when it reconnects.
        _options.Password = token.Token;
        object[] arguments = _options.User is { Length: > 0 } user ? [user, token.Token] : [token.Token];
        var replies = connections.SelectMany(one => one.GetServers()).Select(server => server.ExecuteAsync("AUTH", arguments));
        await Task.WhenAll(replies).WaitAsync(RedisChannel.ReplyTimeout, _time, ct);
        _expiresAt = token.ExpiresOn;
    }
}
