using System.Globalization;
using System.Text;
using Wasmtime;

namespace Pipeline.EndToEnd.Dashboard.Join;

/// <summary>Modules that print all that they can observe of their host, so that two sandboxes can be compared.</summary>
internal static class ProbeModules
{
    // The memory has constants below Log. From there on, each observation gets a slot, which is printed as a line of hexadecimal.
    private const int Log = 4_096;
    private const int Slot = 96;
    private const int Paths = 1_024;

    // Parameters: f descriptor, p path and length, n small number, N small i64, o open flags, R rights, v I/O vector and count,
    // r address of a result, b buffer and length, a address of another result, s subscriptions, 2 that number.
    private static readonly (string Name, string Parameters, int Weight)[] s_calls =
    [
        ("path_open", "fnpoRRnr", 10), ("fd_close", "f", 2), ("fd_read", "fva", 4), ("fd_write", "fva", 4), ("fd_pread", "fvNa", 2),
        ("fd_pwrite", "fvNa", 2), ("fd_seek", "fNnr", 2), ("fd_tell", "fr", 1), ("fd_renumber", "ff", 1), ("fd_fdstat_get", "fr", 1),
        ("fd_fdstat_set_flags", "fn", 1), ("fd_filestat_get", "fr", 1), ("fd_filestat_set_size", "fN", 1), ("fd_sync", "f", 1),
        ("fd_datasync", "f", 1), ("fd_readdir", "fbNa", 2), ("fd_prestat_get", "fr", 1), ("fd_prestat_dir_name", "fb", 1),
        ("path_create_directory", "fp", 2), ("path_remove_directory", "fp", 1), ("path_unlink_file", "fp", 1), ("path_rename", "fpfp", 4),
        ("path_filestat_get", "fnpr", 2), ("path_readlink", "fpba", 1), ("path_symlink", "pfp", 1), ("fd_advise", "fNNn", 1),
        ("fd_allocate", "fNN", 1), ("sock_accept", "fnr", 1), ("args_sizes_get", "ra", 1), ("args_get", "ar", 1),
        ("environ_sizes_get", "ra", 1), ("clock_res_get", "nr", 1), ("clock_time_get", "nNr", 1), ("random_get", "b", 1),
        ("poll_oneoff", "sr2a", 1), ("sched_yield", "", 1), ("constructor", "", 1),
    ];

    private static readonly string[] s_paths =
    [
        "a", "b", "B", "é", "\uFEFFa", "a/b", "a/", "tmp", "tmp/a", "tmp/..", ".", "..", "/a", "", "table.txt", "input", "input/own.txt",
        "input/x", "out/a", "out/b", "out/a/c", "__proto__",
    ];

    private static readonly string[] s_floats = ["0", "-1.5", "inf", "-inf", "-nan", "nan:0x1234"];

    /// <summary>A module that runs these instructions. They can call <c>$print</c> with a descriptor, an address and a length.</summary>
    public static byte[] Of(string instructions, string fields = "") => Module.ConvertText($"""
        (module
          (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
          {fields}
          (memory (export "memory") 8)
          (func $print (param i32 i32 i32)
            (i32.store (i32.const 0) (local.get 1)) (i32.store (i32.const 4) (local.get 2))
            (drop (call $write (local.get 0) (i32.const 0) (i32.const 1) (i32.const 8))))
          (func (export "_start") {instructions}))
        """);

    /// <summary>Random system calls, valid and invalid, with each one's error code and all that it wrote.</summary>
    public static byte[] SystemCalls(int seed)
    {
        var random = new Random(seed);
        var weighted = s_calls.SelectMany(call => Enumerable.Repeat(call, call.Weight)).ToArray();
        var steps = random.GetItems(weighted, 1_500).Select((call, index) => Call(call.Name, call.Parameters, SlotAt(index), random));
        var imports = s_calls.Select(call => $"""
            (import "wasi_snapshot_preview1" "{call.Name}"
              (func ${call.Name} (param {string.Join(' ', call.Parameters.Select(TypesOf))}) (result i32)))
            """);
        var paths = s_paths.Select((path, index) => $"""(data (i32.const {Paths + (32 * index)}) "{path}")""");
        const string sleep = """(data (i32.const 512) "userdata") (data (i32.const 536) "\11\22\33") (data (i32.const 568) "\01")""";
        return Observing([.. steps, "(drop (call $fd_close (i32.const 1)))"], string.Join('\n', [.. imports, .. paths, sleep]));
    }

