using System.Security.Cryptography;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>An empty storage account in memory, with Azurite's blob, queue and table services on free ports.</summary>
internal sealed class AzuriteAccount : IAsyncDisposable
{
    private readonly HostProcess _process;
    private readonly string _key;

    private AzuriteAccount(HostProcess process, string key, int[] ports) => (_process, _key, Ports) = (process, key, ports);

    /// <summary>The ports of blobs, queues and tables.</summary>
    public IReadOnlyList<int> Ports { get; }

    public int ProcessId => _process.Id;

    public string ConnectionString => Through(Ports);

    /// <param name="nodeFolder">The folder with node_modules.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="dataFolder">Stores the data on disk instead, for more than fits in memory.</param>
    public static async Task<AzuriteAccount> StartAsync(string nodeFolder, CancellationToken cancellationToken, string? dataFolder = null)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(64));
        string[] persistence = dataFolder is null ? ["--inMemoryPersistence"] : ["--location", dataFolder];
        string[] preload = dataFolder is null ? ["--require", Path.Combine(nodeFolder, "Fixtures", "without-blob-gc.cjs")] : [];
        string[] command =
        [
            "node", "--require", Path.Combine(nodeFolder, "Fixtures", "exit-with-parent.cjs"), .. preload,
            Path.Combine(nodeFolder, "node_modules", "azurite", "dist", "src", "azurite.js"),
            "--blobPort", "0", "--queuePort", "0", "--tablePort", "0",
            .. persistence, "--skipApiVersionCheck", "--silent", "--disableTelemetry",
        ];
        var process =
            HostProcess.Start(command, Path.GetTempPath(), new Dictionary<string, string> { ["AZURITE_ACCOUNTS"] = $"pipeline:{key}" });
        var ports = new int[3];
        for (var i = 0; i < ports.Length; i++)
            ports[i] = new Uri(await process.HearAsync("is successfully listening at ", cancellationToken)).Port;
        return new AzuriteAccount(process, key, ports);
    }

    /// <summary>The connection string for other ports, such as those of a proxy.</summary>
    public string Through(IReadOnlyList<int> ports) => string.Join(
        ';',
        "DefaultEndpointsProtocol=http;AccountName=pipeline",
        $"AccountKey={_key}",
        $"BlobEndpoint=http://127.0.0.1:{ports[0]}/pipeline",
        $"QueueEndpoint=http://127.0.0.1:{ports[1]}/pipeline",
        $"TableEndpoint=http://127.0.0.1:{ports[2]}/pipeline");

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
