using System.Globalization;

namespace Pipeline.Commands;

/// <summary>
/// Finds the peak memory of a process tree. The kernel's own figure is of the largest process alone, and starts at the app's peak.
/// </summary>
internal static class MemorySampler
{
    private const int FirstPauseMilliseconds = 20;
    private const int MaxPauseMilliseconds = 1_000;

    /// <returns>Bytes, when the process has exited; null if that was before the first sample.</returns>
    public static async Task<long?> WatchAsync(ChildProcess process)
    {
        var exit = process.WaitForExitAsync();
        var peak = 0L;
        for (var pause = FirstPauseMilliseconds; ; pause = Math.Min(pause * 3 / 2, MaxPauseMilliseconds))
        {
            if (await Task.WhenAny(exit, Task.Delay(pause)) == exit)
                break;
            peak = Math.Max(peak, Sample(process.Id));
        }
        peak = Math.Max(peak, process.Usage.PeakMemory ?? 0);
        return peak > 0 ? peak : null;
    }

    private static long Sample(int root)
    {
        long total = 0, largest = 0;
        var pending = new Queue<string>([root.ToString(CultureInfo.InvariantCulture)]);
        while (pending.TryDequeue(out var id))
        {
            try
            {
                var status = File.ReadAllLines($"/proc/{id}/status");
                total += Bytes(status, "VmRSS:");
                largest = Math.Max(largest, Bytes(status, "VmHWM:"));
                var lists = Directory.EnumerateDirectories($"/proc/{id}/task").Select(thread => File.ReadAllText($"{thread}/children"));
                foreach (var child in lists.SelectMany(list => list.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
                    pending.Enqueue(child);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // It has ended meanwhile.
            }
        }
        return Math.Max(total, largest);
    }

    private static long Bytes(string[] status, string field) =>
        Array.Find(status, line => line.StartsWith(field, StringComparison.Ordinal)) is { } found
            ? 1_024 * long.Parse(found.AsSpan()[field.Length..^"kB".Length], CultureInfo.InvariantCulture)
            : 0;
}
