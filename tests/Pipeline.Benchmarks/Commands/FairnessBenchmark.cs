using System.Diagnostics;
using System.Globalization;
using DuckDB.NET.Data;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Jobs;

namespace Pipeline.Benchmarks.Commands;

/// <summary>A small SQL job from submission to rows, on an idle app and on one whose slots three large jobs compete for.</summary>
internal sealed class FairnessBenchmark : IBenchmark
{
    private const int RowsPerTask = 2_048;

    // With 100 files, the same rows are planned as only 200 tasks.
    private const int Files = 5;
    private const string Small = """{ "kind": "batch", "name": "small", "query": "select sum(i)::bigint from range(1000) r(i)" }""";

    private const string Training = """
        { "kind": "training", "name": "long", "model": { "layers": ["flatten", { "type": "linear", "units": 64 }, "relu", "linear"] },
          "data": { "dataset": "digits", "image": { "column": "pixels", "width": 28, "height": 28 },
                    "label": { "column": "label", "classes": 10 } },
          "loss": "cross-entropy", "batchSize": 128, "epochs": 10000, "workers": 2 }
        """;

    private const string ArrayJob = """
        { "kind": "command", "name": "day", "command": ["sleep", "86000"], "each": { "count": 1000 }, "parallel": 1000 }
        """;

    private const string Batch = """
        { "kind": "batch", "name": "wide", "tables": { "t": "numbers" }, "options": { "taskSize": "1KB" },
          "query": "select max(md5(repeat(h::varchar, 500))) from t" }
        """;

    public string Name => "fairness";

    public string Summary => "a small SQL job alone, and beside a day-long array job, a training and a batch job of 10,000 tasks";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        await using var app = await JobsApp.StartAsync(cancellationToken);
        await UploadAsync(app, run.Quick ? 600 : 10_000, cancellationToken);
        var rounds = run.Quick ? 15 : 31;
        await TimeAsync(app, 5, cancellationToken);
        var idle = await TimeAsync(app, rounds, cancellationToken);

        string[] load =
        [
            await app.SubmitAsync(ArrayJob, cancellationToken),
            await StartAsync(app, Training, cancellationToken),
            await StartAsync(app, Batch, cancellationToken),
        ];
        var before = ReadProcessorTicks();
        var loaded = await TimeAsync(app, rounds, cancellationToken);
        var after = ReadProcessorTicks();
        var stage = (await RunningAsync(app, load[^1], cancellationToken)).Progress!;
        var task = await app.MedianTaskMillisecondsAsync(load[^1], cancellationToken);
        foreach (var id in load)
            await app.CancelAsync((await RunningAsync(app, id, cancellationToken)).Id, cancellationToken);

        var figures = new Figures();
        var table = new MarkdownTable("measured", "value");
        Report("idle_ms", "small job alone, median ms", idle[rounds / 2]);
        Report("loaded_ms", "beside the three jobs, median ms", loaded[rounds / 2]);
        Report("loaded_max_ms", "beside the three jobs, max ms", loaded[^1]);
        Report("batch_tasks", "tasks of the batch job", stage.TasksTotal);
        Report("task_ms", "one of them, median ms", task);
        Report("ratio", "median to three times alone plus one task", loaded[rounds / 2] / ((3 * idle[rounds / 2]) + task));
        Report("busy", "busy fraction of all cores", 1 - ((double)(after.Idle - before.Idle) / (after.All - before.All)));
        table.WriteTo(run.Output);
        return figures;

        void Report(string key, string label, double value)
        {
            figures.Add(key, value);
            table.Row(label, Figures.Readable(value));
        }
    }

    private static async Task UploadAsync(JobsApp app, int tasks, CancellationToken ct)
    {
        using var folder = new TemporaryFolder();
        await using var duckDb = new DuckDBConnection("DataSource=:memory:");
        await duckDb.OpenAsync(ct);
        await using var copy = duckDb.CreateCommand();
        copy.CommandText = $"copy (select hash(i) as h from range({tasks / Files * RowsPerTask}) r(i)) "
            + $"to '{folder.Path}/0.parquet' (row_group_size {RowsPerTask})";
        await copy.ExecuteNonQueryAsync(ct);
        for (var file = 1; file < Files; file++)
            File.Copy($"{folder.Path}/0.parquet", $"{folder.Path}/{file}.parquet");
        await app.UploadAsync("numbers", folder.Path, ct);
        await app.UploadAsync("digits", SamplesFolder.Find("data", "digits"), ct);
    }

    // Returns when the job has reached its main work.
    private static async Task<string> StartAsync(JobsApp app, string spec, CancellationToken ct)
    {
        var id = await app.SubmitAsync(spec, ct);
        while ((await RunningAsync(app, id, ct)).Progress is not { TasksTotal: > 500 })
            await JobsApp.RestAsync(ct);
        return id;
    }

    private static async Task<JobView> RunningAsync(JobsApp app, string id, CancellationToken ct)
    {
        var job = await app.FindAsync(id, ct);
        return job.Status is JobStatus.Pending or JobStatus.Running
            ? job
            : throw new BenchmarkException($"The {job.Kind} job should still run, but is {job.Status}. {job.Error?.Message}");
    }

    // Milliseconds, sorted.
    private static async Task<double[]> TimeAsync(JobsApp app, int rounds, CancellationToken ct)
    {
        var times = new List<double>();
        while (times.Count < rounds)
        {
            await JobsApp.RestAsync(ct);
            var started = Stopwatch.GetTimestamp();
            await app.RunAsync(Small, ct);
            times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
        return [.. times.Order()];
    }

    // The fourth and fifth figures are idle time and waits for I/O.
    private static (long Idle, long All) ReadProcessorTicks()
    {
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9];
        var ticks = Array.ConvertAll(fields, text => long.Parse(text, CultureInfo.InvariantCulture));
        return (ticks[3] + ticks[4], ticks.Sum());
    }
}
