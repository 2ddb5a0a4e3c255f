using Pipeline.Grid.Browsers;
using Wasmtime;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>A module as machine code, and the engine that runs the code.</summary>
internal sealed record CompiledModule(string Path, Engine Engine, Module Module);

/// <summary>Compiles modules. WebAssembly leaves open only a few things that differ between processors; in those, all hosts are made to
/// compute alike. One thread uses an instance.</summary>
internal sealed class ModuleCompiler
{
    private const int StackBytes = 1 << 20;
    private const int MaxCached = 4;

    private readonly Lazy<Engine> _plain = new(() => CreateEngine(canonicalizesNaNs: false));
    private readonly Lazy<Engine> _canonicalizing = new(() => CreateEngine(canonicalizesNaNs: true));
    private readonly List<CompiledModule> _cached = [];

    /// <summary>Files are named by their content, and unit after unit runs the same few modules.</summary>
    public CompiledModule Compile(string path)
    {
        var compiled = _cached.Find(known => known.Path == path) ?? Compile(path, PortableFile.ReadAllBytes(path));
        _cached.Remove(compiled);
        if (_cached.Count == MaxCached)
        {
            _cached[0].Module.Dispose();
            _cached.RemoveAt(0);
        }
        _cached.Add(compiled);
        return compiled;
    }

    // The rewrite is faster than Wasmtime's pass, but decodes only the portable instructions, and needs a valid module.
    private CompiledModule Compile(string path, byte[] bytes) =>
        PortableModule.Obstacle(bytes) is null && Module.Validate(_plain.Value, bytes) is null
            ? new CompiledModule(path, _plain.Value, Module.FromBytes(_plain.Value, "module", CanonicalNaNs.Rewrite(bytes)))
            : new CompiledModule(path, _canonicalizing.Value, Module.FromBytes(_canonicalizing.Value, "module", bytes));

    // On macOS, .NET has the Mach ports for exceptions, so Wasmtime takes signals there too.
    private static Engine CreateEngine(bool canonicalizesNaNs) => new(new Config()
        .WithMacosMachPorts(false)
        .WithMaximumStackSize(StackBytes)
        .WithCraneliftNaNCanonicalization(canonicalizesNaNs)
        .WithRelaxedSIMD(enable: true, deterministic: true)
        .WithWasmThreads(false)
        .WithParallelCompilation(false));
}
