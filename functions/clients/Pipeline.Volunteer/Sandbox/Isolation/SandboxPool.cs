namespace Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>The sandbox processes that have finished a unit. The next unit saves a start and a compilation. A process that stays idle is
/// ended, so that a client without work holds no memory.</summary>
internal static class SandboxPool
{
    private static readonly TimeSpan s_maxIdleTime = TimeSpan.FromSeconds(30);
    private static readonly Lock s_gate = new();
    private static readonly List<IdleProcess> s_idle = [];

    /// <inheritdoc cref="SandboxProcess.Start"/>
    public static SandboxProcess Rent()
    {
        while (Take(_ => true) is { } process)
        {
            if (!process.HasExited)
                return process;
            process.Dispose();
        }
        return SandboxProcess.Start();
    }

    public static void Return(SandboxProcess process)
    {
        lock (s_gate)
        {
            var expiry = new Timer(timer => Take(idle => idle.Expiry == timer)?.Dispose());
            s_idle.Add(new IdleProcess(process, expiry));
            expiry.Change(s_maxIdleTime, Timeout.InfiniteTimeSpan);
        }
    }

    private static SandboxProcess? Take(Predicate<IdleProcess> isWanted)
    {
        lock (s_gate)
        {
            if (s_idle.FindLast(isWanted) is not { } idle)
                return null;
            s_idle.Remove(idle);
            idle.Expiry.Dispose();
            return idle.Process;
        }
    }

    private sealed record IdleProcess(SandboxProcess Process, Timer Expiry);
}
