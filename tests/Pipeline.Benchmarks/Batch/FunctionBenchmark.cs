using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Sql;

namespace Pipeline.Benchmarks.Batch;

/// <summary>A job that calls a C# function for every row, from its submission to its result, beside the same expression in SQL.</summary>
internal sealed class FunctionBenchmark : IBenchmark
{
    public string Name => "function";

    public string Summary => "a scalar C# function over 100 million integers, beside the same expression in SQL";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var rows = run.Quick ? 2_000_000 : 100_000_000;
        SqlFunctions.AddScalar("scale", (long value) => (value * 3) + 1);
        using var folder = new TemporaryFolder();
        await using var app = await JobsApp.StartAsync(cancellationToken);
        ParquetData.Write($"select (hash(range) % 1000000)::BIGINT as n from range({rows / 10})", Path.Combine(folder.Path, "0.parquet"));
        for (var copy = 1; copy < 10; copy++)
            File.Copy(Path.Combine(folder.Path, "0.parquet"), Path.Combine(folder.Path, $"{copy}.parquet"));
        await app.UploadAsync("numbers", folder.Path, cancellationToken);
        var samples = new Samples();
        for (var round = 0; round < 5; round++)
        {
            if (await SumAsync("csharp", "scale(n)") != await SumAsync("sql", "n * 3 + 1"))
                throw new BenchmarkException("The sums differ.");
        }

        new MarkdownTable("expression", "million rows a second and core")
            .Row("C# function", Figures.Readable(samples["csharp"])).Row("SQL", Figures.Readable(samples["sql"])).WriteTo(run.Output);
        var figures = new Figures();
        foreach (var (key, value) in samples.Medians) figures.Add($"{key}_mrows_core_s", value);
        return figures;

        async Task<string> SumAsync(string key, string expression)
        {
            var spec = new { kind = "batch", name = key, tables = new { t = "numbers" }, query = $"select sum({expression}) from t" };
            var watch = Stopwatch.StartNew();
            var (_, result) = await app.RunAsync(JsonSerializer.Serialize(spec), cancellationToken);
            samples.Add(key, rows / 1e6 / watch.Elapsed.TotalSeconds / Environment.ProcessorCount);
            return result.Rows[0].GetRawText();
        }
    }
}
