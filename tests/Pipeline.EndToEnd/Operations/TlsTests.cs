using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Faults;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Operations;

public sealed class TlsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Serve_WithAPemChain_SpeaksTls_AndTakesARenewalWithoutARestart()
    {
        using X509Certificate2 root = Issue("root", null), intermediate = Issue("intermediate", root);
        Write("first");
        await using var app = await ServedApp.StartAsync(_folder.Path, "--certificate", "chain.pem", "--certificate-key", "key.pem");

        Assert.Equal("CN=first", await SubjectAsync());
        // A command on this machine does not need to trust the certificate.
        (await PipelineCommand.RunAsync(_folder.Path, "jobs")).Expect(0);
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "key.pem"), "half written");
        Assert.Equal("CN=first", await SubjectAsync());
        Write("second");
        Assert.Equal("CN=second", await SubjectAsync());

        void Write(string name)
        {
            using var leaf = Issue(name, intermediate, isAuthority: false);
            File.WriteAllText(Path.Combine(_folder.Path, "chain.pem"),
                $"{leaf.ExportCertificatePem()}\n{intermediate.ExportCertificatePem()}");
            File.WriteAllText(Path.Combine(_folder.Path, "key.pem"), leaf.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        }

        // The client knows only the root, so the server must send the intermediate.
        async Task<string?> SubjectAsync()
        {
            string? subject = null;
            using var handler = new SocketsHttpHandler();
            handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { root },
                RevocationMode = X509RevocationMode.NoCheck,
            };
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            {
                subject = certificate?.Subject;
                return errors == System.Net.Security.SslPolicyErrors.None;
            };
            using var http = new HttpClient(handler) { BaseAddress = new Uri(app.Url) };
            using var response = await http.GetAsync("api/health");
            return subject;
        }
    }

    [Fact]
    public async Task Serve_WithAPkcs12File_NeedsItsPassword()
    {
        using var leaf = Issue("leaf", null, isAuthority: false);
        await File.WriteAllBytesAsync(Path.Combine(_folder.Path, "server.pfx"), leaf.Export(X509ContentType.Pkcs12, "word"));
        string[] serve = ["serve", "--port", "0", "--certificate", "server.pfx"];

        var refused = await PipelineCommand.RunAsync(_folder.Path, serve);
        await using var served = PipelineCommand.Start(_folder.Path, serve, variables: [("PIPELINE_CERTIFICATE_PASSWORD", "word")]);

        Assert.Contains("set PIPELINE_CERTIFICATE_PASSWORD", refused.Expect(7).Error);
        Assert.Contains(" at https://127.0.0.1:", await served.OutLineAsync("Serving "));
    }

    [Fact]
    public async Task Serve_BehindAProxy_LinksToThePublicUrl()
    {
        await using var app = await ServedApp.StartAsync(_folder.Path, "--public-url", "https://pipeline.example.org");
        var local = Embedded.Cli.RootClaim.Served(Path.Combine(_folder.Path, ".pipeline"))!.Url;
        using var http = new HttpClient { BaseAddress = local, DefaultRequestHeaders = { { "x-functions-key", app.Key } } };
        http.DefaultRequestHeaders.Add("X-Forwarded-Host", "forged.example.org");

        using var response = await http.SubmitAsync("j", MonitoredApp.Passing, default);

        Assert.Equal("https://pipeline.example.org/", app.Url);
        Assert.StartsWith(app.Url, (await response.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json))!.StatusQueryGetUri);
        Assert.Contains("https://pipeline.example.org", await http.GetStringAsync("join"));
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isAuthority = true)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        request.CertificateExtensions.Add(names.Build());
        if (issuer is null)
            return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var certificate = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, RandomNumberGenerator.GetBytes(8));
        return certificate.CopyWithPrivateKey(key);
    }
}
