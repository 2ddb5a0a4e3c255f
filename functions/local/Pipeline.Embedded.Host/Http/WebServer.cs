using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Http;

/// <summary>Kestrel and ASP.NET Core's routing, with no more than the functions need.</summary>
internal static class WebServer
{
    /// <summary>A builder of a web application that listens on an address.</summary>
    /// <exception cref="EmbeddedHostException">It is not an address to listen on.</exception>
    public static WebApplicationBuilder CreateBuilder(Uri url, TimeSpan shutdownTimeout, ServerCertificate? certificate = null)
    {
        if (!url.IsAbsoluteUri || url.Scheme != Uri.UriSchemeHttp || url.PathAndQuery != "/")
        {
            throw new EmbeddedHostException(
                $"'{url}' is not a valid listen address. Specify scheme, host and port, e.g. http://127.0.0.1:7071.");
        }

        // The empty builder saves much of the start: no configuration files, no log providers, no services that are not asked for.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "Pipeline" });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = PipelineApp.MaxBodyBytes;
            Listen(kestrel, url, certificate is null ? _ => { } : endpoint => UseTls(endpoint, certificate));
            // For commands on this machine, whose address the certificate does not name.
            if (certificate is not null) kestrel.Listen(IPAddress.Loopback, 0);
        });
        // The system caps this. A burst of connections overflows the default of 512, and some of them are then reset.
        builder.WebHost.UseSockets(sockets => sockets.Backlog = int.MaxValue);
        builder.Services.AddRouting();
        // MVC is here for its results' executors; with a part manager given, it does not go looking for controllers.
        builder.Services.AddSingleton(new ApplicationPartManager());
        builder.Services.AddMvcCore();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = shutdownTimeout);
        builder.Services.LeaveSignalsAlone();
        return builder;
    }

    /// <summary>Ctrl+C is the command line's to handle, and no server's.</summary>
    public static void LeaveSignalsAlone(this IServiceCollection services) => services.Replace(ServiceDescriptor.Singleton<IHostLifetime, QuietLifetime>());

    /// <summary>
    /// Has requests that no function takes answered with an empty 404, also those whose route exists with another method.
    /// </summary>
    public static void UseFunctionRoutes(this WebApplication app, Action<IEndpointRouteBuilder> map)
    {
        app.Use((http, next) =>
        {
            SecurityHeaders.Set(http.Response);
            return next(http);
        });
        app.UseRouting();
        app.Use((http, next) =>
        {
            // Routing itself makes the endpoint that answers 405, and that one is not a route.
            if (http.GetEndpoint() is RouteEndpoint) return next(http);
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        });
        map(app);
    }

    /// <summary>Starts listening.</summary>
    /// <returns>The address for this machine, and the one with TLS if there is one; with the ports that were taken.</returns>
    /// <exception cref="EmbeddedHostException">The address cannot be listened on.</exception>
    public static async Task<(Uri Local, Uri? Tls)> StartAsync(WebApplication app, Uri url, CancellationToken cancellationToken)
    {
        try
        {
            await app.StartAsync(cancellationToken);
        }
        catch (IOException e) when (e.InnerException is AddressInUseException)
        {
            throw new EmbeddedHostException(
                $"Port {url.Port} of {url.Host} is in use by another program. Stop it, or choose another port with " +
                $"--port {url.Port + 1}; 0 picks a free one.", e);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            throw new EmbeddedHostException($"Cannot listen on {url}: {e.Message}", e);
        }

        var bound = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses
            .Select(address => new Uri(address.Replace("[::]", "localhost"))).ToList();
        // 0.0.0.0 and [::] are addresses to listen on, not to call.
        var host = IPAddress.TryParse(url.Host.Trim('[', ']'), out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))
            ? "localhost"
            : url.Host;
        var main = new UriBuilder(bound[0]) { Host = host }.Uri;
        return main.Scheme == Uri.UriSchemeHttps ? (bound[^1], main) : (main, null);
    }

    private static void UseTls(ListenOptions endpoint, ServerCertificate certificate)
    {
        var logger = endpoint.ApplicationServices.GetRequiredService<ILogger<ServerCertificate>>();
        endpoint.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificate.Current(reason => logger.LogWarning("{Reason} The previous one stays.", reason)),
            }),
        });
    }

    private static void Listen(KestrelServerOptions kestrel, Uri url, Action<ListenOptions> configure)
    {
        if (IPAddress.TryParse(url.Host.Trim('[', ']'), out var address)) kestrel.Listen(address, url.Port, configure);
        // A free port can be taken on one address only, so that 'localhost' with port 0 means IPv4's.
        else if (url.IsLoopback && url.Port == 0) kestrel.Listen(IPAddress.Loopback, 0, configure);
        else if (url.IsLoopback) kestrel.ListenLocalhost(url.Port, configure);
        else throw new EmbeddedHostException(
            $"'{url.Host}' is not a valid listen address. Use 127.0.0.1, localhost, an address of this machine, or 0.0.0.0 for all.");
    }

    private sealed class QuietLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
