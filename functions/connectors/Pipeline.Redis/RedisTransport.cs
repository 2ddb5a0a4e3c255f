using Azure.Core;
using Azure.Identity;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs.Exchange;
using StackExchange.Redis;

namespace Pipeline.Redis;

/// <summary>Carries messages through Redis 7 or later, for instances that cannot reach each other.</summary>
/// <param name="connectionString">In the format of StackExchange.Redis.</param>
/// <param name="credential">Gets the token that is the password; null if the connection string has all that is needed.</param>
/// <param name="isInAppRegion">Whether the operator has declared the server to be in the app's region.</param>
/// <param name="time">The clock.</param>
internal sealed class RedisTransport(string connectionString, TokenCredential? credential, bool isInAppRegion, TimeProvider time)
    : IExchangeTransport
{
    public const string Setting = "PipelineRedisConnection";
    public const string ClientIdSetting = "PipelineRedisClientId";
    public const string RegionSetting = "PipelineRedisRegion";

    public string Name => "redis";

    public string? ResidencyFault =>
        isInAppRegion ? null : $"The job's data has a residency policy, and the setting {RegionSetting} is not the app's region.";

    public static RedisTransport Create(IConfiguration configuration, bool isInAppRegion, TimeProvider time)
    {
        var identity = configuration[ClientIdSetting] is { Length: > 0 } id
            ? new DefaultAzureCredential(new DefaultAzureCredentialOptions { ManagedIdentityClientId = id }) : null;
        return new RedisTransport(configuration[Setting]!, identity, isInAppRegion, time);
    }

    // Each task has its own connections: a blocking pop would hold up the commands of others.
    public async Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct)
    {
        try
        {
            var options = ReadOptions();
            var signIn = credential is null ? null : await RedisSignIn.StartAsync(credential, options, time, ct);
            return await RedisChannel.OpenAsync(options, signIn, group, time);
        }
        catch (Exception e) when (RedisChannel.IsFailure(e) || e is ArgumentException or AuthenticationFailedException)
        {
            // The library's messages may quote the connection string.
            var cause = e is RedisConnectionException failed ? $"{failed.FailureType}" : e.GetType().Name;
            throw new ExchangeException($"Redis cannot be reached ({cause}). Check the setting {Setting}.", e);
        }
    }

    private ConfigurationOptions ReadOptions()
    {
        var options = ConfigurationOptions.Parse(connectionString);
        options.AbortOnConnectFail = true;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.SyncTimeout = options.AsyncTimeout = (int)RedisChannel.ReplyTimeout.TotalMilliseconds;
        options.CommandMap = CommandMap.Create(["SUBSCRIBE"], available: false);
        return options;
    }
}
