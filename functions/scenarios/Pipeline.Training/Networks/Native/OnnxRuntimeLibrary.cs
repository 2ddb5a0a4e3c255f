using System.Runtime.Loader;
using Microsoft.ML.OnnxRuntime;

namespace Pipeline.Training;

/// <summary>Loads ONNX Runtime's native library once per process, with its telemetry off.</summary>
internal static class OnnxRuntimeLibrary
{
    private static readonly Lock s_loading = new();
    private static bool s_isLoaded;

    /// <summary>Where the library comes from if it is not beside the app; null if it has to be there.</summary>
    public static INativeSource? Source { get; set; }

    /// <summary>Whether the library has to be downloaded first.</summary>
    public static bool IsMissing => Source is not null && Folder() is null;

    private static string FileName =>
        OperatingSystem.IsWindows() ? "onnxruntime.dll" : $"libonnxruntime.{(OperatingSystem.IsMacOS() ? "dylib" : "so")}";

    /// <exception cref="TorchUnavailableException">It is missing, or cannot be loaded.</exception>
    public static void EnsureLoaded()
    {
        TrainingSwitch.EnsureIsOn();
        lock (s_loading)
        {
            if (s_isLoaded)
                return;
            var folder = Folder() ?? Source?.Fetch()
                ?? throw new TorchUnavailableException(
                    "Imported models need ONNX Runtime. Add the package Microsoft.ML.OnnxRuntime to the app.");
            // Its official builds send usage events to Microsoft by default.
            NativeEnvironment.SetDefault("ORT_DISABLE_TELEMETRY", "1");
            try
            {
                var library = NativeLoader.Load(Path.Combine(folder, FileName));
                var binding = typeof(OrtEnv).Assembly;
                AssemblyLoadContext.GetLoadContext(binding)!.ResolvingUnmanagedDll += (assembly, _) => assembly == binding ? library : 0;
                OrtEnv.Instance().DisableTelemetryEvents();
            }
            catch (Exception e) when (e is DllNotFoundException or BadImageFormatException or TypeInitializationException)
            {
                throw new TorchUnavailableException(
                    $"ONNX Runtime cannot be loaded from {folder}: {e.Message}{NativePrerequisites.Remedy}", e);
            }
            s_isLoaded = true;
        }
    }

    private static string? Folder() =>
        TorchLibrary.AppFolders().FirstOrDefault(f => File.Exists(Path.Combine(f, FileName))) ?? Source?.Find();
}
