using System.Diagnostics;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Workflows;

/// <summary>What a workflow adds to its jobs, from the request to the end: each job reads the dataset that the one before wrote.</summary>
internal sealed class WorkflowBenchmark : IBenchmark
{
    private const int Steps = 20;

    public string Name => "workflow";

    public string Summary => $"a chain of {Steps} small jobs as a workflow, beside the same jobs submitted one after another";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        await using var app = await JobsApp.StartAsync(cancellationToken);
        var samples = new Samples();
        // The first round warms up. Every round writes new datasets, so the workflow has to validate inputs that do not exist yet.
        for (var round = 0; round <= (run.Quick ? 3 : 7); round++)
        {
            var jobs = await TimeAsync(app, $"jobs{round}", Chain($"jobs{round}"), cancellationToken);
            var steps = string.Join(", ", Chain($"flow{round}").Select((job, i) => $"\"step{i}\": {job}"));
            var workflow = await TimeAsync(
                app, $"flow{round}", [$$"""{ "kind": "workflow", "name": "chain", "steps": { {{steps}} } }"""], cancellationToken);
            if (round == 0)
                continue;
            samples.Add("jobs", jobs);
            samples.Add("workflow", workflow);
        }
        new MarkdownTable("measured", "ms a step")
            .Row("jobs, one after another", Figures.Readable(samples["jobs"]))
            .Row("one workflow", Figures.Readable(samples["workflow"]))
            .WriteTo(run.Output);
        var figures = new Figures();
        figures.Add("job_ms", samples["jobs"]);
        figures.Add("step_ms", samples["workflow"]);
        figures.Add("added_ms", samples["workflow"] - samples["jobs"]);
        return figures;
    }

    private static IEnumerable<string> Chain(string name) => Enumerable.Range(0, Steps).Select(i => $$"""
        { "kind": "batch", "name": "step", "output": { "dataset": "{{name}}-{{i + 1}}" },
          {{(i == 0 ? "" : $$""" "tables": { "t": "{{name}}-{{i}}" },""")}}
          "query": "{{(i == 0 ? "select 1 as n from range(1000)" : "select n + 1 as n from t")}}" }
        """);

    // Milliseconds a step. Each spec is awaited without polling, and its rows are not fetched.
    private static async Task<double> TimeAsync(JobsApp app, string name, IEnumerable<string> specs, CancellationToken cancellationToken)
    {
        await JobsApp.RestAsync(cancellationToken);
        var watch = Stopwatch.StartNew();
        foreach (var spec in specs)
            await app.WaitAsync(await app.SubmitAsync(spec, cancellationToken), cancellationToken);
        var elapsed = watch.Elapsed;
        var (_, last) = await app.RunAsync(
            $$"""{ "kind": "batch", "name": "verify", "tables": { "t": "{{name}}-{{Steps}}" }, "query": "select sum(n)::int from t" }""",
            cancellationToken);
        return last.Rows[0][0].GetInt32() == Steps * 1000 ? elapsed.TotalMilliseconds / Steps
            : throw new BenchmarkException($"The chain {name} computed {last.Rows[0]}.");
    }
}
