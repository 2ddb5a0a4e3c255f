using System.CommandLine;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>gateway</c>: the SQL endpoint on this machine, in front of an app elsewhere.</summary>
internal sealed class GatewayCommand : Verb
{
    // Beside PostgreSQL's own, which the machine may be using.
    private const int DefaultPort = 5433;

    private readonly SqlEndpointArguments _endpoint =
        new("--port", $"Accept them on this port, with DuckDB's SQL [default without --postgres-port: {DefaultPort}]", "--listen");

    private readonly TlsArguments _tls = new();

    public GatewayCommand()
        : base("gateway", "Let PostgreSQL clients on this machine query a running app; their password is a key")
    {
        _endpoint.AddTo(this);
        _tls.AddCertificateTo(this);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [($"gateway --url https://NAME.azurewebsites.net --postgres-port {DefaultPort}", $"then: psql -h localhost -p {DefaultPort}")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var url = context.Settings.Url ?? RootClaim.Served(context.Settings.Root)?.Url ?? throw new CliException(
            CliFault.Usage("Name the app with --url URL. For an app on this machine, use 'serve --postgres-port PORT'."));
        if (url.Scheme == Uri.UriSchemeHttp && !url.IsLoopback)
            context.Note($"Keys and rows are sent to {url} unencrypted. Use https.");
        var certificate = _tls.ReadCertificate(context, parsed);
        var endpoints = _endpoint.Read(parsed, certificate, DefaultPort);
        await using var sql = _endpoint.Start(context, parsed, endpoints.DuckDb, isPostgres: false, url, certificate);
        await using var postgres = _endpoint.Start(context, parsed, endpoints.Postgres, isPostgres: true, url, certificate);
        await Task.Delay(Timeout.Infinite, context.Interrupted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
