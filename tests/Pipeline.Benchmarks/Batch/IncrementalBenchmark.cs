using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Batch;

/// <summary>An incremental job over one new file, from its submission to its result, for a small table and a large one in turns.</summary>
internal sealed class IncrementalBenchmark : IBenchmark
{
    private const int NewRows = 10_000;
    private const int Rounds = 15;

    public string Name => "incremental";

    public string Summary => "an incremental job over one new file of a table with 100 files, and with 10,000";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        int[] sizes = [100, run.Quick ? 500 : 10_000];
        await using var app = await JobsApp.StartAsync(cancellationToken);
        foreach (var files in sizes)
        {
            await RunAsync($"create table t{files} partitioned by (p) as select range as id, range // 100 as p from range({files * 100})");
            await CopyAsync(files);
        }

        var samples = new Samples();
        for (var round = 0; round < (run.Quick ? 3 : Rounds); round++)
        {
            foreach (var files in sizes)
            {
                await RunAsync($"insert into t{files} select range, 0 from range({NewRows})");
                await JobsApp.RestAsync(cancellationToken);
                var watch = Stopwatch.StartNew();
                if (await CopyAsync(files) != NewRows) throw new BenchmarkException("The job did not read exactly the new rows.");
                samples.Add($"{files}", watch.Elapsed.TotalMilliseconds);
            }
        }

        var (table, figures) = (new MarkdownTable("files", "ms, median"), new Figures());
        foreach (var files in sizes) table.Row($"{files}", Figures.Readable(samples[$"{files}"]));
        table.WriteTo(run.Output);
        figures.Add("small_ms", samples[$"{sizes[0]}"]);
        figures.Add("large_ms", samples[$"{sizes[1]}"]);
        return figures;

        Task<long> CopyAsync(int files) => RunAsync(
            "select * from fresh", new { fresh = new { dataset = $"t{files}", incremental = true } },
                new { dataset = $"copy{files}", mode = "append" });

        async Task<long> RunAsync(string query, object? tables = null, object? output = null) => (await app.RunAsync(
            JsonSerializer.Serialize(new { kind = "batch", name = "job", tables, query, output }, Responses.Json), cancellationToken))
                .Result.RowCount;
    }
}
