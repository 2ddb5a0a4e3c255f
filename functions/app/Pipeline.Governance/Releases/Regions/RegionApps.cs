using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Governance;

/// <summary>The apps of other regions, as the settings name them, and the way to their released totals. No spec can name another address.</summary>
public sealed class RegionApps : IDisposable
{
    /// <summary>Below it, each region has the address of its app (<c>url</c>) and the key that this knows ours by (<c>key</c>).</summary>
    public const string Setting = "PipelineRegionApps";

    private const int MostBytes = 64 << 20;

    private readonly Dictionary<string, (Uri Address, string Key)> _apps;
    private readonly HttpClient _http;

    private RegionApps(Dictionary<string, (Uri Address, string Key)> apps)
    {
        _apps = apps;
        _http = new HttpClient(new SocketsHttpHandler
        {
            // The key goes to the address of the settings and nowhere else.
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            AutomaticDecompression = DecompressionMethods.All,
            ConnectTimeout = TimeSpan.FromSeconds(10),
            PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        })
        {
            MaxResponseContentBufferSize = MostBytes,
            Timeout = TimeSpan.FromSeconds(100),
        };
    }

    /// <summary>The regions whose apps can be asked.</summary>
    public IReadOnlyList<string> Regions => [.. _apps.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Reads the settings.</summary>
    /// <exception cref="InvalidOperationException">One is not what it should be.</exception>
    internal static RegionApps Read(IConfiguration configuration) => new(configuration.GetSection(Setting).GetChildren().ToDictionary(app => RegionCallers.RegionOf(app.Key, Setting), app =>
    {
        var isAddress = Uri.TryCreate(configuration[$"{Setting}:{app.Key}:url"]?.TrimEnd('/') + "/", UriKind.Absolute, out var address);
        if (!isAddress || !(address!.Scheme == Uri.UriSchemeHttps || (address.Scheme == Uri.UriSchemeHttp && address.IsLoopback)))
            throw new InvalidOperationException($"The setting {Setting}__{app.Key}__url must be the URL of the app in that region, starting with https://.");
        return configuration[$"{Setting}:{app.Key}:key"] is { Length: > 0 } key && key.All(c => c is > ' ' and < (char)127) ? (address, key)
            : throw new InvalidOperationException(
                $"The setting {Setting}__{app.Key}__key must be the key for the app in that region, without spaces. "
                + $"That app lists its hash in {RegionCallers.Setting}__REGION.");
    }));

    /// <summary>Asks a region for the totals of a release.</summary>
    internal async Task<RegionReply> AskAsync(string region, string release, CancellationToken cancellationToken)
    {
        if (!_apps.TryGetValue(region, out var app))
            return new RegionReply(RegionState.Refused, $"the setting {Setting}__{region}__url is missing");
        if (KeyVaultReference.IsUnresolved(app.Key))
            return new RegionReply(RegionState.Refused, $"the setting {Setting}__{region}__key is an unresolved Key Vault reference");
        var address = new Uri(app.Address, $"api/releases/{Uri.EscapeDataString(release)}/totals");
        try
        {
            // App Service authentication may reject a bearer token before the app sees it.
            using var request = new HttpRequestMessage(HttpMethod.Post, address) { Headers = { { VolunteerToken.Header, app.Key } } };
            using var response = await _http.SendAsync(request, cancellationToken);
            if (response.StatusCode == HttpStatusCode.Accepted)
                return new RegionReply(RegionState.Working, "it is still aggregating");
            if (response.StatusCode == HttpStatusCode.OK)
            {
                var answer = JsonSerializer.Deserialize<ReleaseAnswer>(await response.Content.ReadAsByteArrayAsync(cancellationToken), Responses.Json);
                return answer is not null && TotalsMerger.Fault(answer) is null ? new RegionReply(RegionState.Answered, "", answer) : new RegionReply(RegionState.Refused, "its response is invalid: it may run a different version");
            }
            var isAway = (int)response.StatusCode is >= 500 or 408 or 429;
            return new RegionReply(isAway ? RegionState.Away : RegionState.Refused, await ReasonAsync(response, cancellationToken));
        }
        catch (JsonException)
        {
            return new RegionReply(RegionState.Refused, "its response is invalid: it may run a different version");
        }
        catch (Exception e) when (e is HttpRequestException or IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return new RegionReply(RegionState.Away, "its app is not responding");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private static async Task<string> ReasonAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            var problem = JsonSerializer.Deserialize<Problem>(await response.Content.ReadAsByteArrayAsync(cancellationToken), Responses.Json);
            if (problem?.Detail is { Length: > 0 } detail)
                return detail.Length <= 500 ? detail : detail[..500] + "…";
        }
        catch (JsonException)
        {
            // It is no problem of ours.
        }
        return FormattableString.Invariant($"its app returned HTTP {(int)response.StatusCode}");
    }
}

/// <summary>How a region stands to a question.</summary>
public enum RegionState
{
    /// <summary>Its totals are there.</summary>
    Answered,

    /// <summary>It adds up: ask again.</summary>
    Working,

    /// <summary>It cannot be reached: ask again.</summary>
    Away,

    /// <summary>It will not answer.</summary>
    Refused,
}

/// <summary>What a region says.</summary>
/// <param name="State">How it stands.</param>
/// <param name="Reason">Why there are no totals.</param>
/// <param name="Answer">The totals.</param>
internal sealed record RegionReply(RegionState State, string Reason, ReleaseAnswer? Answer = null);
