using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>What the native libraries of training need from Windows and macOS.</summary>
internal static class NativePrerequisites
{
    /// <summary>The remedy on Windows, where PyTorch, LightGBM and ONNX Runtime all link Microsoft's C++ runtime.</summary>
    public const string VisualCpp = "Install the Microsoft Visual C++ Redistributable, such as with "
        + "'winget install Microsoft.VCRedist.2015+.x64' (on Arm: .arm64), and restart the app.";

    private const string HomebrewOpenMP = "/opt/homebrew/opt/libomp/lib/libomp.dylib";
    private const int MinMacOS = 15;

    /// <summary>What to do if PyTorch or ONNX Runtime cannot be loaded, after a space; empty if nothing is known.</summary>
    public static string Remedy
    {
        get
        {
            if (OperatingSystem.IsWindows()) return $" {VisualCpp}";
            return OperatingSystem.IsMacOS() && !OperatingSystem.IsMacOSVersionAtLeast(MinMacOS) ? $" Update to macOS {MinMacOS}." : "";
        }
    }

    /// <summary>
    /// Loads the OpenMP runtime of PyTorch's package for macOS. PyTorch links it by Homebrew's path, which is also the packaged copy's
    /// install name, so the loader accepts that copy once it is loaded.
    /// </summary>
    public static void LoadOpenMPOnMac(string torchFolder)
    {
        // Homebrew's LightGBM uses Homebrew's copy, and a second runtime in one process would abort it.
        if (!NativeLibrary.TryLoad(HomebrewOpenMP, out _)) NativeLoader.Load(Path.Combine(torchFolder, "libomp.dylib"));
    }
}
