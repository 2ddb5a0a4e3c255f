using Pipeline.Training;

namespace Pipeline.Embedded.Native;

/// <summary>A NuGet package with native libraries for this platform.</summary>
/// <param name="Name">The library's name for people.</param>
/// <param name="Id">The package's name.</param>
/// <param name="Version">The version that the app's managed binding works with.</param>
/// <param name="Bytes">The package's size.</param>
/// <param name="ContentHash">The SHA-512 that NuGet's lock files have for it.</param>
internal sealed record NativeRelease(string Name, string Id, string Version, long Bytes, string ContentHash)
{
    /// <summary>This platform, as packages name it.</summary>
    public static string Platform { get; } = TorchLibrary.PortableIdentifier();

    /// <summary>PyTorch; null if there is no build for this platform.</summary>
    public static NativeRelease? Torch => Platform switch
    {
        "linux-x64" => LibTorch(128_200_806, "YGd/F5T77Urmui3LeXOgXP8xqY+RpSZFcMBwV+tBDYMMtxppKyi8O4ajnWSNSmlSctr6KGvSmfGRhmxRGYfbuA=="),
        "osx-arm64" => LibTorch(56_910_439, "i8aTC3F+7JI65Jdr4MfgdVdZpFU/FCn2G1b/yc4Z8FauDgpc2cji3mwDfQy+3KdD+rpDBgCiAdqs8o0v7mDNXw=="),
        "win-arm64" => LibTorch(41_962_447, "GCJWQsvmhvAE36CzLwIDRdWw+GWWf+C1UWqWtTlZg9wlmA3YAcvY4YGHl2BfZuRt64mScxwYU49Q/jybC+qogQ=="),
        "win-x64" => LibTorch(79_854_046, "Gr1gCbueixwQIEnWiMXyAs4/uAFBar03K+AxZm9BY3t17MFaX9rEIe9Vxz+Cguo9G6dXXOeGAO3W1OEhax74Mw=="),
        _ => null,
    };

    /// <summary>ONNX Runtime, whose one package covers all platforms.</summary>
    public static NativeRelease OnnxRuntime { get; } = new(
        "ONNX Runtime", "Microsoft.ML.OnnxRuntime", "1.32.0", 184_391_411,
        "3O3isLjl6ChjMvzZMt3in+uUymFxQK5+vd1UuSShmbUjHezHXgcze6KF5NquC/uPuL/++0CpI7qUBRrf+g1ezg==");

    private static NativeRelease LibTorch(long bytes, string hash) => new("PyTorch", $"libtorch-cpu-{Platform}", "2.10.0", bytes, hash);
}
