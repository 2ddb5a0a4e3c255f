using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>The queries of a folder on a <see cref="FlexInstance"/>.</summary>
internal sealed class FlexBenchmark : IBenchmark
{
    public string Name => "flex";

    public string Summary => "the same as suite, on Azurite and within the memory and disk of an Azure Flex instance";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        if (SuiteSettings.Read(run.Quick) is not { } settings)
        {
            run.Output.WriteLine(SuiteSettings.Usage);
            return new Figures();
        }

        return await FlexInstance.RunAsync(
            flex => new SuiteRun(settings, flex.Client, (id, token) => flex.Client.WaitAsync(id, null, token), flex.Monitor)
                .RunAsync(run.Output, cancellationToken),
            run.Output, cancellationToken);
    }
}
