namespace Pipeline.Commands;

/// <summary>What a program and its descendants have used. A figure is null if it could not be measured.</summary>
/// <param name="CpuSeconds">Processor time, in user and kernel mode.</param>
/// <param name="PeakMemory">The highest resident memory in bytes; on Windows, the highest committed memory.</param>
internal sealed record ResourceUsage(double? CpuSeconds = null, long? PeakMemory = null)
{
    /// <summary>The usage of two programs that ran at the same time.</summary>
    public ResourceUsage Add(ResourceUsage other) => new(
        (CpuSeconds + other.CpuSeconds) ?? CpuSeconds ?? other.CpuSeconds,
        (PeakMemory + other.PeakMemory) ?? PeakMemory ?? other.PeakMemory);
}
