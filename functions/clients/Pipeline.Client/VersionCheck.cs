using System.Net;

namespace Pipeline.Client;

/// <summary>Rejects an app that is older than this client: it would ignore the options that it does not know.</summary>
/// <param name="app">The app's address.</param>
internal sealed class VersionCheck(Uri app) : DelegatingHandler
{
    /// <summary>The header in which an app gives its <see cref="Own"/> version.</summary>
    public const string Header = "Pipeline-Version";

    // Apps before 1.7 do not send the header. This one tells their responses from those of a proxy.
    private const string PolicyHeader = "Content-Security-Policy";
    private const string PolicyOfApps = "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private volatile bool _isChecked;

    /// <summary>The major and minor version of this build.</summary>
    public static Version Own { get; } = Version.Parse(typeof(VersionCheck).Assembly.GetName().Version!.ToString(2));

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A change must not reach an app whose response would then be rejected.
        if (!_isChecked && request.Method != HttpMethod.Get)
        {
            using var probe = new HttpRequestMessage(HttpMethod.Get, new Uri(app, "api/problems"));
            using var probed = await base.SendAsync(probe, cancellationToken).ConfigureAwait(false);
            if (IsOfOlderApp(probed)) return Reject(request);
        }

        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (_isChecked || !IsOfOlderApp(response)) return response;
        response.Dispose();
        return Reject(request);
    }

    private bool IsOfOlderApp(HttpResponseMessage response)
    {
        if (!response.Headers.TryGetValues(Header, out var values) || !Version.TryParse(values.First(), out var version))
            return response.Headers.TryGetValues(PolicyHeader, out var policies) && policies.Contains(PolicyOfApps);
        _isChecked = version >= Own;
        return version < Own;
    }

    // As a problem, it reaches the user in the words of each client.
    private HttpResponseMessage Reject(HttpRequestMessage request)
    {
        var detail = $"The app at {app} is older than this client ({Own}). Upgrade the app, or use a client of its version.";
        var problem = new Problem("/api/problems/invalid-request", "The app is too old", (int)HttpStatusCode.BadRequest, detail);
        return new HttpResponseMessage(HttpStatusCode.BadRequest)
        {
            RequestMessage = request,
            Content = JsonContent.Create(problem, ClientJson.Default.Problem, new("application/problem+json")),
        };
    }
}
