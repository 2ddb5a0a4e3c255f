using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Pipeline.Commands;

/// <summary>
/// Supervises programs on Linux. Launchers put their ranks into sessions of their own, so descendants are found by a tag in their
/// environment.
/// </summary>
/// <param name="tag">The value of <see cref="ProcessScope.Variable"/> in the programs' environment.</param>
/// <param name="reportsThroughShell">See <see cref="ProcessScope.ReportsThroughShell"/>.</param>
internal sealed class LinuxSupervisor(string tag, bool reportsThroughShell) : IProcessSupervisor
{
    private const int MaxSweeps = 10;
    private const int InlineWaitMilliseconds = 10;

    // It waits for the end of its input, which comes when this process ends, even by SIGKILL.
    private const string WatchdogScript = """
        read -r line
        for sweep in 1 2 3; do
          for file in $(grep -las "$1" /proc/[0-9]*/environ); do
            id=${file#/proc/}; id=${id%/environ}
            kill -s KILL -- "-$id" "$id"
          done
        done
        """;

    private static readonly ReaderWriterLockSlim s_starting = new();
    private static readonly Lock s_gate = new();
    private static readonly TimeSpan s_stopPollInterval = TimeSpan.FromMilliseconds(50);
    private static UnixProcess? s_watchdog;

    private bool _hasStarted;

    /// <summary>
    /// Waits for the processes that are being started. Until then they share this process's open files, and Linux does not run a file
    /// that is open for writing.
    /// </summary>
    public static void WaitForStarts()
    {
        s_starting.EnterWriteLock();
        s_starting.ExitWriteLock();
    }

    public IChildProcess Start(ProgramStart start)
    {
        _hasStarted = true;
        UnixProcess process;
        s_starting.EnterReadLock();
        try
        {
            EnsureWatchdog();
            process = new UnixProcess(start, reportsThroughShell);
        }
        finally
        {
            s_starting.ExitReadLock();
        }
        process.Watch(InlineWaitMilliseconds);
        return process;
    }

    public Task<long?> WatchMemoryAsync(IChildProcess process) => MemorySampler.WatchAsync(process);

    // A shell ends at once on SIGTERM, while the program that it has started still saves its state. So all processes get the time.
    public async Task StopAsync(IChildProcess process, TimeSpan gracePeriod)
    {
        var outside = Tagged().FindAll(id => Posix.GroupOf(id) != process.Id);
        Posix.TerminateGroup(process.Id);
        outside.ForEach(Posix.Terminate);
        var started = Stopwatch.GetTimestamp();
        // One look can miss a process that is just starting another program.
        for (var emptyLooks = 0; emptyLooks < 2 && Stopwatch.GetElapsedTime(started) < gracePeriod;)
        {
            await Task.Delay(s_stopPollInterval);
            emptyLooks = process.HasExited && Tagged().Count == 0 ? emptyLooks + 1 : 0;
        }
        Posix.KillGroup(process.Id);
        KillAll();
    }

    public void KillLeftovers(IChildProcess process) => Posix.KillGroup(process.Id);

    /// <summary>Whether one of the processes has a file open, or one below it.</summary>
    public bool HasOpenFile(string folder)
    {
        var prefix = $"{Posix.RealPath(folder) ?? folder}/";
        return Tagged().Any(id => Try(() => new DirectoryInfo($"/proc/{id}/fd").EnumerateFileSystemInfos()
            .Any(descriptor => $"{descriptor.LinkTarget}/".StartsWith(prefix, StringComparison.Ordinal))));
    }

    /// <summary>Kills all processes. One may fork meanwhile, so it looks again.</summary>
    public void KillAll()
    {
        for (var sweep = 0; sweep < MaxSweeps && _hasStarted && Tagged() is { Count: > 0 } found; sweep++)
            found.ForEach(Posix.Kill);
    }

    private static void EnsureWatchdog()
    {
        lock (s_gate)
        {
            if (s_watchdog?.HasExited == false)
                return;
            s_watchdog?.Dispose();
            s_watchdog = UnixProcess.StartWatchdog(WatchdogScript, $"{ProcessScope.Variable}={ProcessScope.HostTag}");
        }
    }

    private List<int> Tagged()
    {
        var (entry, found) = (Encoding.ASCII.GetBytes($"{ProcessScope.Variable}={tag}"), new List<int>());
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            // Kernel threads have no program, and another user's cannot be read: either would cost an exception.
            if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id) && Posix.Access($"{folder}/exe", 0) == 0
                && Try(() => PortableFile.ReadAllBytes($"{folder}/environ").AsSpan().IndexOf(entry) >= 0))
                found.Add(id);
        }
        return found;
    }

    // The process may have ended.
    private static bool Try(Func<bool> look)
    {
        try
        {
            return look();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
