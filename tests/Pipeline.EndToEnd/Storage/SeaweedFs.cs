using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;
using Amazon.S3;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Storage;

/// <summary>SeaweedFS on loopback, with one identity and one bucket.</summary>
internal sealed class SeaweedFs : IAsyncDisposable
{
    public const string Bucket = "lake";
    public const string AccessKey = "test-access-key";
    public const string SecretKey = "test-secret-key";

    private readonly TemporaryFolder _folder = new();
    private PipelineCommand? _server;

    private SeaweedFs(int port)
    {
        Url = $"http://127.0.0.1:{port}";
        Client = new AmazonS3Client(new BasicAWSCredentials(AccessKey, SecretKey), new AmazonS3Config
        {
            ServiceURL = Url,
            ForcePathStyle = true,
            AuthenticationRegion = "us-east-1",
            MaxErrorRetry = 0,
        });
    }

    public string Url { get; }

    public IAmazonS3 Client { get; }

    public static async Task<SeaweedFs> StartAsync()
    {
        string[] services = ["s3.port", "master.port", "volume.port", "filer.port"];
        var ports = FreePorts(2 * services.Length);
        var store = new SeaweedFs(ports[0]);
        try
        {
            await File.WriteAllTextAsync(store._folder["s3.json"], $$"""
                { "identities": [{ "name": "test", "actions": ["Admin"],
                                   "credentials": [{ "accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}" }] }] }
                """);
            store._server = ClientPrograms.Start("weed",
            [
                "server", "-ip=127.0.0.1", $"-dir={store._folder.Path}", "-s3", $"-s3.config={store._folder["s3.json"]}",
                "-master.telemetry=false", "-master.peers=none", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=256", "-volume.max=30",
                $"-filer.localSocket={store._folder["filer.sock"]}", $"-s3.localSocket={store._folder["s3.sock"]}",
                .. services.SelectMany((name, i) => new[] { $"-{name}={ports[2 * i]}", $"-{name}.grpc={ports[(2 * i) + 1]}" }),
            ]);
            await Poll.UntilAsync(() => Record.ExceptionAsync(store.PrepareAsync).AsTask(), error => error is null);
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    public async Task StopAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _server = null;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Client.Dispose();
        _folder.Dispose();
    }

    // It takes no port 0. Below the ephemeral range, no other test's connection takes a port before it has started.
    private static List<int> FreePorts(int count) =>
        [.. Enumerable.Range(Random.Shared.Next(12_000, 19_000), 1_000).Where(IsFree).Take(count)];

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        return Record.Exception(listener.Start) is null;
    }

    // It answers before it has a volume to write to.
    private async Task PrepareAsync()
    {
        if ((await Client.ListBucketsAsync()).Buckets is null or []) await Client.PutBucketAsync(Bucket);
        await Client.PutObjectAsync(new() { BucketName = Bucket, Key = "ready", ContentBody = new string('x', 100_000) });
    }
}
