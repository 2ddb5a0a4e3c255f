using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Browsers;
using Wasmtime;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>The rewrite gives the bits of Wasmtime's own pass, with which earlier clients compute.</summary>
[Trait("Tier", "Full")]
public sealed class CanonicalNaNsTests
{
    private const int Expressions = 400;

    private static readonly string[] s_values = ["0", "-0", "-1.5", "3", "inf", "-inf", "nan", "-nan", "nan:0x1234", "-nan:0x1"];
    private static readonly string[] s_unary = ["abs", "neg", "ceil", "floor", "trunc", "nearest", "sqrt"];
    private static readonly string[] s_binary = ["add", "sub", "mul", "div", "min", "max"];

    [Fact]
    public void Rewrite_RandomExpressions_GiveTheBitsOfWasmtimesPass()
    {
        using var plain = new Engine(new Config().WithSignalsBasedTraps(false));
        using var canonicalizing = new Engine(new Config().WithSignalsBasedTraps(false).WithCraneliftNaNCanonicalization(true));
        var seed = TestTier.Seed(115);
        var random = new Random(seed);
        var differsWithout = false;

        for (var round = 0; round < TestTier.Count(3, 100); round++)
        {
            var module = Generate(random);
            var expected = Run(canonicalizing, module);

            Assert.Null(PortableModule.Obstacle(module));
            Assert.True(expected.SequenceEqual(Run(plain, CanonicalNaNs.Rewrite(module))), $"Seed {seed}, round {round}");
            differsWithout |= !expected.SequenceEqual(Run(plain, module));
        }

        Assert.True(differsWithout);
    }

    private static byte[] Run(Engine engine, byte[] bytes)
    {
        using var store = new Store(engine);
        using var module = Module.FromBytes(engine, "module", bytes);
        var instance = new Instance(store, module);
        instance.GetAction<int>("run")!(0);
        return instance.GetMemory("memory")!.GetSpan(0, 16 * Expressions).ToArray();
    }

    // The values are in mutable globals, so that the processor computes, and not the compiler.
    private static byte[] Generate(Random random)
    {
        string[] shapes = ["f32", "f64", "f32x4", "f64x2"];
        var globals = from shape in shapes[..2]
                      from value in s_values.Index()
                      select $"(global ${shape}_{value.Index} (mut {shape}) ({shape}.const {value.Item}))";
        var stores = random.GetItems(shapes, Expressions).Select((shape, index) =>
            $"({(shape.Length > 3 ? "v128" : shape)}.store offset={16 * index} (local.get 0) {Expression(shape, 3, random)})");
        return Module.ConvertText($"""
            (module (memory (export "memory") 1) {string.Join(' ', globals)}
              (func (export "run") (param i32) (local $f32 f32) (local i64 i64) (local $f64 f64) {string.Join('\n', stores)}))
            """);
    }

    private static string Expression(string shape, int depth, Random random)
    {
        var isVector = shape.Length > 3;
        if (depth == 0)
            return isVector
                ? $"({shape}.splat {Expression(shape[..3], 0, random)})" : $"(global.get ${shape}_{random.Next(s_values.Length)})";
        return (random.Next(7), shape) switch
        {
            (0, _) => $"({shape}.{random.GetItems(s_unary, 1)[0]} {Of(shape)})",
            (1, "f32") => $"(f32.demote_f64 {Of("f64")})",
            (1, "f64") => $"(f64.promote_f32 {Of("f32")})",
            (1, "f32x4") => $"(f32x4.demote_f64x2_zero {Of("f64x2")})",
            (1, _) => $"(f64x2.promote_low_f32x4 {Of("f32x4")})",
            (2, "f32" or "f64") => $"({shape}.copysign {Of(shape)} {Of(shape)})",
            // The lanes of one shape are read as those of the other.
            (2, _) => $"({shape}.add {Of(shape)} {Of(shape == "f32x4" ? "f64x2" : "f32x4")})",
            (3, "f32" or "f64") => $"(select (local.tee ${shape} {Of(shape)}) {Of(shape)} ({shape}.lt {Of(shape)} {Of(shape)}))",
            (4, "f32" or "f64") => $"({shape}x{(shape == "f32" ? 4 : 2)}.extract_lane 1 {Of(shape == "f32" ? "f32x4" : "f64x2")})",
            _ => $"({shape}.{random.GetItems(s_binary, 1)[0]} {Of(shape)} {Of(shape)})",
        };

        string Of(string inner) => Expression(inner, random.Next(depth), random);
    }
}
