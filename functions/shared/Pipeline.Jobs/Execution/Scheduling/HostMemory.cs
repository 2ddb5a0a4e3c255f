using Microsoft.Extensions.Configuration;

namespace Pipeline.Jobs;

/// <summary>The part of an instance's memory that other processes need. On Azure, that is the Functions host.</summary>
internal static class HostMemory
{
    /// <summary>What the host has resident beside this app, rounded up.</summary>
    public const long OnAzure = 400 << 20;

    private const string Setting = "PipelineHostMemory";

    /// <summary>Takes it out of the process's <see cref="InstanceMemory"/>.</summary>
    /// <exception cref="InvalidOperationException">The setting is invalid.</exception>
    public static void Configure(IConfiguration configuration)
    {
        if (Read(configuration) is not (> 0 and var bytes)) return;
        InstanceMemory.Shared.ProcessBytes = LeftBy(bytes, Resources.OfMachine.Memory, GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes);
    }

    /// <summary>
    /// What the host leaves to this process. In a container, .NET counts three quarters of the memory as available, and the host may use
    /// the rest. The whole shows only in the threshold of high load, which is nine tenths of it.
    /// </summary>
    public static long LeftBy(long host, long available, long highLoad) =>
        available < highLoad ? Math.Min(available, (highLoad / 9 * 10) - host) : available - host;

    private static long Read(IConfiguration configuration) => configuration[Setting] switch
    {
        null or "" => FlexPlan.IsInUse(configuration) ? OnAzure : 0,
        "0" => 0,
        var text when ByteSize.TryParse(text, out var bytes) && bytes < Resources.OfMachine.Memory => bytes,
        var text => throw new InvalidOperationException(
            $"The setting {Setting} is '{text}'; it must be a size such as 400MB, and less than the instance's memory."),
    };
}
