using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The system calls that .NET lacks.</summary>
internal static partial class Posix
{
    private const int SigKill = 9;
    private const int CloseOnExec = 0x80000;

    /// <summary>Kills a process, and the process group that it leads.</summary>
    public static void Kill(int process)
    {
        KillGroup(process);
        _ = Signal(process, SigKill);
    }

    public static void KillGroup(int leader) => _ = Signal(-leader, SigKill);

    /// <summary>A path with all links resolved; null if it does not exist.</summary>
    public static string? RealPath(string path) => RealPath(path, 0);

    /// <summary>Opens a file for reading without the advisory lock that .NET takes, with which libraries such as HDF5 conflict.</summary>
    public static Stream OpenUnlocked(string path) => Open(path, CloseOnExec) is >= 0 and var descriptor
        ? new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Read)
        : throw new IOException($"Cannot open '{path}'.");

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    public static partial int Link(string existing, string path);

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
