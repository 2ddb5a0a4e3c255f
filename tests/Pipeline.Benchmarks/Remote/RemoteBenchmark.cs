using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Cluster;

namespace Pipeline.Benchmarks.Remote;

/// <summary>Members with the <see cref="FlexProfile"/> on Azurite, behind a proxy that delays each request.</summary>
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
        var first = await StartAsync("api", 0);
        var costs = new StatementCosts(first, proxy, cancellationToken);
        var worker = await cluster.AddAsync("tasks", "tasks", cluster.Account.ConnectionString, null, cancellationToken);
        await costs.PrepareAsync();

        // As after a pause on Azure, no instance reads the task hub's queues.
        await cluster.RemoveAsync(worker);
        await costs.MeasureAsync(run, figures);

        proxy.Latency = TimeSpan.Zero;
        var others = await Task.WhenAll(Enumerable.Range(1, Instances - 1).Select(number => StartAsync("api", number)));
        run.Output.WriteLine();
        await QueryScaling.MeasureAsync([first, .. others], proxy, run, figures, cancellationToken);
        return figures;

        async Task<RemoteApp> StartAsync(string roles, int number)
        {
            var storage = cluster.Account.Through(proxy.Ports);
            var settings = new Dictionary<string, string>(FlexProfile.Settings()) { ["PipelineQueryCache"] = "64MB" };
            var core = number % Environment.ProcessorCount;
            return new RemoteApp((await cluster.AddAsync($"member{number}", roles, storage, core, cancellationToken, settings)).Http);
        }
    }
}
