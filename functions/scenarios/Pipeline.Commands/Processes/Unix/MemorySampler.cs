namespace Pipeline.Commands;

/// <summary>
/// Finds the peak memory of a process tree. The kernel's own figure is of the largest process alone, and starts at the app's peak.
/// </summary>
internal static class MemorySampler
{
    private const int FirstPauseMilliseconds = 10;
    private const int MaxPauseMilliseconds = 1_000;

    /// <returns>Bytes, when the process has exited; null if that was before the first sample.</returns>
    public static async Task<long?> WatchAsync(IChildProcess process)
    {
        var exit = process.WaitForExitAsync();
        var peak = 0L;
        for (var pause = FirstPauseMilliseconds; !exit.IsCompleted; pause = Math.Min(pause * 3 / 2, MaxPauseMilliseconds))
        {
            if (await exit.CompletesWithinAsync(TimeSpan.FromMilliseconds(pause), TimeProvider.System))
                break;
            peak = Math.Max(peak, Sample(process.Id));
        }
        peak = Math.Max(peak, process.Usage.PeakMemory ?? 0);
        return peak > 0 ? peak : null;
    }

    /// <summary>The resident bytes of a process and its descendants, or the peak of one of them if that is higher.</summary>
    public static long Sample(int root)
    {
        var processes = ProcessTree.From(root).Select(ProcessTree.ReadStatus).ToList();
        var total = processes.Sum(status => ProcessTree.Number(status, "VmRSS:"));
        return 1_024 * Math.Max(total, processes.Max(status => ProcessTree.Number(status, "VmHWM:")));
    }
}
