using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>
/// The system calls that .NET lacks. <c>open</c> and <c>syscall</c> are variadic, which has another calling convention on Apple's
/// processors, so only Linux calls them.
/// </summary>
internal static partial class Posix
{
    public const string Shell = "/bin/sh";

    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int Interrupted = 4;
    private const int CloseOnExec = 0x80000;
    private const int PidfdOpen = 434;
    private const short Readable = 0x01;
    private const short HungUp = 0x10;

    private static readonly int s_sigStop = OperatingSystem.IsMacOS() ? 17 : 19;
    private static readonly int s_sigCont = OperatingSystem.IsMacOS() ? 19 : 18;

    /// <summary>Kills a process, and the process group that it leads.</summary>
    public static void Kill(int process)
    {
        KillGroup(process);
        _ = Signal(process, SigKill);
    }

    public static void KillGroup(int leader) => _ = Signal(-leader, SigKill);

    public static void Terminate(int process) => _ = Signal(process, SigTerm);

    public static void TerminateGroup(int leader) => _ = Signal(-leader, SigTerm);

    public static void SuspendGroup(int leader) => _ = Signal(-leader, s_sigStop);

    public static void ResumeGroup(int leader) => _ = Signal(-leader, s_sigCont);

    /// <summary>Blocks until a child has exited, and reaps it. Null if something else has reaped it.</summary>
    public static (int Code, ResourceUsage Usage)? Wait(int process)
    {
        // struct rusage: user and system time as seconds and microseconds, peak memory in KiB, and 13 other fields.
        Span<nint> usage = stackalloc nint[18];
        Span<nint> own = stackalloc nint[18];
        int status;
        while (Wait(process, out status, 0, usage) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                return null;
        }
        var signal = status & 0x7f;
        // On macOS, microseconds have 32 bits, and padding follows them.
        var seconds = usage[0] + usage[2] + (unchecked((int)usage[1] + (int)usage[3]) / 1e6);
        // A child inherits this process's peak, so only a clearly higher one is its own: the kernel's counters are approximate.
        long? peak = OperatingSystem.IsLinux() && GetUsage(0, own) == 0 && usage[4] > 1.1 * own[4] ? 1_024L * usage[4] : null;
        return (signal == 0 ? (status >> 8) & 0xff : 128 + signal, new ResourceUsage(seconds, peak));
    }

    /// <summary>Blocks for a while, and says whether a child has exited. Always false on macOS, and before Linux 5.3.</summary>
    public static bool ExitsWithin(int process, int milliseconds)
    {
        var descriptor = OperatingSystem.IsLinux() ? SystemCall(PidfdOpen, process, 0) : -1;
        if (descriptor < 0)
            return false;
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        return (Poll(handle, milliseconds) & Readable) != 0;
    }

    /// <summary>Whether a pipe is empty, and all its writers have closed it. Always false on macOS.</summary>
    public static bool IsDrained(SafeHandle pipe) => OperatingSystem.IsLinux() && Poll(pipe, 0) == HungUp;

    /// <summary>A path with all links resolved; null if it does not exist.</summary>
    public static string? RealPath(string path) => RealPath(path, 0);

    /// <summary>Opens a file for reading without the advisory lock that .NET takes, with which libraries such as HDF5 conflict.</summary>
    public static Stream OpenUnlocked(string path) => Open(path, CloseOnExec) is >= 0 and var descriptor
        ? new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Read)
        : throw new IOException($"Cannot open '{path}'.");

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "getpgid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int GroupOf(int process);

    [LibraryImport("libc", EntryPoint = "getsid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int SessionOf(int process);

    [LibraryImport("libc", EntryPoint = "wait4", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Wait(int process, out int status, int options, Span<nint> usage);

    [LibraryImport("libc", EntryPoint = "getrusage")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetUsage(int who, Span<nint> usage);

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial string? RealPath(string path, nint buffer);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Signal(int process, int signal);

    [LibraryImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SystemCall(nint number, nint first, nint second);

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref PollRequest request, nuint count, int milliseconds);

    private static int Poll(SafeHandle handle, int milliseconds)
    {
        var request = new PollRequest((int)handle.DangerousGetHandle(), Readable, 0);
        return Poll(ref request, 1, milliseconds) > 0 ? request.Occurred : 0;
    }

    [StructLayout(LayoutKind.Sequential)]
    private record struct PollRequest(int Descriptor, short Wanted, short Occurred);
}
