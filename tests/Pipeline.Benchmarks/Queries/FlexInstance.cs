using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>
/// An HTTP member and a task member with the <see cref="FlexProfile"/>, on Azurite. The task member's memory and disk are measured, not
/// capped, so a query that exceeds a limit fails and shows by how much.
/// </summary>
/// <param name="Client">The app.</param>
/// <param name="Monitor">Measures its memory and disk.</param>
/// <param name="ConnectionString">Its storage account.</param>
internal sealed record FlexInstance(PipelineClient Client, InstanceMonitor Monitor, string ConnectionString)
{
    /// <summary>Starts it, measures something with it, and says what it was.</summary>
    public static async Task<Figures> RunAsync(
        Func<FlexInstance, Task<Figures>> measure, TextWriter output, CancellationToken cancellationToken)
    {
        using var temp = new TemporaryFolder();
        using var storage = new TemporaryFolder();
        await using var cluster = await LocalCluster.StartAsync(cancellationToken, storage.Path);
        var environment = new Dictionary<string, string>(FlexProfile.Settings()) { ["TMPDIR"] = temp.Path, ["TMP"] = temp.Path };
        var member = await cluster.AddAsync("flex", "tasks", cluster.Account.ConnectionString, core: 0, cancellationToken, environment);
        var front = await cluster.AddAsync(
            "http", "api", cluster.Account.ConnectionString, Environment.ProcessorCount - 1, cancellationToken, FlexProfile.Settings());
        using var client = new PipelineClient(front.Http);
        var monitor = new InstanceMonitor(member.Process.Id, temp.Path);
        var figures = await measure(new FlexInstance(client, monitor, cluster.Account.ConnectionString));
        output.WriteLine(
            "An HTTP instance and a task instance on one core each, with host.json's intervals and storage on Azurite. " +
            $"Limits: {PeakUsage.MaxMemoryMiB} MiB of resident memory " +
            $"and {PeakUsage.MaxTempMB} MB of temporary files.");
        return figures;
    }
}
