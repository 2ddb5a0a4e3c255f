using System.Diagnostics;
using Pipeline.Benchmarks.Batch;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Benchmarks.Queries;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>
/// TPC-H at scale factor 1, or the suite that <c>PIPELINE_SUITE</c> names, on two one-core workers and Azurite, beside Spark standalone.
/// </summary>
internal sealed class StandaloneBenchmark : IBenchmark
{
    public string Name => "standalone";

    public string Summary => "TPC-H on two one-core workers and Azurite, against Spark standalone with two one-core executors";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var data = new TemporaryFolder();
        var settings = SuiteSettings.Read(run.Quick)
            ?? new SuiteSettings(TpchData.Write(data.Path, run.Quick ? 20 : 1_000), null, run.Quick ? 0 : 3, QueryRunner.DefaultTimeout);
        // Before the cluster starts, whose polls would take processor time from it.
        var spark = await SparkTimes.MeasureAsync(settings.Suite, settings.Rounds, cancellationToken, isStandalone: true);

        await using var cluster = await LocalCluster.StartAsync(cancellationToken);
        var workers = await Task.WhenAll(Enumerable.Range(0, 2).Select(core =>
            cluster.AddAsync($"worker{core}", "tasks", cluster.Account.ConnectionString, core, cancellationToken)));
        using var client = new PipelineClient(workers[0].Http);
        using var azurite = Process.GetProcessById(cluster.Account.ProcessId);
        var cpu = TimeSpan.Zero;
        var figures = await new SuiteRun(settings, client, WaitAsync).RunAsync(spark, run.Output, cancellationToken);

        var perRound = cpu.TotalMilliseconds / (settings.Rounds + 1);
        run.Output.WriteLine($"Azurite shared the workers' cores, and used {Figures.Readable(perRound)} ms of them per round of queries.");
        figures.Add("azurite_cpu_ms", perRound);
        return figures;

        async Task WaitAsync(string id, CancellationToken token)
        {
            azurite.Refresh();
            var before = azurite.TotalProcessorTime;
            await client.WaitAsync(id, null, token);
            azurite.Refresh();
            cpu += azurite.TotalProcessorTime - before;
        }
    }
}
