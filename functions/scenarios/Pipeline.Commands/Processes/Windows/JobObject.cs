using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>A Windows job object. No descendant of its processes can leave it, and all are killed when this process ends.</summary>
internal sealed unsafe class JobObject : IDisposable
{
    private const int BasicAccounting = 1;
    private const int ExtendedLimits = 9;
    private const int KillOnClose = 0x2000;
    private const int NoCrashDialog = 0x400;
    private const int KilledExitCode = 1;

    private static readonly TimeSpan s_maxKillTime = TimeSpan.FromSeconds(5);

    public JobObject()
    {
        var limits = new Limits { Flags = KillOnClose | NoCrashDialog };
        Kernel32.Check(Kernel32.SetInformationJobObject(Handle, ExtendedLimits, &limits, sizeof(Limits)));
    }

    public SafeFileHandle Handle { get; } = Kernel32.Check(Kernel32.CreateJobObject(0, 0));

    public void Add(SafeProcessHandle process) => Kernel32.Check(Kernel32.AssignProcessToJobObject(Handle, process));

    /// <summary>The processor time and the peak of committed memory of all its processes so far.</summary>
    public ResourceUsage ReadUsage()
    {
        var accounting = Query<Accounting>(BasicAccounting);
        var time = TimeSpan.FromTicks(accounting.UserTime + accounting.KernelTime);
        var peak = Query<Limits>(ExtendedLimits).PeakMemory;
        // Wine counts nothing.
        return peak == 0 ? new ResourceUsage() : new ResourceUsage(time.TotalSeconds, peak);
    }

    /// <summary>Kills its processes, and waits until they have ended: until then, their files cannot be read or deleted.</summary>
    public void Kill()
    {
        _ = Kernel32.TerminateJobObject(Handle, KilledExitCode);
        var started = Stopwatch.GetTimestamp();
        while (Query<Accounting>(BasicAccounting).ActiveProcesses > 0 && Stopwatch.GetElapsedTime(started) < s_maxKillTime)
            Thread.Sleep(1);
    }

    public void Dispose() => Handle.Dispose();

    private T Query<T>(int kind)
        where T : unmanaged
    {
        var information = default(T);
        _ = Kernel32.QueryInformationJobObject(Handle, kind, &information, sizeof(T), 0);
        return information;
    }

    // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct Accounting
    {
        [FieldOffset(0)] public long UserTime;
        [FieldOffset(8)] public long KernelTime;
        [FieldOffset(40)] public int ActiveProcesses;
    }

    // JOBOBJECT_EXTENDED_LIMIT_INFORMATION of a 64-bit process
    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private struct Limits
    {
        [FieldOffset(16)] public int Flags;
        [FieldOffset(136)] public long PeakMemory;
    }
}
