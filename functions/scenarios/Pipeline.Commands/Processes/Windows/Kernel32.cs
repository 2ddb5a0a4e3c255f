using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The Windows calls that .NET lacks. Those that return an integer return 0 if they fail.</summary>
internal static unsafe partial class Kernel32
{
    private const string Library = "kernel32.dll";
    private const DllImportSearchPath System32 = DllImportSearchPath.System32;

    /// <exception cref="Win32Exception">The call that has returned the result has failed.</exception>
    public static void Check(int result)
    {
        if (result == 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    /// <exception cref="Win32Exception">The call that has returned the handle has failed.</exception>
    public static SafeFileHandle Check(SafeFileHandle handle) =>
        handle.IsInvalid ? throw new Win32Exception(Marshal.GetLastPInvokeError()) : handle;

    [LibraryImport(Library, EntryPoint = "CreateJobObjectW", SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial SafeFileHandle CreateJobObject(nint security, nint name);

    [LibraryImport(Library, SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial int AssignProcessToJobObject(SafeHandle job, SafeHandle process);

    [LibraryImport(Library, SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial int SetInformationJobObject(SafeHandle job, int kind, void* information, int size);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int QueryInformationJobObject(SafeHandle job, int kind, void* information, int size, nint returnedSize);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int TerminateJobObject(SafeHandle job, int exitCode);

    [LibraryImport(Library, EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(System32)]
    public static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, FileMode mode, int flags, nint template);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int GetFileInformationByHandle(SafeHandle file, Span<uint> information);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int GetFileInformationByHandleEx(SafeHandle file, int kind, Span<long> information, int size);
}
