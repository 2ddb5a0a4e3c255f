using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;

namespace Pipeline.Embedded.Http;

/// <summary>How clients reach the app, where that differs from the address that it listens on.</summary>
/// <param name="PublicUrl">The scheme, host and port of all links.</param>
/// <param name="Networks">The proxies, besides this machine, whose <c>X-Forwarded-For</c> is trusted.</param>
internal sealed record ReverseProxy(Uri PublicUrl, IReadOnlyList<System.Net.IPNetwork> Networks)
{
    /// <summary>Makes requests look as the client sent them.</summary>
    public void Use(IApplicationBuilder app)
    {
        var options = new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedFor, ForwardLimit = null };
        foreach (var network in Networks)
            options.KnownIPNetworks.Add(network);
        app.UseForwardedHeaders(options);
        app.Use((http, next) =>
        {
            (http.Request.Scheme, http.Request.Host) = (PublicUrl.Scheme, new HostString(PublicUrl.Authority));
            http.Request.Headers.Remove(ForwardedHeadersDefaults.XForwardedHostHeaderName);
            http.Request.Headers.Remove(ForwardedHeadersDefaults.XForwardedProtoHeaderName);
            return next(http);
        });
    }
}
