using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using StackExchange.Redis;

namespace Pipeline.EndToEnd.Exchange;

/// <summary>A real redis-server that serves TLS on a loopback port, as Azure's does. The test controls it through a Unix socket.</summary>
internal sealed class TlsRedisServer : IAsyncDisposable
{
    public const string User = "identity";
    public const string Password = "the-first-token";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redis-");
    private readonly int _port = FreePort();
    private HostProcess? _process;

    /// <summary>The file with its self-signed certificate.</summary>
    public string Certificate => PathOf("certificate.pem");

    public string ConnectionString => $"127.0.0.1:{_port},ssl=true,sslHost=localhost,protocol=resp3,user={User},password={Password}";

    public async Task StartAsync()
    {
        Requires.That(RedisServer.Program is not null, RedisServer.Missing);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(Certificate, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("key.pem"), key.ExportPkcs8PrivateKeyPem());
        _process = HostProcess.Start(
            [
                RedisServer.Program!, "--port", "0", "--unixsocket", PathOf("socket"), "--bind", "127.0.0.1", "--tls-port", $"{_port}",
                "--tls-cert-file", Certificate, "--tls-key-file", PathOf("key.pem"), "--tls-auth-clients", "no", "--save", "",
            ], _folder.FullName);
        await _process.HearAsync("to accept connections", default);
        Run($"ACL SETUSER {User} on >{Password} ~* &* +@all");
    }

    /// <summary>Options that trust its certificate, and with which the client times a command out after so long.</summary>
    public ConfigurationOptions CreateOptions(TimeSpan timeout)
    {
        var options = ConfigurationOptions.Parse(ConnectionString);
        options.SyncTimeout = options.AsyncTimeout = options.ConnectTimeout = (int)timeout.TotalMilliseconds;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.CommandMap = CommandMap.Create(["SUBSCRIBE"], available: false);
        options.TrustIssuer(X509CertificateLoader.LoadCertificateFromFile(Certificate));
        return options;
    }

    /// <summary>Runs a command, and returns the reply as it was sent.</summary>
    public string Run(string command)
    {
        using var replies = Send($"{command}\r\nQUIT");
        return replies.ReadToEnd();
    }

    /// <summary>How often a command has succeeded.</summary>
    public int CountCalls(string command)
    {
        var counts = Regex.Match(Run("INFO commandstats"), $@"cmdstat_{command}:calls=(\d+).*failed_calls=(\d+)");
        return counts.Success ? Count(1) - Count(2) : 0;

        int Count(int group) => int.Parse(counts.Groups[group].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Closes the connections of all clients when so many frames have been pushed since a channel last opened.</summary>
    public Task CloseConnectionsAfterAsync(int pushes)
    {
        var commands = Send("MONITOR");
        commands.ReadLine();
        // On a thread of its own, it is not late when the test's process is busy.
        return Task.Factory.StartNew(() =>
        {
            using (commands)
            {
                for (var seen = 0; seen < pushes && commands.ReadLine() is { } line;)
                {
                    if (line.Contains(":started", StringComparison.Ordinal)) seen = 0;
                    else if (line.Contains("\"RPUSH\"", StringComparison.Ordinal)) seen++;
                }
            }

            Run($"CLIENT KILL USER {User}");
        }, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    // Redis takes no port 0. Below the ephemeral range, no other test's connection takes the port before the server has started.
    private static int FreePort() => Enumerable.Range(Random.Shared.Next(21_000, 30_000), 1_000).First(port =>
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        return Record.Exception(listener.Start) is null;
    });

    private string PathOf(string file) => Path.Combine(_folder.FullName, file);

    private StreamReader Send(string commands)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(PathOf("socket")));
        socket.Send(Encoding.ASCII.GetBytes($"{commands}\r\n"));
        return new StreamReader(new NetworkStream(socket, ownsSocket: true));
    }
}
