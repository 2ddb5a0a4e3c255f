using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>Members on Azurite, on this machine. Counts carry over to Azure; times include Azurite's own processor time.</summary>
internal sealed class ClusterBenchmark : IBenchmark
{
    public string Name => "cluster";

    public string Summary => "several members on Azurite: storage requests, start and failover times, scaling (--quick takes 4 minutes)";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var figures = new Figures();
        await using (var cluster = await LocalCluster.StartAsync(cancellationToken))
        {
            using var members = new MemberMeasurements(cluster, run, figures, cancellationToken);
            await members.RunAsync();
        }

        run.Output.WriteLine();
        await ComputeScaling.RunAsync(run, figures, cancellationToken);
        run.Output.WriteLine();
        await WaitScaling.RunAsync(run, figures, cancellationToken);
        return figures;
    }
}
