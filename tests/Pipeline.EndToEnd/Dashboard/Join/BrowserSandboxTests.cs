using System.Text;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Browsers;

namespace Pipeline.EndToEnd.Dashboard.Join;

/// <summary>The page's sandbox gives the bytes, or the failure, that the native one gives for the same work unit.</summary>
[Collection(DashboardTests.Name)]
public sealed class BrowserSandboxTests(DashboardSite site) : IDisposable
{
    private const string RunInWorker = """
        async ([module, input]) => {
          const { WorkerPool } = await import("/script/join/worker-pool.js");
          const { ModuleFailure } = await import("/script/join/sandbox/failure.js");
          const { fromBase64, fromUtf8, utf8 } = await import("/script/join/bytes.js");
          const sharedFiles = [{ name: "m/module.wasm", sha256: crypto.randomUUID() }];
          const assignment = { unitName: "u000007", sharedFiles, memoryBytes: 8 << 20, diskBytes: 1 << 20, maxResultBytes: 1 << 20 };
          const shared = new Map([["m/module.wasm", fromBase64(module)], ["m/table.txt", utf8("a shared table")]]);
          window.pool ??= new WorkerPool();
          return pool.run(assignment, { shared, input: fromBase64(input) }, new AbortController().signal, () => {})
            .then(fromUtf8, error => `${error instanceof ModuleFailure ? "failed" : "failed here"}: ${error.message}`);
        }
        """;

    // A decoder that takes one of these immediates for an opcode rejects the module, or corrupts it.
    private const string Immediates = """
        (v128.store8_lane offset=6 7 (i32.const 6) (v128.load8_lane offset=6 7 (i32.const 6) (v128.load64_zero offset=6 (i32.const 6))))
        (drop (i8x16.extract_lane_s 6
          (i8x16.shuffle 6 6 6 6 6 6 6 6 6 6 6 6 6 6 6 6 (v128.const i64x2 -1 -1) (v128.load offset=6 (i32.const 6)))))
        (memory.copy (i32.const 6) (i32.const 7) (i32.trunc_sat_f64_u (f64.const 0.1)))
        (memory.init 0 (i32.const 6) (i32.const 0) (i32.const 0)) (data.drop 0)
        (drop (select (result i64) (i64.const -9223372036854775808) (i64.extend8_s (i64.const 6)) (memory.size)))
        (i32.const 6) (block (param i32) (br_table 0 0 0 0 0 0 0))
        (i32.reinterpret_f32 (f32.sqrt (f32.const -1)))
        """;

    private static readonly ModuleFiles s_files = new(["m/table.txt"], null, "input/own.txt");

