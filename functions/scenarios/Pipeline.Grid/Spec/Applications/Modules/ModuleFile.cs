using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>WebAssembly modules, which grid jobs name, such as <c>collatz/collatz.wasm</c>.</summary>
internal sealed class ModuleFile : INamedFileFormat
{
    /// <summary>The bytes that tell what a file is.</summary>
    public const int StartBytes = 8;

    public string Extension => ".wasm";

    /// <summary>What is wrong with a file, as a sentence; null where it is a module.</summary>
    /// <param name="start">Its first bytes.</param>
    public static string? Fault(ReadOnlySpan<byte> start) => start switch
    {
        [0, (byte)'a', (byte)'s', (byte)'m', 1, 0, 0, 0] => null,
        [0, (byte)'a', (byte)'s', (byte)'m', _, _, 1, 0] => "It is a WebAssembly component. Build a module for WASI preview 1, such as with Rust's target wasm32-wasip1.",
        _ => "It is not a WebAssembly module.",
    };

    public async Task CheckAsync(Stream content, CancellationToken cancellationToken)
    {
        var start = new byte[StartBytes];
        var read = await content.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellationToken);
        if (Fault(start.AsSpan(0, read)) is { } fault)
            throw new FormatException(fault);
    }
}
