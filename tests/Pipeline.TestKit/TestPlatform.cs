using System.Runtime.InteropServices;

namespace Pipeline.TestKit;

/// <summary>The system on which the tests run.</summary>
internal static class TestPlatform
{
    /// <summary>Whether Wine stands in for Windows.</summary>
    public static bool IsWine { get; } =
        OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.Load("ntdll.dll"), "wine_get_version", out _);
}
