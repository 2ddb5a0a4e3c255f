using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Cluster;

namespace Pipeline.Benchmarks.Remote;

/// <summary>Cluster members on Azurite behind a proxy that delays each request, as the network does on Azure.</summary>
internal sealed class RemoteBenchmark : IBenchmark
{
    private const int Instances = 4;

    public string Name => "remote";

    public string Summary => "everyday statements on Blob storage that is 10 ms away, and queries on four instances against one";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        await using var cluster = await LocalCluster.StartAsync(cancellationToken);
        using var proxy = new StorageProxy(cluster.Account.Ports);
        var figures = new Figures();

        // Without the role 'timers', no listing of a trigger or a sweep is counted for a statement.
        var first = await StartAsync("tasks", 0);
        await new StatementCosts(first, proxy, cancellationToken).MeasureAsync(run, figures);

        proxy.Latency = TimeSpan.Zero;
        var others = await Task.WhenAll(Enumerable.Range(1, Instances - 1).Select(number => StartAsync("api", number)));
        run.Output.WriteLine();
        await QueryScaling.MeasureAsync([first, .. others], proxy, run, figures, cancellationToken);
        return figures;

        async Task<RemoteApp> StartAsync(string roles, int number)
        {
            var storage = cluster.Account.Through(proxy.Ports);
            var settings = new Dictionary<string, string> { ["PipelineQueryCache"] = "64MB" };
            return new RemoteApp((await cluster.AddAsync($"member{number}", roles, storage, null, cancellationToken, settings)).Http);
        }
    }
}
