using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>H2O.ai's db-benchmark from Parquet to Parquet: as one task and split, beside DuckDB with two threads.</summary>
internal sealed class H2oBenchmark : IBenchmark
{
    private const double Tolerance = 1e-9;

    public string Name => "h2o";

    public string Summary => "10 aggregations and 5 joins of 10 million rows, as one task and split, against DuckDB";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var (rows, taskSize, rounds) = run.Quick ? (1_000_000, "2MB", 1) : (10_000_000, "16MB", 3);
        using var data = new TemporaryFolder();
        var suite = H2oData.Write(data.Path, rows);
        await using var app = await JobsApp.StartAsync(cancellationToken);
        using var client = new PipelineClient(app.Address, app.Key);
        foreach (var (name, folder) in suite.Tables)
            await client.UploadAsync(name, QuerySuite.FilesOf(folder).Single(), cancellationToken: cancellationToken);
        using var duckDb = new DuckDbPeer(suite.Tables);
        var expected = Path.Combine(data.Path, "expected.parquet");
        var results = new List<Result>();
        foreach (var (name, sql) in suite.Queries)
        {
            var samples = new Samples();
            IReadOnlyDictionary<string, long> counts = null!;
            for (var round = 0; round < rounds; round++)
            {
                samples.Add("duckdb", duckDb.Run($"COPY ({sql}) TO {DuckDbPeer.Literal(expected)} (COMPRESSION zstd)"));
                var checksums = round == 0 ? Checksums(duckDb, expected) : null;
                await MeasureAsync("one", new { });
                counts = await MeasureAsync("split", new { taskSize });

                async Task<IReadOnlyDictionary<string, long>> MeasureAsync(string kind, object options)
                {
                    var clock = Stopwatch.StartNew();
                    var spec = JsonSerializer.Serialize(new { kind = "batch", name, query = sql, options });
                    var (id, _) = await app.RunAsync(spec, cancellationToken);
                    samples.Add(kind, clock.Elapsed.TotalMilliseconds);
                    if (checksums is not null && !Checksums(duckDb, app.ResultFiles(id)).Zip(checksums).All(IsClose))
                        throw new BenchmarkException($"The rows of query {name} ({kind}) are not DuckDB's.");
                    await JobsApp.RestAsync(cancellationToken);
                    return (await app.OutputAsync(id, cancellationToken)).Statistics;
                }
            }

            results.Add(new Result(name, samples["duckdb"], samples["one"], samples["split"], counts["tasks"], counts["activities"]));
        }

        var figures = Report(results, run.Output);
        run.Output.WriteLine();
        run.Output.WriteLine($"{Figures.Readable(rows)} rows; split into tasks of {taskSize}. Each job from submission to its first rows, "
            + $"in turn with DuckDB, which writes the same zstd Parquet: medians of {rounds}.");
        return figures;
    }

    private static Figures Report(List<Result> results, TextWriter output)
    {
        var total = new Result(
            "all", results.Sum(r => r.DuckDb), results.Sum(r => r.One), results.Sum(r => r.Split), results.Sum(r => r.Tasks),
            results.Sum(r => r.Activities));
        var table = new MarkdownTable("query", "DuckDB, ms", "one task, ms", "ratio", "split, ms", "ratio", "tasks", "activities");
        foreach (var (name, duckDb, one, split, tasks, activities) in results.Append(total))
            table.Row([name, .. new[] { duckDb, one, one / duckDb, split, split / duckDb, tasks, activities }.Select(Figures.Readable)]);
        table.WriteTo(output);
        var figures = new Figures();
        figures.Add("vs_duckdb", total.One / total.DuckDb);
        figures.Add("split_vs_duckdb", total.Split / total.DuckDb);
        figures.Add("split_worst", results.Max(result => result.Split / result.DuckDb));
        figures.Add("tasks", total.Tasks);
        figures.Add("activities", total.Activities);
        figures.Add("duckdb_ms", total.DuckDb);
        return figures;
    }

    // Independent of the order of rows: their number, a hash of the exact columns, and each float column weighted by that hash.
    private static List<double> Checksums(DuckDbPeer duckDb, string files)
    {
        var source = $"FROM read_parquet({DuckDbPeer.Literal(files)})";
        var columns = duckDb.Rows($"DESCRIBE {source}").Select(column => column[0]!)
            .ToLookup(name => name is "n" or "spread" or [.., 'i', 'd', _]);
        var weight = $"(1 + hash({string.Join(", ", columns[true])}) % 1000003)";
        var sums = columns[false].Select(name => $"coalesce(fsum({name} * {weight}), 0)");
        return [.. duckDb.Rows($"SELECT {string.Join(", ", ["count(*)", $"sum({weight}) % 1000003", .. sums])} {source}")[0]
            .Select(value => double.Parse(value!, CultureInfo.InvariantCulture))];
    }

    private static bool IsClose((double First, double Second) pair) =>
        Math.Abs(pair.First - pair.Second) <= Tolerance * Math.Abs(pair.Second);

    private sealed record Result(string Name, double DuckDb, double One, double Split, long Tasks, long Activities);
}
