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

    private readonly Option<int?> _postgresPort = CommonArguments.Number(
        "--postgres-port", "PORT", "Accept PostgreSQL clients on this port, with PostgreSQL's SQL; 0 picks a free one", 0, 65535);

    private readonly Option<bool> _autocommit = new("--postgres-autocommit")
    {
        Description = "Commit each statement on --postgres-port by itself, also after BEGIN",
    };

    private readonly Option<string?> _listen = new(listenName)
    {
        Description = "IP address for PostgreSQL clients; any but loopback needs --certificate [default: 127.0.0.1]",
        HelpName = "ADDRESS",
    };

    /// <summary>Starts the endpoint, and says where it is; null without an address.</summary>
    /// <exception cref="CliException">The address cannot be used.</exception>
    public GatewayServer? Start(
        CliContext context, ParseResult parsed, IPEndPoint? address, bool isPostgres, Uri app, ServerCertificate? certificate)
    {
        if (address is null) return null;
        try
        {
            var server = new GatewayServer(new GatewayOptions(address, app)
            {
                IsPostgres = isPostgres,
                IsAutocommit = parsed.GetValue(_autocommit),
                Certificate = certificate is null ? null : () => certificate.Current(context.Note),
                Log = context.Error.WriteLine,
                Warn = context.Error.WriteLine,
            });
            var name = isPostgres ? "PostgreSQL" : "SQL";
            if (!context.Settings.Quiet)
                context.Out.WriteLine($"{name} endpoint: postgresql://{server.Address}/pipeline (any user name; the password is a key)");
            return server;
        }
        catch (SocketException e)
        {
            throw new CliException(CliFault.CannotStart($"Cannot listen on {address}: {e.Message}.", "Choose another port or address."), e);
        }
    }

    public void AddTo(Command command)
    {
        command.Options.Add(_postgresPort);
        command.Options.Add(_autocommit);
        command.Options.Add(_port);
        command.Options.Add(_listen);
    }

    /// <summary>The address for each dialect; null without its port. The default port applies only if neither is given.</summary>
    /// <exception cref="CliException">It is invalid, or would expose keys.</exception>
    public (IPEndPoint? Postgres, IPEndPoint? DuckDb) Read(ParseResult parsed, ServerCertificate? certificate, int? defaultPort = null)
    {
        var text = parsed.GetValue(_listen);
        var postgresPort = parsed.GetValue(_postgresPort);
        var port = parsed.GetValue(_port) ?? (postgresPort is null ? defaultPort : null);
        if (text is not null && (port ?? postgresPort) is null) throw Usage($"{listenName} needs {portName} or {_postgresPort.Name}.");
        if (parsed.GetValue(_autocommit) && postgresPort is null) throw Usage($"{_autocommit.Name} needs {_postgresPort.Name}.");
        if (port > 0 && port == postgresPort) throw Usage($"{portName} and {_postgresPort.Name} need different ports.");
        var address = IPAddress.Loopback;
        if (text is not (null or "localhost") && !IPAddress.TryParse(text, out address))
            throw Usage($"{listenName} must be an IP address; got '{text}'.");
        if (!IPAddress.IsLoopback(address) && certificate is null)
            throw Usage($"{listenName} {text} needs --certificate: without TLS, keys would cross the network unencrypted.");
        return (At(postgresPort), At(port));

        IPEndPoint? At(int? number) => number is null ? null : new IPEndPoint(address, number.Value);
    }

    private static CliException Usage(string message) => new(CliFault.Usage(message));
}
