using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>Loads LightGBM's native library once per process: the app's own, or the system's where the package has none.</summary>
internal static class LightGbmLibrary
{
    /// <summary>The name in imports.</summary>
    public const string Name = "lib_lightgbm";

    private const string Homebrew = "/opt/homebrew/lib/lib_lightgbm.dylib";

    private static readonly Lock s_loading = new();
    private static bool s_isLoaded;

    /// <exception cref="TorchUnavailableException">It is missing, or cannot be loaded.</exception>
    public static void EnsureLoaded()
    {
        lock (s_loading)
        {
            if (s_isLoaded)
                return;
            if (OperatingSystem.IsLinux())
                LoadOpenMP();
            var assembly = typeof(LightGbmLibrary).Assembly;
            if (!NativeLibrary.TryLoad(Name, assembly, null, out var library) && !NativeLibrary.TryLoad(Homebrew, out library))
                throw new TorchUnavailableException($"Training trees needs LightGBM, which cannot be loaded. {Remedy()}");
            NativeLibrary.SetDllImportResolver(assembly, (name, _, _) => name == Name ? library : 0);
            s_isLoaded = true;
        }
    }

    // Slim images have no OpenMP runtime. PyTorch's package has one under another file name, and an Azure package always includes it.
    private static void LoadOpenMP()
    {
        if (NativeLibrary.TryLoad("libgomp.so.1", out _))
            return;
        var bundled = TorchLibrary.Folders().Where(Directory.Exists).SelectMany(folder => Directory.GetFiles(folder, "libgomp*.so.1"));
        if (bundled.FirstOrDefault() is { } path)
            NativeLibrary.TryLoad(path, out _);
    }

    private static string Remedy() => TorchLibrary.PortableIdentifier() switch
    {
        "linux-x64" => "Install the OpenMP runtime, such as with 'apt-get install libgomp1'.",
        "win-x64" => NativePrerequisites.VisualCpp,
        "osx-x64" => "Install the OpenMP runtime with 'brew install libomp'.",
        "osx-arm64" => "Install it with 'brew install lightgbm'.",
        var platform => $"Its package has no build for {platform}: put {Name} of version 4 on the library path.",
    };
}
