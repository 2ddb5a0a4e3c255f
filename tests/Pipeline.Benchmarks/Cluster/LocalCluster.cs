using System.Diagnostics;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.EndToEnd.Cluster;
using Pipeline.Jobs;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>Members of the real executable on an empty Azurite, with their default settings.</summary>
internal sealed class LocalCluster(AzuriteAccount account) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<MemberProcess> _members = [];
    private readonly List<StorageProxy> _proxies = [];

    public AzuriteAccount Account => account;

    /// <summary>Starts Azurite, with its data in memory unless a folder is given.</summary>
    public static async Task<LocalCluster> StartAsync(CancellationToken cancellationToken, string? dataFolder = null)
    {
        var node = Path.GetFullPath(SamplesFolder.Find("..", "tests", "Pipeline.EndToEnd"));
        return Directory.Exists(Path.Combine(node, "node_modules", "azurite"))
            ? new LocalCluster(await AzuriteAccount.StartAsync(node, cancellationToken, dataFolder))
            : throw new BenchmarkException($"This benchmark needs Azurite. Run 'npm ci' in {node}.");
    }

    /// <summary>Waits for a job as a user's client does; it must complete.</summary>
    public static async Task<JobView> CompletedAsync(PipelineClient client, string id, CancellationToken cancellationToken) =>
        await client.WaitAsync(id, null, cancellationToken) is var job && job.Status == JobStatus.Completed
            ? job
            : throw new BenchmarkException($"Job {id} is {job.Status}: {job.Error}");

    /// <summary>Runs a job, from its submission to its rows.</summary>
    public static async Task<(JobView Job, double Seconds)> RunAsync(
        PipelineClient client, string spec, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var job = await CompletedAsync(client, (await client.SubmitAsync(spec, cancellationToken)).Id, cancellationToken);
        await client.GetResultAsync(job.Id, cancellationToken: cancellationToken);
        return (job, clock.Elapsed.TotalSeconds);
    }

    /// <summary>A connection string whose requests are counted and delayed.</summary>
    public string Through(RequestCounter counter, TimeSpan latency = default)
    {
        _proxies.Add(new StorageProxy(account.Ports) { OnRequest = counter.Add, Latency = latency });
        return account.Through(_proxies[^1].Ports);
    }

    /// <summary>Starts a member; a worker has one slot.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="roles">Its roles.</param>
    /// <param name="storage">Its connection string.</param>
    /// <param name="core">The only core that it may use, on Linux; null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="environment">Further settings.</param>
    public async Task<MemberProcess> AddAsync(
        string name, string roles, string storage, int? core, CancellationToken cancellationToken,
        Dictionary<string, string>? environment = null)
    {
        var settings = new Dictionary<string, string>(environment ?? []) { ["AzureWebJobsStorage"] = storage };
        var member = new MemberProcess(Path.Combine(_folder.Path, name), settings, "--role", roles, "--slots", "1")
        {
            Launcher = core is { } only && OperatingSystem.IsLinux() ? ["taskset", "--cpu-list", Figures.Whole(only)] : [],
        };
        _members.Add(member);
        await member.StartAsync(cancellationToken);
        return member;
    }

    /// <summary>Stops a member.</summary>
    public ValueTask RemoveAsync(MemberProcess member)
    {
        _members.Remove(member);
        return member.DisposeAsync();
    }

    /// <summary>Uploads the rows of a query as a dataset.</summary>
    /// <param name="client">The app.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="queries">One for each file.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task UploadAsync(PipelineClient client, string dataset, IEnumerable<string> queries, CancellationToken cancellationToken)
    {
        foreach (var (index, query) in queries.Index())
        {
            var file = Path.Combine(_folder.Path, $"{dataset}-{index}.parquet");
            ParquetData.Write(query, file);
            await client.UploadAsync(dataset, file, cancellationToken: cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members)
            await member.DisposeAsync();
        _proxies.ForEach(proxy => proxy.Dispose());
        await account.DisposeAsync();
        _folder.Dispose();
    }
}
