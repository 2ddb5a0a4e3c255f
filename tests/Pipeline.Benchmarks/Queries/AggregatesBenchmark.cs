using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>The <see cref="AggregateQueries"/> in small tasks, from Parquet to Parquet, beside DuckDB with two threads.</summary>
internal sealed partial class AggregatesBenchmark : IBenchmark
{
    private const int QuickStride = 11;

    public string Name => "aggregates";

    public string Summary => "every aggregate and window function over 3 million rows, split, with no, few, many and unique groups";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var (rows, taskSize) = run.Quick ? (500_000, "1MB") : (3_000_000, "4MB");
        var rounds = SuiteSettings.Integer("PIPELINE_AGGREGATES_ROUNDS", min: 1) ?? (run.Quick ? 1 : 3);
        var pattern = Environment.GetEnvironmentVariable("PIPELINE_AGGREGATES") ?? "";
        using var data = new TemporaryFolder();
        using var output = new TemporaryFolder();
        var (table, expected) = (Path.Combine(data.Path, "sales.parquet"), Path.Combine(output.Path, "expected.parquet"));
        ParquetData.Write(AggregateQueries.Table(rows), table);
        await using var app = await JobsApp.StartAsync(cancellationToken);
        using var client = new PipelineClient(app.Address, app.Key);
        await client.UploadAsync("sales", table, cancellationToken: cancellationToken);
        using var duckDb = new DuckDbPeer(new Dictionary<string, string> { ["sales"] = data.Path });
        await RunJobAsync("SELECT customer, median(x) FROM sales GROUP BY ALL");

        var results = new List<Result>();
        var queries = AggregateQueries.All(duckDb).Where(query => Regex.IsMatch(query.Name, pattern));
        foreach (var (name, sql) in queries.Where((_, i) => !run.Quick || i % QuickStride == 0))
        {
            var samples = new Samples();
            for (var round = 0; round < rounds; round++)
            {
                samples.Add("duckdb", duckDb.Run($"COPY ({sql}) TO {DuckDbPeer.Literal(expected)} (COMPRESSION zstd)"));
                var clock = Stopwatch.StartNew();
                var id = await RunJobAsync(sql);
                samples.Add("job", clock.Elapsed.TotalMilliseconds);
                if (round == 0) Check(duckDb, name, expected, app.ResultFiles(id));
                await client.DeleteJobAsync(id, cancellationToken);
            }

            results.Add(new Result(name, samples["duckdb"], samples["job"]));
            await Console.Error.WriteLineAsync(string.Join('\t', results[^1].Cells), cancellationToken);
        }

        run.Output.WriteLine($"{Figures.Readable(rows)} rows in tasks of {taskSize}. Each job from submission to its end, "
            + $"in turn with DuckDB, which writes the same zstd Parquet: medians of {rounds}.");
        return Report(results, run.Output);

        async Task<string> RunJobAsync(string query)
        {
            var spec = JsonSerializer.Serialize(new { kind = "batch", name = Name, query, options = new { taskSize } });
            var id = await app.SubmitAsync(spec, cancellationToken);
            await app.WaitAsync(id, cancellationToken);
            return (await app.FindAsync(id, cancellationToken)).Error is { } error ? throw new BenchmarkException($"{query}: {error}") : id;
        }
    }

    // Compares checksums that weight each value by its key. Where two threads of DuckDB have no one answer, only keys are compared.
    private static void Check(DuckDbPeer duckDb, string name, string expected, string actual)
    {
        const string Weight = "(1 + hash(key) % 1009)";
        var types = Undetermined().IsMatch(name) ? [] : duckDb.Types($"FROM {DuckDbPeer.Literal(expected)}")[1..];
        var sums = types.Select((type, i) => type == "DOUBLE" ? $"if(isfinite(v{i}), abs(v{i}), 1)" : $"(hash(v{i}) % 1009)").Append("1");
        var select = $"SELECT unnest([{string.Join(", ", sums.Select(value => $"sum({value}::DOUBLE * {Weight})"))}]) FROM";
        var different = duckDb.Rows($"FROM ({select} {DuckDbPeer.Literal(expected)}) e(a) POSITIONAL JOIN"
            + $" ({select} {DuckDbPeer.Literal(actual)}) j(b) WHERE (abs(a - b) <= 1e-6 * a) IS NOT TRUE");
        if (different.Count > 0) throw new BenchmarkException($"The rows of '{name}' are not DuckDB's.");
    }

    private static Figures Report(List<Result> results, TextWriter output)
    {
        var total = new Result("all", results.Sum(result => result.DuckDb), results.Sum(result => result.Job));
        var table = new MarkdownTable("groups: query", "DuckDB, ms", "split, ms", "ratio");
        foreach (var result in results.Append(total)) table.Row(result.Cells);
        output.WriteLine();
        table.WriteTo(output);

        var slow = results.FindAll(result => result.Job > (4 * result.DuckDb) + 1_000);
        output.WriteLine();
        output.WriteLine($"Above 4 times DuckDB's time plus 1 s: {string.Join(", ", slow.Select(r => r.Name).DefaultIfEmpty("-"))}");
        var figures = new Figures();
        figures.Add("queries", results.Count);
        figures.Add("vs_duckdb", total.Job / total.DuckDb);
        figures.Add("slow_queries", slow.Count);
        figures.Add("duckdb_ms", total.DuckDb);
        return figures;
    }

    [GeneratedRegex(@"\b(any_value|first|last|list|string_agg|mode)\(\w\)|approx_(quantile|top_k)|reservoir")]
    private static partial Regex Undetermined();

    private sealed record Result(string Name, double DuckDb, double Job)
    {
        public string[] Cells => [Name, Figures.Readable(DuckDb), Figures.Readable(Job), Figures.Readable(Job / DuckDb)];
    }
}
