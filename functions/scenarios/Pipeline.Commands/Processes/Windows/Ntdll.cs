using System.Runtime.InteropServices;

namespace Pipeline.Commands;

/// <summary>The calls that suspend a whole process, where kernel32 has them only for a thread. They return an NTSTATUS.</summary>
internal static partial class Ntdll
{
    [LibraryImport("ntdll.dll"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    public static partial int NtSuspendProcess(SafeHandle process);

    [LibraryImport("ntdll.dll"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    public static partial int NtResumeProcess(SafeHandle process);
}
