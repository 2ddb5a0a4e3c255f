using Microsoft.Extensions.Configuration;

namespace Pipeline.Batch;

/// <summary>Reads the size of a cache from the settings.</summary>
internal static class CacheSetting
{
    /// <summary>The bytes; 0 turns the cache off. Null if the setting is missing.</summary>
    /// <exception cref="InvalidOperationException">The setting is no size.</exception>
    public static long? Read(IConfiguration? configuration, string name, string example) => configuration?[name] switch
    {
        null or "" => null,
        "0" => 0,
        var text when ByteSize.TryParse(text, out var bytes) => bytes,
        var text => throw new InvalidOperationException($"The setting {name} is '{text}'; it must be a size such as {example}, or 0."),
    };
}
