using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>
/// One process that is configured like a Flex Consumption instance of 2 GB, with storage on Azurite. Memory and disk are measured, not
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
        var environment = new Dictionary<string, string>
        {
            // As in infra/modules/function-app.bicep. A member of the cluster runs one activity at a time, too.
            ["PipelineSpillLimit"] = "384MB",
            ["PipelineTaskDisk"] = "800MB",
            ["AzureFunctionsJobHost__extensions__durableTask__maxConcurrentOrchestratorFunctions"] = "10",
            // The garbage collector sizes its heap by the instance's memory.
            ["DOTNET_GCTotalPhysicalMemory"] = $"{(long)PeakUsage.MaxMemoryMiB << 20:X}",
            ["TMPDIR"] = temp.Path,
            ["TMP"] = temp.Path,
        };
        var member = await cluster.AddAsync("flex", "tasks", cluster.Account.ConnectionString, core: 0, cancellationToken, environment);
        using var client = new PipelineClient(member.Http);
        var monitor = new InstanceMonitor(member.Process.Id, temp.Path);
        var figures = await measure(new FlexInstance(client, monitor, cluster.Account.ConnectionString));
        output.WriteLine(
            $"One process on one core, one task at a time, storage on Azurite. Limits: {PeakUsage.MaxMemoryMiB} MiB of resident memory " +
            $"and {PeakUsage.MaxTempMB} MB of temporary files.");
        return figures;
    }
}
