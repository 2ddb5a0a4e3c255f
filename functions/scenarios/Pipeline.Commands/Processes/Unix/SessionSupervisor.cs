using System.Diagnostics;

namespace Pipeline.Commands;

/// <summary>
/// Supervises programs on macOS, which has no <c>/proc</c>. A program's processes are the members of its session and their descendants.
/// So a daemon escapes, if it has both started a session and lost its parent.
/// </summary>
internal sealed class SessionSupervisor : IProcessSupervisor
{
    private const int MaxSweeps = 10;

    private static readonly TimeSpan s_stopPollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly GroupWatchdog s_watchdog = new();

    // macOS marks a new pipe as close-on-exec in a second step. A process that starts in between would keep it open.
    private static readonly Lock s_starting = new();

    private readonly Lock _gate = new();
    private readonly HashSet<int> _leaders = [];

    /// <summary>Starts a process that nobody supervises.</summary>
    public static UnixProcess Spawn(ProgramStart start)
    {
        lock (s_starting)
        {
            var process = new UnixProcess(start, reportsThroughShell: false);
            process.Watch(inlineMilliseconds: 0);
            return process;
        }
    }

    public IChildProcess Start(ProgramStart start)
    {
        // With a relative path and a working folder, macOS starts the program but reports that it does not exist.
        var process = Spawn(start with { Command = [Path.Combine(start.Folder, start.Command[0]), .. start.Command[1..]] });
        lock (_gate)
            _leaders.Add(process.Id);
        lock (s_starting)
            s_watchdog.Add(process.Id);
        return process;
    }

    public Task<long?> WatchMemoryAsync(IChildProcess process) => Task.FromResult<long?>(null);

    public async Task StopAsync(IChildProcess process, TimeSpan gracePeriod)
    {
        HashSet<int> sessions = [process.Id];
        var outside = ProcessTable.Read().Find(sessions).FindAll(id => Posix.GroupOf(id) != process.Id);
        Posix.TerminateGroup(process.Id);
        outside.ForEach(Posix.Terminate);
        var started = Stopwatch.GetTimestamp();
        do
        {
            await Task.Delay(s_stopPollInterval);
        }
        while (Stopwatch.GetElapsedTime(started) < gracePeriod && (ProcessTable.Read().Find(sessions).Count > 0 || !process.HasExited));
        Kill(process.Id, sessions);
        await process.WaitForExitAsync();
    }

    public void KillLeftovers(IChildProcess process) => Kill(process.Id, [process.Id]);

    public void KillAll()
    {
        int[] leaders;
        lock (_gate)
            leaders = [.. _leaders];
        foreach (var leader in leaders)
            Kill(leader, [leader]);
    }

    // Only once for each program, as the system may then give its id to another session.
    private void Kill(int leader, HashSet<int> sessions)
    {
        lock (_gate)
        {
            if (!_leaders.Remove(leader))
                return;
        }
        // A process may fork meanwhile, so it checks again.
        for (var sweep = 0; sweep < MaxSweeps && ProcessTable.Read().Find(sessions) is { Count: > 0 } found; sweep++)
            found.ForEach(Posix.Kill);
        Posix.KillGroup(leader);
        lock (s_starting)
            s_watchdog.Remove(leader);
    }
}
