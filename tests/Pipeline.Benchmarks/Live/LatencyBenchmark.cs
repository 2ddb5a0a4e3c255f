using Pipeline.Benchmarks.Backlog;
using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Live;

/// <summary>The time from posting an event until a subscriber or a webhook has it, through up to three levels of live views.</summary>
internal sealed class LatencyBenchmark : IBenchmark
{
    private static readonly TimeSpan s_storageLatency = TimeSpan.FromMilliseconds(10);

    public string Name => "latency";

    public string Summary => "the time from a post to a subscriber or a webhook, through three levels of views, in one process and two";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var (figures, table) = (new Figures(), new MarkdownTable("from a post to", "median, ms", "99th percentile, ms"));
        var (warmUp, measured) = run.Quick ? (50, 100) : (150, 600);
        var settings = new Dictionary<string, string> { ["PipelineWebhookHosts"] = "127.0.0.1" };
        await using var cluster = run.Quick ? null : await LocalCluster.StartAsync(cancellationToken);
        using (var folder = new TemporaryFolder())
        {
            await using var app = await ServedApp.StartAsync(Path.Combine(folder.Path, "app"), null, cancellationToken, settings);
            using var http = app.Connect();
            Report("one process", "", await new LatencyProbe(http, http, "bids").MeasureAsync(warmUp, measured, cancellationToken));
        }

        if (cluster is not null)
        {
            var storage = cluster.Through(new RequestCounter(), s_storageLatency);
            var first = await cluster.AddAsync("first", "worker", storage, null, cancellationToken, settings);
            var second = await cluster.AddAsync("second", "worker", storage, null, cancellationToken, settings);
            var probe = new LatencyProbe(first.Http, second.Http, "trades");
            Report("two members", "cluster_", await probe.MeasureAsync(2 * warmUp, measured, cancellationToken));
        }

        table.WriteTo(run.Output);
        return figures;

        void Report(string where, string prefix, List<LatencyProbe.Result> results)
        {
            foreach (var (key, title, median, tail) in results)
            {
                table.Row($"{title}, {where}", Figures.Readable(median), Figures.Readable(tail));
                figures.Add($"{prefix}{key}_p50_ms", median);
                figures.Add($"{prefix}{key}_p99_ms", tail);
            }
        }
    }
}
