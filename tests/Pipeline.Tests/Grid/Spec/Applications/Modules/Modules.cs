using System.Text;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Tests.Architecture;
using Wasmtime;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>Modules to run: the sample's, and small ones in WebAssembly's text format.</summary>
internal static class Modules
{
    /// <summary>The module of the sample, as it is in the repository.</summary>
    public static string Collatz => Path.Combine(Repository.Root, "samples/collatz/data/collatz/collatz.wasm");

    /// <summary>A C program that runs its arguments as commands on files.</summary>
    public static string Files => Path.Combine(Repository.Root, "tests/Pipeline.Tests/Grid/Spec/Applications/Modules/files.wasm");

    /// <summary>Ends at once with an empty output.</summary>
    public const string Nothing = """(func (export "_start"))""";

    /// <summary>Writes a text to standard output (1) or error (2), and goes on.</summary>
    public static string Writes(string text, int file = 1, string then = "") => $"""
        (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
        (data (i32.const 100) "{text}")
        (func (export "_start")
          (i32.store (i32.const 0) (i32.const 100))
          (i32.store (i32.const 4) (i32.const {Encoding.UTF8.GetByteCount(text.Replace("\\n", "\n", StringComparison.Ordinal).Replace("\\t", "\t", StringComparison.Ordinal))}))
          (drop (call $write (i32.const {file}) (i32.const 0) (i32.const 1) (i32.const 8)))
          {then})
        """;

    /// <summary>Makes a file of a module that has a page of memory and this.</summary>
    public static string File(string folder, string body, int pages = 1)
    {
        // Imports come first in a module.
        var memory = $"""(memory (export "memory") {pages})""";
        var split = body.LastIndexOf("(import", StringComparison.Ordinal) is var last and >= 0 ? body.IndexOf('\n', last) : 0;
        var path = Path.Combine(folder, $"{Guid.NewGuid():n}.wasm");
        System.IO.File.WriteAllBytes(path, Module.ConvertText($"(module {body[..split]}\n{memory}\n{body[split..]})"));
        return path;
    }

    public static IGridComputation Open(string path, string input = "", string unit = "u1", double seconds = 60, long memory = 64 << 20, long maxResult = 1 << 20, string[]? arguments = null) =>
        new WasmSandbox().Open(path, new ModuleUnit("m/module.wasm", arguments ?? [], [ModuleColumn.Line], seconds) { Input = Encoding.UTF8.GetBytes(input) },
            new UnitPayload(unit, default, new Dictionary<string, string>()) { MemoryBytes = memory, MaxResultBytes = maxResult });

    /// <summary>Runs a module to its end.</summary>
    /// <returns>What it wrote.</returns>
    public static string Run(IGridComputation computation)
    {
        using (computation)
        {
            while (!computation.Step(CancellationToken.None))
            {
            }
            return Encoding.UTF8.GetString(computation.Result().Span)["line\n".Length..];
        }
    }
}