    private static readonly ModuleUnit s_unit = new("m/module.wasm", ["größe", ",\"clockOffset\":1"], [ModuleColumn.Line], 600)
    {
        Input = "the input of this work unit"u8.ToArray(),
        ClockOffset = 1_009_001_001_000 * 999_999,
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-sandbox-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Run_SystemCallsNaNsAndMemory_GiveTheNativeBytes()
    {
        await using var tab = await OpenAsync();

        await AssertSameAsync(tab, ProbeModules.FloatingPoint(), s_unit, "000000000000f87f");
        await AssertSameAsync(tab, ProbeModules.Values($"(block (result i32) {Immediates})"), s_unit, "\n0000c07f");
        int[] pages = [121, -1, 120, 1, 0];
        await AssertSameAsync(tab, ProbeModules.Values([.. pages.Select(n => $"(memory.grow (i32.const {n}))")]), s_unit, "\n80000000");
        for (var seed = 0; seed < (TestTier.IsLong ? 30 : 1); seed++)
        {
            var module = ProbeModules.SystemCalls(seed);
            await AssertSameAsync(tab, module, s_unit, "line\n");
            await AssertSameAsync(tab, module, s_unit with { Files = s_files }, "line\n");
            await AssertSameAsync(tab, module, s_unit with { Files = s_files with { Outputs = "out" } }, "\nstdout.txt\t");
            var mates = new MatesFile("input/x", Offset: 9);
            await AssertSameAsync(tab, module,
                s_unit with { Files = s_files with { Mates = mates, Stdout = "b", Outputs = "out" } }, "\nstdout.txt\t");
        }
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Run_FailuresAndLimits_HaveTheNativeWords()
    {
        await using var tab = await OpenAsync();
        var typed = s_unit with { Columns = [new("a", "integer"), new("b", "number")] };
        var files = await File.ReadAllBytesAsync(
            Path.Combine(Repository.Root, "tests/Pipeline.Tests/Grid/Spec/Applications/Modules/files.wasm"));
        (byte[] Module, ModuleUnit Unit, string Expected)[] cases =
        [
            (Printing(2, "progress 0.5\nno\tway\n", "(call $exit (i32.const 3))"), s_unit, "code 3. Last output: no way"),
            (ProbeModules.Of("(drop (memory.grow (i32.const 119))) unreachable"), s_unit, "(memoryBound)"),
            (ProbeModules.Values("(i32.load (i32.const -1))"), s_unit, "out of bounds"),
            (ProbeModules.Values("(i32.div_u (i32.const 1) (i32.const 0))"), s_unit, "by zero"),
            (ProbeModules.Values("(i32.rem_s (i32.const 1) (i32.const 0))"), s_unit, "by zero"),
            (ProbeModules.Of("(loop (call $print (i32.const 1) (i32.const 0) (i32.const 9999)) (br 0))"), s_unit, "maxResultSize"),
            (Printing(1, "+1\t-1.e3\r\n\\N\t nan"), typed, "a\tb\n"),
            (Printing(1, "1\t2\n1.5\t2\n"), typed, "Line 2"),
            (Printing(1, "1\t2\t3\n"), typed, "more tab-separated"),
            (files, s_unit with { Files = s_files, Arguments = ["put a 1", "grow a 600000", "rm a", "put b 1", "grow b 600000"] }, "ok"),
            (files, s_unit with { Files = s_files, Arguments = ["put a 1", "grow a 2000000"] }, "diskBound"),
            (files, s_unit with { Files = s_files with { Stdout = "a" }, Arguments = ["put a rows"] }, "ok\nrows"),
            (files, s_unit with { Files = s_files, Arguments = ["many table.txt"] }, "errno 33"),
            (files, s_unit with { Files = s_files, Arguments = ["many"] }, "files and folders"),
        ];

        foreach (var (module, unit, expected) in cases)
            await AssertSameAsync(tab, module, unit, expected);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Run_OutOfTimeOrStack_IsAFailureOfThisHostOnly()
    {
        await using var tab = await OpenAsync();

        var endless = await InBrowserAsync(tab, ProbeModules.Of("(loop (br 0))"), s_unit with { Seconds = 1 });
        var recursive = await InBrowserAsync(tab, ProbeModules.Of("(call $again)", "(func $again (call $again))"), s_unit);

        Assert.Equal("failed here: The module exceeded its timeLimit of 1s.", endless);
        Assert.StartsWith("failed here: The module crashed, or the browser ran out of", recursive, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trap_InTheWordsOfOtherBrowsers_GetsTheNativeWords()
    {
        await using var tab = await OpenAsync();
        string[] messages =
        [
            "unreachable executed", "index out of bounds", "integer divide by zero",
            "Unreachable code should not be executed (evaluating 'start()')", "Out of bounds memory access", "Division by zero",
            "invalid conversion to integer",
        ];

        var traps = await tab.Page.EvaluateAsync<string[]>("""
            async messages => {
              const { trapOf } = await import("/script/join/sandbox/traps.js");
              return messages.map(message => trapOf(new WebAssembly.RuntimeError(message)) ?? "none");
            }
            """, messages);

        string[] native = ["unreachable", "memory out of bounds", "integer division by zero"];
        Assert.Equal([.. native, .. native, "none"], traps);
    }

    private static byte[] Printing(int descriptor, string text, string then = "") => ProbeModules.Of(
        $"(call $print (i32.const {descriptor}) (i32.const 100) (i32.const {text.Length})) {then}",
        $"""(data (i32.const 100) "{string.Concat(text.Select(character => $"\\{(int)character:x2}"))}")""");

    private Task<DashboardPage> OpenAsync() => site.OpenAsync("", withKey: false, path: "join");

    private async Task AssertSameAsync(DashboardPage tab, byte[] module, ModuleUnit unit, string expected)
    {
        var native = Natively(module, unit);

        Assert.Null(PortableModule.Obstacle(module));
        Assert.Contains(expected, native, StringComparison.Ordinal);
        Assert.Equal(native, await InBrowserAsync(tab, module, unit));
    }

    private static Task<string> InBrowserAsync(DashboardPage tab, byte[] module, ModuleUnit unit) =>
        tab.Page.EvaluateAsync<string>(RunInWorker, new[] { Convert.ToBase64String(module), Convert.ToBase64String(unit.Write()) });

    private string Natively(byte[] module, ModuleUnit unit)
    {
        var files = new Dictionary<string, string> { [unit.Module] = Store(module), ["m/table.txt"] = Store("a shared table"u8) };
        var payload = new UnitPayload("u000007", unit.Write(), files)
        {
            MemoryBytes = 8 << 20,
            DiskBytes = 1 << 20,
            MaxResultBytes = 1 << 20,
            ScratchFolder = Path.Combine(_folder, "scratch"),
        };
        using var run = new ModuleApplication(new WasmSandbox()).Open(payload, default);
        try
        {
            while (!run.Step(CancellationToken.None))
            {
            }
            return Encoding.UTF8.GetString(run.Result().Span);
        }
        catch (InvalidDataException e)
        {
            return $"failed: {e.Message}";
        }
    }

    // The native sandbox caches compiled modules by their paths.
    private string Store(ReadOnlySpan<byte> content)
    {
        var path = Path.Combine(_folder, Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(content)));
        File.WriteAllBytes(path, content);
        return path;
    }
}
