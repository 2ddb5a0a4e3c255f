using System.Runtime.InteropServices;

namespace Pipeline.Commands;

/// <summary>What .NET does not tell about the standard streams of this process.</summary>
internal static partial class OwnStreams
{
    private const short PollError = 8;

    /// <summary>Whether standard input, which is no terminal, is the null device.</summary>
    public static bool IsInputNull() => OperatingSystem.IsWindows()
        ? Console.OpenStandardInputHandle() is { IsInvalid: false, Type: FileHandleType.CharacterDevice }
        : OperatingSystem.IsLinux() && new FileInfo("/proc/self/fd/0").LinkTarget == "/dev/null";

    /// <summary>Whether standard output is a pipe that nobody reads any more. The console's stream ignores that.</summary>
    public static bool IsOutputClosed()
    {
        var request = new PollRequest { Descriptor = 1 };
        return OperatingSystem.IsLinux() && Poll(ref request, 1, 0) > 0 && (request.Returned & PollError) != 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref PollRequest request, nuint count, int timeout);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollRequest
    {
        public int Descriptor;
        public short Requested;
        public short Returned;
    }
}
