using System.Diagnostics;
using System.Globalization;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Training;

/// <summary>A job that trains trees, from its submission to its result, beside LightGBM with the same settings and rounds.</summary>
internal sealed class TreesBenchmark : IBenchmark
{
    public const string Variable = "PIPELINE_LIGHTGBM_PYTHON";
    public const string Packages = "lightgbm, scikit-learn, pandas and pyarrow";

    // As many rounds as LightGBM makes by default.
    private const string Spec = """
        { "kind": "training", "name": "trees", "data": { "dataset": "rows", "label": "label" },
          "model": { "preset": "trees", "rounds": 100 } }
        """;

    private static readonly (string Key, string Activity)[] s_stages =
        [("prepare_s", "PrepareSamples"), ("train_s", "TrainEstimator"), ("publish_s", "PublishModel")];

    public string Name => "trees";

    public string Summary => $"gradient-boosted trees on a million rows, beside LightGBM in Python ({Variable})";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var rows = run.Quick ? "250000" : "1000000";
        await using var peer = await PythonPeer.StartAsync(Variable, Packages, "trees.py", folder.Path, cancellationToken, rows)
            ?? throw new BenchmarkException($"Set {Variable} to a Python that has {Packages}.");
        await using var app = await JobsApp.StartAsync(cancellationToken);
        await app.UploadAsync("rows", Path.Combine(folder.Path, "rows"), cancellationToken);
        var measured = new Samples();
        for (var repeat = 0; repeat < (run.Quick ? 1 : 3); repeat++)
        {
            var watch = Stopwatch.StartNew();
            var (id, _) = await app.RunAsync(Spec, cancellationToken);
            measured.Add("pipeline_s", watch.Elapsed.TotalSeconds);
            var rounds = (await app.OutputAsync(id, cancellationToken)).Statistics["rounds"];
            var seconds = await peer.RequestAsync(new { rounds }, "seconds ", cancellationToken);
            measured.Add("lightgbm_s", double.Parse(seconds, CultureInfo.InvariantCulture));
            measured.Add("rounds", rounds);
            var activities = (await app.ActivitiesAsync(id, cancellationToken)).ToLookup(task => task.Activity);
            foreach (var (key, name) in s_stages)
                measured.Add(key, (activities[name].Max(task => task.To) - activities[name].Min(task => task.From)).TotalSeconds);
        }

        var table = new MarkdownTable("measured", "median");
        var figures = new Figures();
        figures.Add("vs_lightgbm", measured["pipeline_s"] / measured["lightgbm_s"]);
        foreach (var (name, median) in measured.Medians)
        {
            table.Row(name, Figures.Number(median));
            figures.Add(name, median);
        }
        table.WriteTo(run.Output);
        run.Output.WriteLine($"LightGBM {peer.Version}");
        return figures;
    }
}
