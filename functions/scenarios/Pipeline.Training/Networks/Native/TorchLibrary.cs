using System.Runtime.InteropServices;
using System.Runtime.Loader;
using System.Security.Cryptography;
using TorchSharp;

namespace Pipeline.Training;

/// <summary>Loads PyTorch's native libraries, once in a process, before anything else touches TorchSharp.</summary>
/// <remarks>TorchSharp's library names one symbol version of a newer C++ runtime than Debian 12 has, for a mark that it never calls.
/// Where the loader refuses the library, a copy in which that one entry is weak is made in the user's cache, and loaded instead.</remarks>
internal static class TorchLibrary
{
    // What a compiler puts in to have streams made before they are used. Nothing calls it: older runtimes make them by themselves.
    private static readonly string[] Unused = ["_ZSt21ios_base_library_initv"];

    private static readonly Lazy<TorchUnavailableException?> Loading = new(Load);

    private static readonly Lock Fetching = new();

    /// <summary>Where PyTorch comes from if it is not beside the app; null: it has to be there.</summary>
    public static INativeSource? Source { get; set; }

    /// <summary>A type of TorchSharp, for callers that report its version without referencing it.</summary>
    internal static Type TorchSharpType => typeof(torch);

    /// <summary>Whether there is a build of PyTorch for this platform.</summary>
    public static bool IsSupported => PortableIdentifier() is "linux-x64" or "win-x64" or "win-arm64" or "osx-arm64";

    /// <summary>Whether PyTorch has to be brought to this machine first.</summary>
    public static bool IsMissing => Source is not null && Folder(Names().Torch) is null;

    /// <summary>The GPU that workers compute on, once PyTorch is loaded; null where the machine has none, or this build of PyTorch cannot use it.</summary>
    public static torch.Device? Gpu { get; private set; }

    /// <summary>Makes sure that PyTorch is loaded.</summary>
    /// <exception cref="TorchUnavailableException">It cannot be.</exception>
    public static void EnsureLoaded()
    {
        TrainingSwitch.EnsureIsOn();
        // Not a part of the loading, which is tried once: a network may be back later.
        lock (Fetching)
        {
            if (IsMissing)
                Source!.Fetch();
        }
        if (Loading.Value is { } failure)
            throw failure;
    }

    private static TorchUnavailableException? Load()
    {
        var names = Names();
        var folder = Folder(names.Torch);
        if (folder is null)
        {
            return new TorchUnavailableException($"Training needs PyTorch, which is not bundled with the app for {RuntimeInformation.RuntimeIdentifier}. "
                + "It is included in builds for linux-x64, win-x64, win-arm64 and osx-arm64: "
                    + "build for one of these (dotnet publish -r linux-x64).");
        }
        try
        {
            // Otherwise MKL's result for small matrices depends on where in memory they are.
            NativeEnvironment.SetDefault("MKL_CBWR", "AUTO,STRICT");
            if (Source?.Find() == folder)
                AssemblyLoadContext.Default.ResolvingUnmanagedDll += (_, name) => Resolve(folder, name);
            if (OperatingSystem.IsMacOS())
                NativePrerequisites.LoadOpenMPOnMac(folder);
            if (OperatingSystem.IsLinux())
            {
                NativeHeap.KeepFreedMemory();
                LoadOnLinux(folder, names.Torch, Binding(names.Binding));
            }
            torch.InitializeDeviceType(DeviceType.CPU);
            // Workers are what runs side by side, each on a thread of its own. One thread also keeps the order of additions, so that
            // a worker computes the same bits wherever it runs.
            torch.set_num_threads(1);
            var hasCuda = File.Exists(Path.Combine(folder, names.Torch.Replace("cpu", "cuda", StringComparison.Ordinal)));
            Gpu = hasCuda && torch.cuda.is_available() ? torch.CUDA : null;
            return null;
        }
        catch (Exception e) when (e is DllNotFoundException or BadImageFormatException or TypeInitializationException or NotSupportedException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return new TorchUnavailableException($"PyTorch cannot be loaded from {folder}: {e.Message}{NativePrerequisites.Remedy}", e);
        }
    }

