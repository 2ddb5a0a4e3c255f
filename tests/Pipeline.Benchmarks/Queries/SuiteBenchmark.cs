using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>The queries of a folder, such as TPC-DS, as batch jobs on local storage, beside DuckDB and Spark.</summary>
internal sealed class SuiteBenchmark : IBenchmark
{
    public string Name => "suite";

    public string Summary => "the queries and Parquet tables of a folder against DuckDB and Spark";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        if (SuiteSettings.Read(run.Quick) is not { } settings)
        {
            run.Output.WriteLine(SuiteSettings.Usage);
            return new Figures();
        }

        await using var app = await JobsApp.StartAsync(cancellationToken);
        using var client = new PipelineClient(app.Address, app.Key);
        return await new SuiteRun(settings, client, app.WaitAsync).RunAsync(run.Output, cancellationToken);
    }
}
