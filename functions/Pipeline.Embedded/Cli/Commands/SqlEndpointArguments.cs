using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Pipeline.Embedded.Http;
using Pipeline.Gateway;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options of <c>serve</c> and <c>gateway</c> for the endpoint that PostgreSQL clients connect to.</summary>
internal sealed class SqlEndpointArguments(string portName, string portDescription, string listenName)
{
    private readonly Option<int?> _port = CommonArguments.Number(portName, "PORT", portDescription, 0, 65535);

    private readonly Option<string?> _listen = new(listenName)
    {
        Description = "IP address for PostgreSQL clients; any but loopback needs --certificate [default: 127.0.0.1]",
        HelpName = "ADDRESS",
    };

    /// <summary>Starts the endpoint, and says where it is.</summary>
    /// <exception cref="CliException">The address cannot be used.</exception>
    public static GatewayServer Start(CliContext context, IPEndPoint address, Uri app, ServerCertificate? certificate)
    {
        try
        {
            var server = new GatewayServer(new GatewayOptions(address, app)
            {
                Certificate = certificate is null ? null : () => certificate.Current(context.Note),
                Log = context.Error.WriteLine,
            });
            if (!context.Settings.Quiet)
                context.Out.WriteLine($"SQL endpoint: postgresql://{server.Address}/pipeline (any user name; the password is a key)");
            return server;
        }
        catch (SocketException e)
        {
            throw new CliException(CliFault.CannotStart($"Cannot listen on {address}: {e.Message}.", "Choose another port or address."), e);
        }
    }

    public void AddTo(Command command)
    {
        command.Options.Add(_port);
        command.Options.Add(_listen);
    }

    /// <summary>The address; null without a port.</summary>
    /// <exception cref="CliException">It is invalid, or would expose keys.</exception>
    public IPEndPoint? Read(ParseResult parsed, ServerCertificate? certificate, int? defaultPort = null)
    {
        var text = parsed.GetValue(_listen);
        if ((parsed.GetValue(_port) ?? defaultPort) is not { } port)
            return text is null ? null : throw Usage($"{listenName} needs {portName}.");
        var address = text is null or "localhost" ? IPAddress.Loopback
            : IPAddress.TryParse(text, out var given) ? given : throw Usage($"{listenName} must be an IP address; got '{text}'.");
        return IPAddress.IsLoopback(address) || certificate is not null ? new IPEndPoint(address, port)
            : throw Usage($"{listenName} {text} needs --certificate: without TLS, keys would cross the network unencrypted.");
    }

    private static CliException Usage(string message) => new(CliFault.Usage(message));
}
