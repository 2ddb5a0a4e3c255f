using System.Diagnostics;

namespace Pipeline.Benchmarks.Live;

/// <summary>What a process has used over some time.</summary>
/// <param name="CorePercent">Its processor time, as a percentage of one core.</param>
/// <param name="MemoryMB">Its largest resident memory.</param>
internal sealed record ProcessLoad(double CorePercent, double MemoryMB)
{
    public static async Task<ProcessLoad> MeasureAsync(int processId, TimeSpan duration, CancellationToken ct)
    {
        using var process = Process.GetProcessById(processId);
        var (before, clock) = (process.TotalProcessorTime, Stopwatch.StartNew());
        var memory = 0L;
        while (clock.Elapsed < duration)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(500), ct);
            process.Refresh();
            memory = Math.Max(memory, process.WorkingSet64);
        }

        return new ProcessLoad(100 * (process.TotalProcessorTime - before) / clock.Elapsed, memory / 1e6);
    }
}
