using System.Globalization;
using Pipeline.Benchmarks.Backlog;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Live;

/// <summary>What live views cost on a modest flow, with Azure's batch interval. The app's figures include its hub.</summary>
internal sealed class LiveBenchmark : IBenchmark
{
    private const int Views = 30;
    private const string Hub = "flights";

    public string Name => "live";

    public string Summary => "processor time, memory and writes of 1 and 30 live views at 100 events a second, beside Apache Flink";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var (warmUp, duration) = run.Quick ? (TimeSpan.FromSeconds(16), TimeSpan.FromSeconds(16))
            : (TimeSpan.FromSeconds(48), TimeSpan.FromSeconds(48));
        var (figures, table) = (new Figures(), new MarkdownTable("at 100 events a second", "% of a core", "MB", "writes an hour"));
        var root = Path.Combine(folder.Path, "app");
        var settings = new Dictionary<string, string> { ["PipelineStreamBatchInterval"] = "250ms" };
        await using (var app = await ServedApp.StartAsync(root, null, cancellationToken, settings))
        {
            await app.SqlAsync($"create source s (k bigint, v bigint) with (hub = '{Hub}'); {Define(1)}", cancellationToken);
            var sent = await MeasureAsync(app, "one");
            await app.SqlAsync(string.Concat(Enumerable.Range(2, Views - 1).Select(Define)), cancellationToken);
            sent += await MeasureAsync(app, "thirty");
            var counts = Enumerable.Range(1, Views).Select(view => $"select sum(n) as n from v{view}");
            await app.SqlAsync(
                $"flush; select error('A view has ' || n || ' events') from ({string.Join(" union all ", counts)}) where n <> {sent}",
                cancellationToken);
        }

        await using var flink = await PythonPeer.StartAsync(
            FlinkPeer.Variable, "apache-flink", "flink_views.py", folder.Path, cancellationToken);
        if (flink is not null)
        {
            var request = new { folder = folder.Path, queries = Enumerable.Range(1, Views).Select(Query) };
            var process = int.Parse(await flink.RequestAsync(request, "process ", cancellationToken), CultureInfo.InvariantCulture);
            await Task.Delay(warmUp, cancellationToken);
            Report("flink", await ProcessLoad.MeasureAsync(process, duration, cancellationToken), "");
        }

        table.WriteTo(run.Output);
        return figures;

        async Task<long> MeasureAsync(ServedApp app, string name)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var sending = SteadySender.RunAsync(app.ConnectionString, Hub, stop.Token);
            await Task.Delay(warmUp, cancellationToken);
            using var writes = new WriteCounter(Path.Combine(root, "store"));
            var load = await ProcessLoad.MeasureAsync(app.ProcessId, duration, cancellationToken);
            var hourly = writes.Count / duration.TotalHours;
            await stop.CancelAsync();
            Report(name, load, Figures.Readable(hourly));
            figures.Add($"{name}_writes_per_h", hourly);
            return await sending;
        }

        void Report(string name, ProcessLoad load, string writes)
        {
            table.Row(name, Figures.Readable(load.CorePercent), Figures.Readable(load.MemoryMB), writes);
            figures.Add($"{name}_core_percent", load.CorePercent);
            figures.Add($"{name}_mb", load.MemoryMB);
        }
    }

    private static string Query(int view) => $"select k, count(*) as n, sum(v + {view}) as total from s group by k";

    private static string Define(int view) => $"create materialized view v{view} as {Query(view)};";
}
