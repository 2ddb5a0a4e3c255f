using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Training;

/// <summary>The model <c>best</c> beside LightGBM and scikit-learn, on the test rows of public tables.</summary>
internal sealed class QualityBenchmark : IBenchmark
{
    private const string FolderVariable = "PIPELINE_TABLES";
    private const string Own = "Pipeline";

    private static readonly string[] s_tables = ["birds", "films", "visits", "affairs", "weather", "states", "tumours", "quakes", "spam"];
    private static readonly string[] s_models = [Own, "LightGBM", "linear", "TF-IDF"];

    public string Name => "quality";

    public string Summary => $"the model 'best' on public tables ({FolderVariable}), beside its peers ({TreesBenchmark.Variable})";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var tables = Environment.GetEnvironmentVariable(FolderVariable)
            ?? throw new BenchmarkException($"Set {FolderVariable} to a folder with the files that the manual's page on trees lists.");
        using var folder = new TemporaryFolder();
        await using var app = await JobsApp.StartAsync(cancellationToken);
        await using var peer = await PythonPeer.StartAsync(
            TreesBenchmark.Variable, TreesBenchmark.Packages, "quality.py", folder.Path, cancellationToken,
            Path.GetFullPath(tables), app.Address.ToString(), app.Key)
            ?? throw new BenchmarkException($"Set {TreesBenchmark.Variable} to a Python that has {TreesBenchmark.Packages}.");

        var report = new MarkdownTable(["table", "rows", "metric", .. s_models, "against the best peer, by seed", "kept"]);
        var means = new List<Dictionary<string, double>>();
        foreach (var table in run.Quick ? s_tables[..2] : s_tables)
        {
            var results = new List<Result>();
            for (var seed = 1; seed <= (run.Quick ? 1 : 3); seed++)
            {
                var json = await peer.RequestAsync(new { table, seed }, "scores ", cancellationToken);
                results.Add(JsonSerializer.Deserialize<Result>(json, JsonSerializerOptions.Web)!);
            }
            var mean = results[0].Scores.Keys.ToDictionary(model => model, model => results.Average(result => result.Scores[model]));
            means.Add(mean);
            report.Row(
            [
                table, $"{results[0].Rows:N0}", results[0].Metric,
                .. s_models.Select(model => mean.TryGetValue(model, out var score) ? $"{score:0.000}" : ""),
                string.Join(", ", results.Select(result => $"{Lead(result.Scores):0.000}")),
                string.Join(", ", results.Select(result => result.Kept)),
            ]);
        }
        report.WriteTo(run.Output);
        run.Output.WriteLine(peer.Version);
        var figures = new Figures();
        figures.Add("worst_vs_best_peer", means.Min(Lead));
        figures.Add("mean_vs_lightgbm", means.Average(mean => mean[Own] - mean["LightGBM"]));
        return figures;
    }

    private static double Lead(Dictionary<string, double> scores) =>
        scores[Own] - scores.Where(score => score.Key != Own).Max(score => score.Value);

    private sealed record Result(int Rows, string Metric, string Kept, Dictionary<string, double> Scores);
}