    private static (string Torch, string Binding) Names() => OperatingSystem.IsWindows() ? ("torch_cpu.dll", "LibTorchSharp.dll")
        : OperatingSystem.IsMacOS() ? ("libtorch_cpu.dylib", "libLibTorchSharp.dylib") : ("libtorch_cpu.so", "libLibTorchSharp.so");

    private static string? Folder(string torch) => Folders().FirstOrDefault(f => File.Exists(Path.Combine(f, torch)));

    private static string Binding(string name) => Folders().Select(f => Path.Combine(f, name)).First(File.Exists);

    private static void LoadOnLinux(string folder, string torch, string binding)
    {
        // The binding finds these by their names once they are loaded, wherever the binding itself lies.
        NativeLoader.Load(Path.Combine(folder, torch));
        NativeLoader.Load(Path.Combine(folder, "libtorch.so"));
        if (!NativeLibrary.TryLoad(binding, out _))
            NativeLoader.Load(Patched(binding, Cache()));
    }

    /// <summary>The path of a copy of a library in which the versions that only unused symbols need are weak.</summary>
    /// <param name="library">The library.</param>
    /// <param name="cache">A folder of the user's own.</param>
    internal static string Patched(string library, string cache)
    {
        var (name, patched) = Weakened(library);
        var copy = Path.Combine(cache, name);
        if (File.Exists(copy) && PortableFile.ReadAllBytes(copy).AsSpan().SequenceEqual(patched))
            return copy;
        Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
        // Another process may do the same at this moment: whoever is last puts the same bytes there.
        var temporary = $"{copy}.{Guid.NewGuid():n}";
        File.WriteAllBytes(temporary, patched);
        PortableFile.Replace(temporary, copy);
        return copy;
    }

    /// <summary>The copy's path within a cache, and its bytes.</summary>
    private static (string Name, byte[] Image) Weakened(string library)
    {
        var image = PortableFile.ReadAllBytes(library);
        var elf = new ElfVersions(image);
        // Other versions stay required. Without its version, a symbol that is called would end the process at that moment.
        var unused = elf.Needs().Where(need => elf.SymbolsOf(need) is { Count: > 0 } symbols && symbols.All(Unused.Contains));
        return (Path.Combine(Convert.ToHexStringLower(SHA256.HashData(image).AsSpan(0, 12)), Path.GetFileName(library)), elf.Weaken(unused));
    }

    // TorchSharp asks for them by their bare names.
    private static nint Resolve(string folder, string name) =>
        new[] { name, $"{name}.dll", $"lib{name}.dylib", $"lib{name}.so" }.Select(file => Path.Combine(folder, file))
            .FirstOrDefault(File.Exists) is { } path && NativeLibrary.TryLoad(path, out var library) ? library : 0;

    /// <summary>The folders in which PyTorch may be.</summary>
    public static IEnumerable<string> Folders() => AppFolders().Concat(Source?.Find() is { } fetched ? [fetched] : []);

    /// <summary>The folders in which the app may have native libraries.</summary>
    public static IEnumerable<string> AppFolders()
    {
        var known = (AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES") as string ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return known.Append(AppContext.BaseDirectory)
            .Append(Path.Combine(AppContext.BaseDirectory, "runtimes", PortableIdentifier(), "native"));
    }

    /// <summary>The platform, as packages name it.</summary>
    public static string PortableIdentifier()
    {
        var system = OperatingSystem.IsWindows() ? "win" : OperatingSystem.IsMacOS() ? "osx" : "linux";
        return $"{system}-{RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant()}";
    }

    // A service account may have no home, or one that it cannot write to.
    private static IEnumerable<string> Caches() =>
        new[] { Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify), Path.Combine(Path.GetTempPath(), $"pipeline-{Environment.UserName}") }
            .Where(parent => parent.Length > 0).Select(parent => Path.Combine(parent, "pipeline", "native"));

    private static string Cache()
    {
        foreach (var folder in Caches())
        {
            try
            {
                OwnerOnly.CreateFolder(folder);
                return folder;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
            }
        }
        return Directory.CreateTempSubdirectory("pipeline-native-").FullName;
    }
}
