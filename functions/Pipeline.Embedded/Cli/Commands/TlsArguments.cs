using System.CommandLine;
using System.Net;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options of <c>serve</c> for TLS and reverse proxies.</summary>
internal sealed class TlsArguments
{
    private readonly Option<string?> _certificate = new("--certificate")
    {
        Description = $"Use TLS with this PEM or PKCS #12 file; a password goes in {ServerCertificate.PasswordVariable}",
        HelpName = "FILE",
    };

    private readonly Option<string?> _key = new("--certificate-key")
    {
        Description = "The certificate's private key in PEM, if it is in another file",
        HelpName = "FILE",
    };

    private readonly Option<string?> _publicUrl = new("--public-url")
    {
        Description = "The URL at which clients reach the app, such as that of a reverse proxy; used in links",
        HelpName = "URL",
    };

    private readonly Option<string[]> _proxies = new("--trusted-proxy")
    {
        Description = "The IP address or CIDR range of a reverse proxy on another machine, whose X-Forwarded-For is trusted",
        HelpName = "ADDRESS",
    };

    public void AddTo(Command command)
    {
        AddCertificateTo(command);
        command.Options.Add(_publicUrl);
        command.Options.Add(_proxies);
    }

    public void AddCertificateTo(Command command)
    {
        command.Options.Add(_certificate);
        command.Options.Add(_key);
    }

    /// <summary>The certificate; null without one.</summary>
    /// <exception cref="CliException">It cannot be loaded.</exception>
    public ServerCertificate? ReadCertificate(CliContext context, ParseResult parsed)
    {
        var (path, key) = (FullPath(_certificate), FullPath(_key));
        if (path is null)
            return key is null ? null : throw Usage("--certificate-key needs --certificate.");
        try
        {
            var certificate = new ServerCertificate(path, key, context.Environment.Variable(ServerCertificate.PasswordVariable));
            if (certificate.Leaf.NotAfter < context.Time.GetUtcNow())
                context.Note($"The certificate expired on {certificate.Leaf.NotAfter:yyyy-MM-dd}; clients will refuse it. Renew it.");
            return certificate;
        }
        catch (EmbeddedHostException e)
        {
            throw new CliException(CliFault.CannotStart(e.Message), e);
        }

        string? FullPath(Option<string?> option) =>
            parsed.GetValue(option) is { } file ? Path.GetFullPath(file, context.Environment.WorkingFolder) : null;
    }

    /// <summary>The public URL and the proxies; null without <c>--public-url</c>.</summary>
    /// <exception cref="CliException">One is invalid.</exception>
    public ReverseProxy? ReadProxy(ParseResult parsed)
    {
        List<IPNetwork> networks = [.. (parsed.GetValue(_proxies) ?? []).Select(Network)];
        if (parsed.GetValue(_publicUrl) is not { } text)
            return networks.Count == 0 ? null : throw Usage("--trusted-proxy needs --public-url.");
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https") || url.UserInfo.Length > 0)
            throw Usage($"--public-url must be a URL such as https://pipeline.example.org; got '{text}'.");
        return url is { PathAndQuery: "/", Fragment: "" }
            ? new ReverseProxy(url, networks)
            : throw Usage("--public-url cannot have a path. Give the app a host name or port of its own.");
    }

    private static IPNetwork Network(string text) =>
        IPNetwork.TryParse(text, out var network) ? network
        : IPAddress.TryParse(text, out var address) ? new IPNetwork(address, 8 * address.GetAddressBytes().Length)
        : throw Usage($"--trusted-proxy must be an IP address or a range such as 10.0.0.0/8; got '{text}'.");

    private static CliException Usage(string message) => new(CliFault.Usage(message));
}
