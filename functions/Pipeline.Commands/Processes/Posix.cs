using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The system calls that .NET lacks.</summary>
internal static partial class Posix
{
    public const string Shell = "/bin/sh";

    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int Interrupted = 4;
    private const int CloseOnExec = 0x80000;

    /// <summary>Kills a process, and the process group that it leads.</summary>
    public static void Kill(int process)
    {
        KillGroup(process);
        _ = Signal(process, SigKill);
    }

    public static void KillGroup(int leader) => _ = Signal(-leader, SigKill);

    public static void Terminate(int process) => _ = Signal(process, SigTerm);

    public static void TerminateGroup(int leader) => _ = Signal(-leader, SigTerm);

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
        var seconds = usage[0] + usage[2] + ((usage[1] + usage[3]) / 1e6);
        // A child inherits this process's peak, so only a clearly higher one is its own: the kernel's counters are approximate.
        long? peak = GetUsage(0, own) == 0 && usage[4] > 1.1 * own[4] ? 1_024L * usage[4] : null;
        return (signal == 0 ? (status >> 8) & 0xff : 128 + signal, new ResourceUsage(seconds, peak));
    }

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
}
