using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Wasmtime;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>Compiles modules with Wasmtime, and has each run in a thread of its own. What differs between processors, WebAssembly leaves open in a few
/// places only; there, all hosts are made to do the same.</summary>
internal sealed class WasmSandbox : IModuleSandbox
{
    private const int StackBytes = 1 << 20;
    private const int MostCompiled = 4;

    // Faults are found by checks in the code, not by signals: those belong to .NET, and on Windows they could end the process.
    private static readonly Lazy<Engine> s_engine = new(() => new Engine(new Config()
        .WithEpochInterruption(true)
        .WithSignalsBasedTraps(false)
        .WithMaximumStackSize(StackBytes)
        .WithCraneliftNaNCanonicalization(true)
        .WithRelaxedSIMD(enable: true, deterministic: true)
        .WithWasmThreads(false)
        .WithParallelCompilation(false)));

    private static readonly Lock s_gate = new();
    private static readonly List<(string Path, Module Module)> s_compiled = [];

    /// <summary>Loads Wasmtime and compiles an empty module; throws if it cannot.</summary>
    internal static string SelfTest()
    {
        using var module = Module.FromText(s_engine.Value, "empty", "(module)");
        return $"{typeof(Module).Assembly.GetName().Version!.ToString(3)}, compiles a module";
    }

    /// <inheritdoc/>
    public IGridComputation Open(string path, ModuleUnit unit, UnitPayload payload, ReadOnlyMemory<byte> checkpoint = default) =>
        new ModuleRun(s_engine.Value, () => Compile(path), unit, payload, ModuleCheckpoint.Parse(checkpoint));

    // Files are named by their content, and unit after unit runs the same few.
    private static Module Compile(string path)
    {
        lock (s_gate)
        {
            var known = s_compiled.Find(compiled => compiled.Path == path);
            if (known.Module is null)
                known = (path, Module.FromBytes(s_engine.Value, "module", PortableFile.ReadAllBytes(path)));
            else
                s_compiled.Remove(known);
            if (s_compiled.Count == MostCompiled)
                s_compiled.RemoveAt(0);
            s_compiled.Add(known);
            return known.Module;
        }
    }
}
