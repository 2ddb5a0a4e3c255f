using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>A compute-bound batch job on one and two workers of one core each, beside one process with all cores.</summary>
internal static class ComputeScaling
{
    private const int Files = 16;

    public static async Task RunAsync(Run run, Figures figures, CancellationToken cancellationToken)
    {
        await using var cluster = await LocalCluster.StartAsync(cancellationToken);
        var rows = run.Quick ? 20_000 : 100_000;
        var files = Enumerable.Range(0, Files).Select(i => $"select range as id from range({i * rows}, {(i + 1) * rows})").ToList();
        var first = await cluster.AddAsync("worker0", "tasks", cluster.Account.ConnectionString, core: 0, cancellationToken);
        using var client = new PipelineClient(first.Http);
        await cluster.UploadAsync(client, "numbers", files, cancellationToken);
        var one = await MedianAsync(client);
        await cluster.AddAsync("worker1", "tasks", cluster.Account.ConnectionString, core: 1, cancellationToken);
        var two = await MedianAsync(client);

        using var folder = new TemporaryFolder();
        await using var host = await EmbeddedHost.StartAsync(
            new EmbeddedHostOptions { Root = folder.Path, Url = new Uri("http://127.0.0.1:0"), Logging = _ => { } }, cancellationToken);
        using var local = new PipelineClient(host.BaseAddress, host.FunctionKey);
        await cluster.UploadAsync(local, "numbers", files, cancellationToken);
        var single = await MedianAsync(local);

        figures.Add("two_workers_speedup", one / two);
        new MarkdownTable($"hashing in {Files} tasks, submission to rows", "seconds", "speedup")
            .Row("one worker on one core", Figures.Number(one), "1")
            .Row("two workers on one core each", Figures.Number(two), Figures.Number(one / two))
            .Row("one process on SQLite, beside the idle workers", Figures.Number(single), Figures.Number(one / single))
            .WriteTo(run.Output);

        async Task<double> MedianAsync(PipelineClient app)
        {
            var samples = new Samples();
            await LocalCluster.RunAsync(app, Spec(repeat: 1), cancellationToken);
            for (var i = 0; i < (run.Quick ? 1 : 3); i++)
                samples.Add("job", (await LocalCluster.RunAsync(app, Spec(repeat: 1000), cancellationToken)).Seconds);
            return samples["job"];
        }
    }

    private static string Spec(int repeat) => $$"""
        { "kind": "batch", "name": "hash", "tables": { "n": "numbers" }, "options": { "taskSize": "1KB" },
          "query": "select max(md5(repeat(id::varchar, {{repeat}}))) from n" }
        """;
}
