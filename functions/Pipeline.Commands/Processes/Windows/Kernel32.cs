using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The Windows calls that .NET lacks. Those that return an integer return 0 if they fail.</summary>
internal static unsafe partial class Kernel32
{
    public const int StandardInputHandle = -10;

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
    public static partial int SetInformationJobObject(SafeHandle job, int kind, void* information, int size);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int QueryInformationJobObject(SafeHandle job, int kind, void* information, int size, nint returnedSize);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int TerminateJobObject(SafeHandle job, int exitCode);

    [LibraryImport(Library, SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial int InitializeProcThreadAttributeList(void* list, int count, int flags, ref nint size);

    [LibraryImport(Library, SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial int UpdateProcThreadAttribute(
        void* list, int flags, nint attribute, void* value, nint size, nint previous, nint returnedSize);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial void DeleteProcThreadAttributeList(void* list);

    [LibraryImport(Library, EntryPoint = "CreateProcessW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(System32)]
    public static partial int CreateProcess(
        string program, char* commandLine, nint processSecurity, nint threadSecurity, int inheritsHandles, int flags, string environment,
        string folder, in StartupInfo startup, out ProcessInformation process);

    [LibraryImport(Library, SetLastError = true), DefaultDllImportSearchPaths(System32)]
    public static partial int GetExitCodeProcess(SafeHandle process, out int exitCode);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int CloseHandle(nint handle);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial nint GetStdHandle(int which);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int GetFileType(nint handle);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int DuplicateHandle(
        nint sourceProcess, nint source, nint targetProcess, out SafeFileHandle target, int access, int isInheritable, int options);

    [LibraryImport(Library, EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(System32)]
    public static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, SecurityAttributes* security, FileMode mode, int flags, nint template);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int GetFileInformationByHandle(SafeHandle file, Span<uint> information);

    [LibraryImport(Library), DefaultDllImportSearchPaths(System32)]
    public static partial int GetFileInformationByHandleEx(SafeHandle file, int kind, Span<long> information, int size);

    [StructLayout(LayoutKind.Sequential)]
    public record struct SecurityAttributes(int Size, nint Descriptor, int IsInheritable);

    [StructLayout(LayoutKind.Sequential)]
    public record struct ProcessInformation(nint Process, nint Thread, int ProcessId, int ThreadId);

    /// <summary>STARTUPINFOEXW of a 64-bit process.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 112)]
    public struct StartupInfo
    {
        [FieldOffset(0)] public int Size;
        [FieldOffset(60)] public int Flags;
        [FieldOffset(80)] public nint Input;
        [FieldOffset(88)] public nint Output;
        [FieldOffset(96)] public nint Error;
        [FieldOffset(104)] public void* Attributes;
    }
}
