using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>The peak resident memory of an app's process, and the peak size of its temporary folder.</summary>
internal sealed record PeakUsage(double MemoryMiB, double TempMB)
{
    /// <summary>The memory of a Flex Consumption instance.</summary>
    public const int MaxMemoryMiB = Cluster.FlexProfile.WorkerMiB;

    /// <summary>The temporary disk of a Flex Consumption instance.</summary>
    public const int MaxTempMB = 800;

    /// <summary>The limit that was exceeded; null if none was.</summary>
    public string? Violation =>
        MemoryMiB > MaxMemoryMiB ? $"The app used {Figures.Readable(MemoryMiB)} MiB of memory; the limit is {MaxMemoryMiB}."
        : TempMB > MaxTempMB ? $"The app used {Figures.Readable(TempMB)} MB of temporary disk; the limit is {MaxTempMB}."
        : null;

    /// <summary>The maximum of each metric; null if there are no measurements.</summary>
    public static PeakUsage? Max(IEnumerable<PeakUsage?> peaks) => peaks.OfType<PeakUsage>().ToList() is [_, ..] all
        ? new PeakUsage(all.Max(peak => peak.MemoryMiB), all.Max(peak => peak.TempMB))
        : null;
}
