using Pipeline.Storage;

namespace Pipeline.Benchmarks.Grid;

/// <summary>The modules that a browser and the native client both run: SIMD, integers, and floating point.</summary>
internal static class BrowserWorkloads
{
    private const string Genome = "lambda_phage_NC_001416.fasta";

    // Iterates z = z * z + c inside the Mandelbrot set. Each operation pays for the canonicalisation of NaNs.
    private const string Mandelbrot = """
        (module (memory (export "memory") 1)
          (func $point (param $c f64) (result f64) (local $x f64) (local $y f64) (local $i i32)
            (loop
              (f64.add (f64.sub (f64.mul (local.get $x) (local.get $x)) (f64.mul (local.get $y) (local.get $y))) (local.get $c))
              (local.set $y (f64.add (f64.mul (f64.add (local.get $x) (local.get $x)) (local.get $y)) (f64.const 0.3)))
              (local.set $x)
              (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 1000))))
            (local.get $x))
          (func (export "_start") (local $i i32)
            (loop
              (f64.store (i32.const 0) (call $point (f64.mul (f64.convert_i32_u (local.get $i)) (f64.const -1e-6))))
              (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 100000))))))
        """;

    /// <summary>Each job's name, and the fields of its spec that differ. Each has ten work units.</summary>
    public static IReadOnlyList<(string Name, string Fields)> All { get; } =
    [
        ("align", $$"""
            "input": { "file": "m/reads.fastq" },
            "parameters": { "module": "m/align.wasm", "files": ["m/{{Genome}}"], "arguments": ["{{Genome}}", "60"],
                            "records": "fastq", "recordsPerUnit": 500 }
            """),
        ("collatz", """ "parameters": { "module": "m/collatz.wasm", "range": { "from": 1, "to": 20000000, "perUnit": 2000000 } } """),
        ("mandelbrot", """ "parameters": { "module": "m/mandelbrot.wasm", "range": { "from": 1, "to": 10, "perUnit": 1 } } """),
    ];

    /// <summary>Stores the jobs' files. The samples are read from the working folder, which is the repository's root.</summary>
    public static async Task UploadAsync(IObjectStore store, CancellationToken cancellationToken)
    {
        await CopyAsync("samples/gene-search/data/aligner/align.wasm");
        await CopyAsync("samples/gene-search/data/lambda-reads/reads.fastq", times: 5);
        await CopyAsync($"samples/data/genomics/{Genome}");
        await CopyAsync("samples/collatz/data/collatz/collatz.wasm");
        await WriteAsync("mandelbrot.wasm", Wasmtime.Module.ConvertText(Mandelbrot));

        async Task CopyAsync(string path, int times = 1)
        {
            var content = await File.ReadAllBytesAsync(path, cancellationToken);
            await WriteAsync(Path.GetFileName(path), [.. Enumerable.Repeat(content, times).SelectMany(bytes => bytes)]);
        }

        Task WriteAsync(string name, byte[] content) =>
            store.WriteAsync(DatasetFolders.Container, $"m/{name}", new MemoryStream(content), WriteCondition.None, cancellationToken);
    }
}
