using System.Text.Json;
using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Benchmarks.Queries;
using Pipeline.Jobs;

namespace Pipeline.Benchmarks.Scale;

/// <summary>
/// A simulation, which runs no query: the jobs of a suite, with their measured costs, over more data on many Azure instances. It keeps each
/// job's stages, although a larger table may be shuffled where the measured one was broadcast.
/// </summary>
internal sealed class ScaleBenchmark : IBenchmark
{
    private const int Instances = 250;
    private const int Seeds = 9;

    public string Name => "scale";

    public string Summary => "a simulation of the jobs of flex over more data, on 250 warm Azure instances";

    public Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var figures = new Figures();
        var maxPause = FlexProfile.PollingInterval.TotalSeconds;
        var empty = new SimulatedStage("empty", [], Tasks: 16_384, TaskSeconds: 0.1);
        figures.Add("tasks_per_s", empty.Tasks / Median([empty], maxPause));
        if (SuiteSettings.JobsFolder is not { } folder || SuiteSettings.Integer("PIPELINE_SCALE_PERCENT", min: 1) is not { } percent)
        {
            run.Output.WriteLine(
                "For queries, set PIPELINE_SUITE_JOBS as for the run of flex that has measured them, and PIPELINE_SCALE_PERCENT to the "
                + "simulated data in percent of the measured.");
            return Task.FromResult(figures);
        }

        var (table, samples) = (new MarkdownTable("query", "tasks", "task seconds", "simulated, s", "without polling, s"), new Samples());
        foreach (var file in Directory.GetFiles(folder, "*.json").Order(StringComparer.Ordinal))
        {
            var job = JsonSerializer.Deserialize<JobView>(File.ReadAllText(file), Responses.Json)!;
            var stages = SimulatedStage.Scale(job, percent / 100.0, Instances);
            var (polled, pushed) = (Median(stages, maxPause), Median(stages, QueuePoller.RequestSeconds));
            double[] cells = [stages.Sum(stage => stage.Tasks), stages.Sum(stage => stage.Tasks * stage.TaskSeconds), polled, pushed];
            table.Row([Path.GetFileNameWithoutExtension(file), .. cells.Select(Figures.Readable)]);
            samples.Add("median_s", polled);
            samples.Add("median_without_polling_s", pushed);
        }

        table.WriteTo(run.Output);
        foreach (var (key, median) in samples.Medians) figures.Add(key, median);
        return Task.FromResult(figures);
    }

    private static double Median(List<SimulatedStage> stages, double maxPause) =>
        Enumerable.Range(0, Seeds).Select(seed => new SimulatedApp(Instances, maxPause, seed).Run(stages)).Order().ElementAt(Seeds / 2);
}
