namespace Pipeline.Embedded.PyTorch;

/// <summary>A package with PyTorch's native libraries for one platform.</summary>
/// <param name="Platform">The platform, as packages name it.</param>
/// <param name="Bytes">The package's size.</param>
/// <param name="ContentHash">The SHA-512 that NuGet's lock files have for it.</param>
internal sealed record TorchRelease(string Platform, long Bytes, string ContentHash)
{
    /// <summary>The version that this app's TorchSharp works with.</summary>
    public const string Version = "2.10.0";

    /// <summary>Those that there are.</summary>
    public static IReadOnlyList<TorchRelease> All { get; } =
    [
        new("linux-x64", 128_200_806, "YGd/F5T77Urmui3LeXOgXP8xqY+RpSZFcMBwV+tBDYMMtxppKyi8O4ajnWSNSmlSctr6KGvSmfGRhmxRGYfbuA=="),
        new("osx-arm64", 56_910_439, "i8aTC3F+7JI65Jdr4MfgdVdZpFU/FCn2G1b/yc4Z8FauDgpc2cji3mwDfQy+3KdD+rpDBgCiAdqs8o0v7mDNXw=="),
        new("win-arm64", 41_962_447, "GCJWQsvmhvAE36CzLwIDRdWw+GWWf+C1UWqWtTlZg9wlmA3YAcvY4YGHl2BfZuRt64mScxwYU49Q/jybC+qogQ=="),
        new("win-x64", 79_854_046, "Gr1gCbueixwQIEnWiMXyAs4/uAFBar03K+AxZm9BY3t17MFaX9rEIe9Vxz+Cguo9G6dXXOeGAO3W1OEhax74Mw=="),
    ];

    /// <summary>The package's name.</summary>
    public string Id => $"libtorch-cpu-{Platform}";
}
