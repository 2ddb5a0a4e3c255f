using Pipeline.Embedded.Volunteer.Sandbox.Isolation;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Wasmtime;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>
/// Runs each module with Wasmtime in a child process. There, guard pages and signals find a module's bad addresses, and the system pauses
/// a module by suspending its process. So the compiled code needs no checks for either, which would double its time.
/// </summary>
internal sealed class WasmSandbox : IModuleSandbox
{
    /// <summary>Runs an empty module; throws if that fails.</summary>
    internal static string SelfTest()
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-wasm-").FullName;
        try
        {
            var path = Path.Combine(folder, "empty.wasm");
            File.WriteAllBytes(path, Module.ConvertText("""(module (func (export "_start")))"""));
            var payload = new UnitPayload("empty", default, new Dictionary<string, string>());
            using var run = new WasmSandbox().Open(path, new ModuleUnit("empty.wasm", [], [ModuleColumn.Line], Seconds: 60), payload);
            while (!run.Step(CancellationToken.None))
            {
            }
            return $"{typeof(Module).Assembly.GetName().Version!.ToString(3)}, runs a module";
        }
        finally
        {
            PortableFile.DeleteFolder(folder);
        }
    }

    /// <inheritdoc/>
    public IModuleComputation Open(string path, ModuleUnit unit, UnitPayload payload, ReadOnlyMemory<byte> checkpoint = default) =>
        new IsolatedRun(ModuleTask.Of(path, unit, payload), checkpoint);
}