    /// <summary>The bits of every floating-point instruction's result, on values that lead to NaN.</summary>
    public static byte[] FloatingPoint()
    {
        string[] shapes = ["f32", "f64", "f32x4", "f64x2"];
        var unary = from shape in shapes
                    from name in "abs neg ceil floor trunc nearest sqrt".Split(' ')
                    from value in s_floats
                    select (shape, $"({shape}.{name} {Float(shape, value)})");
        var binary = from shape in shapes
                     from name in $"add sub mul div min max {(IsVector(shape) ? "pmin pmax" : "copysign")}".Split(' ')
                     from left in s_floats
                     from right in s_floats
                     select (shape, $"({shape}.{name} {Float(shape, left)} {Float(shape, right)})");
        var conversions = from name in "f32.demote_f64 f64.promote_f32 f32x4.demote_f64x2_zero f64x2.promote_low_f32x4".Split(' ')
                          from value in s_floats
                          let types = name.Split('.', '_').Intersect(shapes).ToList()
                          select (types[0], $"({name} {Float(types[1], value)})");
        return Observing([.. unary.Concat(binary).Concat(conversions).Select((step, index) =>
            $"({(IsVector(step.Item1) ? "v128" : step.Item1)}.store {I32(SlotAt(index))} {step.Item2})")]);
    }

    /// <summary>The values of instructions of type i32.</summary>
    public static byte[] Values(params string[] expressions) =>
        Observing([.. expressions.Select((expression, index) => $"(i32.store {I32(SlotAt(index))} {expression})")]);

    private static byte[] Observing(List<string> steps, string fields = "") => Of($"""
        (local $at i32) (local $i i32) (local $byte i32)
        (memory.fill {I32(Log)} (i32.const 0x2e) {I32(steps.Count * Slot)})
        {string.Join('\n', steps)}
        (local.set $at {I32(Log)})
        (loop $lines
          (local.set $i (i32.const 0))
          (loop $bytes
            (local.set $byte (i32.load8_u (local.get $at)))
            (i32.store8 offset=100 (local.get $i) (i32.load8_u offset=64 (i32.shr_u (local.get $byte) (i32.const 4))))
            (i32.store8 offset=101 (local.get $i) (i32.load8_u offset=64 (i32.and (local.get $byte) (i32.const 15))))
            (local.set $at (i32.add (local.get $at) (i32.const 1)))
            (br_if $bytes (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 2))) {I32(2 * Slot)})))
          (call $print (i32.const 1) (i32.const 100) {I32((2 * Slot) + 1)})
          (br_if $lines (i32.lt_u (local.get $at) {I32(SlotAt(steps.Count))})))
        """, $"""{fields} (data (i32.const 64) "0123456789abcdef") (data {I32(100 + (2 * Slot))} "\n")""");

    private static string Call(string name, string parameters, int slot, Random random)
    {
        // The root stays open, or all later calls would fail alike.
        int[] descriptors = name switch
        {
            "fd_close" or "fd_renumber" => [0, 1, 4, 5, 6, 7, 99],
            ['p', ..] => [3, 3, 3, 3, 3, 3, 4, 5, 1],
            _ => [-1, 0, 1, 2, 3, 4, 4, 5, 5, 6, 7, 8],
        };
        var buffer = name.EndsWith("write", StringComparison.Ordinal) ? 64 : slot + 16;
        int[] vector = [buffer, random.Next(5), buffer + 8, random.Next(8)];
        var setUp = string.Concat(vector.Select((value, index) => $"(i32.store {I32(32 + (4 * index))} {I32(value)})"));
        var call = $"(i32.store {I32(slot)} (call ${name} {string.Concat(parameters.Select(Argument))}))";
        return parameters.Contains('v', StringComparison.Ordinal) ? setUp + call : call;

        string Argument(char kind) => kind switch
        {
            'f' => I32(Pick(descriptors)),
            'p' => PathArguments(random.Next(s_paths.Length)),
            'n' => I32(random.Next(4)),
            'N' => string.Create(CultureInfo.InvariantCulture, $"(i64.const {Pick(-2, 0, 0, 1, 3, 20)})"),
            'o' => I32(Pick(0, 0, 1, 1, 1, 2, 3, 5, 8, 9)),
            'R' => $"(i64.const {Pick(0, 2, 2, 64, 66, 66)})",
            'v' => I32(32) + I32(2),
            'r' => I32(slot + 16),
            'b' => I32(slot + 16) + I32(random.Next(80)),
            'a' => I32(slot + 4),
            's' => I32(512),
            _ => I32(2),
        };

        int Pick(params int[] values) => values[random.Next(values.Length)];
    }

    private static string TypesOf(char kind) => kind switch { 'p' or 'v' or 'b' => "i32 i32", 'N' or 'R' => "i64", _ => "i32" };

    private static string PathArguments(int index) => I32(Paths + (32 * index)) + I32(Encoding.UTF8.GetByteCount(s_paths[index]));

    private static bool IsVector(string shape) => shape.Contains('x', StringComparison.Ordinal);

    private static string Float(string shape, string value) =>
        IsVector(shape) ? $"({shape}.splat ({shape[..3]}.const {value}))" : $"({shape}.const {value})";

    private static int SlotAt(int index) => Log + (Slot * index);

    private static string I32(int value) => string.Create(CultureInfo.InvariantCulture, $"(i32.const {value})");
}
