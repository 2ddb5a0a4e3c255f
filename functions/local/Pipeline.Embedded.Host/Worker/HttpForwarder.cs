using System.Net;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Pipeline.Embedded.Worker;

/// <summary>Passes HTTP requests on to the worker's own server, which finds their function by the id of the invocation.</summary>
internal sealed class HttpForwarder(IHttpForwarder forwarder) : IDisposable
{
    private static readonly ForwarderRequestConfig s_config = new() { ActivityTimeout = Timeout.InfiniteTimeSpan };

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        UseCookies = false,
    });

    /// <summary>Passes a request on, and its response back.</summary>
    public async Task ForwardAsync(HttpContext http, Uri worker, string invocationId)
    {
        // The app sets what headers it wants.
        http.Response.Headers.Clear();
        var error = await forwarder.SendAsync(http, worker.AbsoluteUri, _client, s_config, new Transformer(invocationId));
        if (error == ForwarderError.None) return;
        http.RequestAborted.ThrowIfCancellationRequested();
        throw new WorkerException(
            $"The worker did not respond: {error}. {http.Features.Get<IForwarderErrorFeature>()?.Exception?.Message}");
    }

    public void Dispose() => _client.Dispose();

    private sealed class Transformer(string invocationId) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            Set("x-ms-invocation-id", invocationId);
            Set("X-Forwarded-For", httpContext.Connection.RemoteIpAddress?.ToString());
            Set("X-Forwarded-Host", httpContext.Request.Host.Value);
            Set("X-Forwarded-Proto", httpContext.Request.Scheme);

            // Whatever the client sent under these names.
            void Set(string name, string? value)
            {
                proxyRequest.Headers.Remove(name);
                if (!string.IsNullOrEmpty(value)) proxyRequest.Headers.Add(name, value);
            }
        }
    }
}
