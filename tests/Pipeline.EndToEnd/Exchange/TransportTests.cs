using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Azure.Core;
using Microsoft.AspNetCore.Builder;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Http;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs.Exchange;
using Pipeline.Redis;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Exchange;

public sealed class BlobTransportTests : ExchangeContract, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private protected override Task<IExchangeTransport> ConnectAsync() =>
        Task.FromResult<IExchangeTransport>(new BlobTransport(new DirectoryObjectStore(_folder.Path), TimeProvider.System));
}

/// <summary>Over TLS, with a certificate that names another host.</summary>
public sealed class DirectTransportTests : ExchangeContract, IAsyncLifetime
{
    private const string Key = "the cluster's key";

    private readonly TemporaryFolder _folder = new();
    private WebApplication _server = null!;
    private DirectTransport _transport = null!;
    private Uri _address = null!;

    [Fact]
    public async Task Sender_WithAnotherKey_IsRefused()
    {
        await using var receiver = await OpenAsync(1);
        await using var stranger = await Other("another key", null).OpenAsync(Group, default);

        var error = await Assert.ThrowsAsync<ExchangeException>(() => stranger.SendAsync(1, "a/", [7], Patient, default));

        Assert.Contains("401", Assert.IsType<WebSocketException>(error.InnerException).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sender_ThatMeetsAnotherCertificate_SendsNothing()
    {
        await using var receiver = await Other(Key, CreateCertificate("other.pem")).OpenAsync(Group with { Self = 1 }, default);
        await using var sender = await OpenAsync(0);

        var error = await Assert.ThrowsAsync<ExchangeException>(() => sender.SendAsync(1, "a/", [7], Patient, default));

        Assert.IsType<System.Security.Authentication.AuthenticationException>(error.GetBaseException());
    }

    [Fact]
    public async Task Wait_ForAPeerWhoseConnectionBreaks_EndsAtOnce()
    {
        await using IPeerChannel sender = await OpenAsync(0), receiver = await OpenAsync(1);
        await sender.SendAsync(1, "a/", [7], Patient, default);
        await receiver.ReceiveAsync(0, "a/", Patient, default);
        var waiting = receiver.ReceiveAsync(0, "b/", Patient, default);

        await _server.StopAsync();

        await Assert.ThrowsAsync<ExchangeException>(() => waiting);
    }

    public async ValueTask InitializeAsync()
    {
        var (url, certificate) = (new Uri("http://127.0.0.1:0"), CreateCertificate("own.pem"));
        _transport = Create(Key, certificate);
        _server = WebServer.CreateBuilder(url, TimeSpan.FromMilliseconds(1), certificate).Build();
        _server.UseFunctionRoutes(_transport.Map);
        _address = (await WebServer.StartAsync(_server, url, default)).Tls!;
        _transport.Advertise(_address);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _folder.Dispose();
    }

    private protected override Task<IExchangeTransport> ConnectAsync() => Task.FromResult<IExchangeTransport>(_transport);

    private DirectTransport Create(string key, ServerCertificate? certificate) =>
        new(new DirectoryObjectStore(_folder["store"]), TimeProvider.System, key, certificate);

    private DirectTransport Other(string key, ServerCertificate? certificate)
    {
        var other = Create(key, certificate);
        other.Advertise(_address);
        return other;
    }

    private ServerCertificate CreateCertificate(string file)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=pipeline.example.org", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllLines(_folder[file], [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        return new ServerCertificate(_folder[file], null, null);
    }
}

/// <summary>With a real server, whose password comes from a credential as a managed identity's token does.</summary>
public sealed class RedisTransportTests : ExchangeContract, IAsyncLifetime
{
    private RedisServer Server { get; } = new();

    [Fact]
    public async Task Wait_WhileTheServerRestarts_Ends_AndTheNextSessionWorks()
    {
        await using var receiver = await OpenAsync(1);
        var waiting = receiver.ReceiveAsync(0, "a/", Patient, default);

        await Server.StartAsync(default);

        await Assert.ThrowsAsync<ExchangeException>(() => waiting);
        await using var next = await (await ConnectAsync()).OpenAsync(Group with { Session = "second" }, default);
        await next.SendAsync(0, "a/", [7], Patient, default);
        Assert.Equal([7], await next.ReceiveAsync(0, "a/", Patient, default));
    }

    [Fact]
    public async Task Open_WithAWrongPassword_NamesTheSetting_ButNotItsValue()
    {
        await ConnectAsync();
        var transport = new RedisTransport($"{Server.Address},password=mistaken,connectRetry=1", null, false, TimeProvider.System);

        var error = await Assert.ThrowsAsync<ExchangeException>(() => transport.OpenAsync(Group, default));

        Assert.Matches(@"^Redis cannot be reached \(\w+\)\. Check the setting PipelineRedisConnection\.$", error.Message);
    }

    [Fact]
    public async Task Open_WhereNoServerListens_Fails_AndNamesTheSetting()
    {
        using var unused = new Socket(SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = $"127.0.0.1:{((IPEndPoint)unused.LocalEndPoint!).Port}";
        var transport = new RedisTransport($"{address},ssl=true,connectRetry=1,connectTimeout=200", null, false, TimeProvider.System);

        var error = await Assert.ThrowsAsync<ExchangeException>(() => transport.OpenAsync(Group, default));

        Assert.Matches(@"^Redis cannot be reached \(\w+\)\. Check the setting PipelineRedisConnection\.$", error.Message);
    }

    public async ValueTask InitializeAsync()
    {
        if (RedisServer.Program is not null) await Server.StartAsync(default);
    }

    public async ValueTask DisposeAsync() => await Server.DisposeAsync();

    private protected override Task<IExchangeTransport> ConnectAsync()
    {
        Requires.That(RedisServer.Program is not null, RedisServer.Missing);
        var identity = DelegatedTokenCredential.Create((_, _) => new AccessToken(RedisServer.Password, DateTimeOffset.MaxValue));
        return Task.FromResult<IExchangeTransport>(
            new RedisTransport($"{Server.Address},user=default", identity, true, TimeProvider.System));
    }
}
