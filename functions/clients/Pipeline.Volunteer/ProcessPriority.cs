using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Pipeline.Embedded.Volunteer;

/// <summary>Makes the process yield to other programs: nice 19 on Linux and macOS, the idle class on Windows.</summary>
internal static class ProcessPriority
{
    private const int OfProcess = 0;
    private const int LowestNice = 19;
    private const int NoSuchProcess = 3;
    private const string Autogroup = "/proc/self/autogroup";
    private const int MaxAutogroupWrites = 200;

    /// <summary>Takes the lowest priority. Without privileges, a Unix process cannot undo that.</summary>
    /// <param name="warn">Gets a sentence if the system denies it.</param>
    public static void Lower(Action<string> warn)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                LowerEachThread();
                return;
            }
            using var process = Process.GetCurrentProcess();
            process.PriorityClass = ProcessPriorityClass.Idle;
        }
        catch (Exception e) when (e is Win32Exception or IOException or UnauthorizedAccessException)
        {
            warn($"The priority could not be lowered, so other programs may slow down: {e.Message}");
        }
    }

    /// <summary>Gives a child's session the priority that the child has inherited. With autogroups, Linux divides the processor between
    /// sessions first, whatever their processes' nice values.</summary>
    public static void ApplyToSession()
    {
        if (!OperatingSystem.IsLinux() || GetPriority(OfProcess, 0) is not (> 0 and var nice) || !File.Exists(Autogroup))
            return;
        // Linux accepts one such write in 100 ms from users without privileges, and several children start together.
        for (var attempt = 0; attempt < MaxAutogroupWrites && !TryWriteAutogroup(nice); attempt++)
            Thread.Sleep(100);
    }

    private static bool TryWriteAutogroup(int nice)
    {
        try
        {
            File.WriteAllText(Autogroup, nice.ToString(CultureInfo.InvariantCulture));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // On Linux each thread has its own priority, and inherits its creator's. So this repeats until no thread is new.
    private static void LowerEachThread()
    {
        var seen = new HashSet<int>();
        while (ThreadIds().Where(seen.Add).ToList() is { Count: > 0 } threads)
        {
            foreach (var thread in threads)
            {
                if (SetPriority(OfProcess, thread, LowestNice) != 0 && Marshal.GetLastPInvokeError() is not NoSuchProcess and var error)
                    throw new Win32Exception(error);
            }
        }
    }

    private static IEnumerable<int> ThreadIds() =>
        Directory.GetDirectories("/proc/self/task").Select(path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture));

    [DllImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetPriority(int which, int who, int priority);

    [DllImport("libc", EntryPoint = "getpriority")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetPriority(int which, int who);
}
