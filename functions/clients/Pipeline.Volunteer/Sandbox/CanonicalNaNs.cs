using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Browsers;
using Section = Pipeline.Grid.Browsers.PortableModule.Section;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>
/// Rewrites a module so that its arithmetic returns only the canonical NaN, as the page's <c>instrument.js</c> does. Otherwise a NaN's
/// sign depends on the processor. Wasmtime's own pass gives equal bits, but the next operation must wait for its masks, while the processor
/// predicts the branch of a <c>select</c>.
/// </summary>
internal static class CanonicalNaNs
{
    private const byte LocalGet = 0x20;
    private const byte LocalTee = 0x22;
    private const byte Select = 0x1B;
    private const byte VectorPrefix = 0xFD;

    private static readonly byte[] s_nan32 = [0, 0, 0xC0, 0x7F];
    private static readonly byte[] s_nan64 = [0, 0, 0, 0, 0, 0, 0xF8, 0x7F];

    // Every function gets a local of each of these types after its own: f32, f64 and v128.
    private static readonly byte[] s_scratchTypes = [0x7D, 0x7C, 0x7B];

    private static readonly Shape s_f32 = new(Scratch: 0, NaN: [0x43, .. s_nan32], Choose: [0x5B, Select]);
    private static readonly Shape s_f64 = new(Scratch: 1, NaN: [0x44, .. s_nan64], Choose: [0x61, Select]);

    private static readonly Shape s_f32x4 = new(
        Scratch: 2, NaN: [VectorPrefix, 0x0C, .. s_nan32, .. s_nan32, .. s_nan32, .. s_nan32],
        Choose: [VectorPrefix, 0x41, VectorPrefix, 0x52]);

    private static readonly Shape s_f64x2 = new(
        Scratch: 2, NaN: [VectorPrefix, 0x0C, .. s_nan64, .. s_nan64], Choose: [VectorPrefix, 0x47, VectorPrefix, 0x52]);

    /// <param name="module">A valid module that <see cref="PortableModule"/> accepts.</param>
    public static byte[] Rewrite(ReadOnlyMemory<byte> module)
    {
        using var output = new MemoryStream();
        var (reader, parametersByType, parameters) = (new WasmReader(module), new List<ulong>(), new Queue<ulong>());
        output.Write(reader.Bytes(ModuleFile.StartBytes).Span);
        while (!reader.IsAtEnd)
        {
            var (kind, content) = ((Section)reader.Byte(), reader.Sized());
            switch (kind)
            {
                case Section.Custom: // Custom sections describe the code as it was.
                    continue;
                case Section.Type:
                    new WasmReader(content).Each(type => parametersByType.Add(CountParameters(type)));
                    break;
                case Section.Function:
                    new WasmReader(content).Each(function => parameters.Enqueue(parametersByType[(int)function.Integer()]));
                    break;
                case Section.Code:
                    content = RewriteCode(new WasmReader(content), parameters);
                    break;
            }
            output.WriteByte((byte)kind);
            WriteSized(output, content.Span);
        }
        return output.ToArray();
    }

    private static ulong CountParameters(WasmReader type)
    {
        type.Byte();
        var count = type.Sized().Length;
        type.Sized();
        return (ulong)count;
    }

    private static byte[] RewriteCode(WasmReader section, Queue<ulong> parameters)
    {
        using var output = new MemoryStream();
        WriteInteger(output, (ulong)parameters.Count);
        section.Each(code => WriteSized(output, RewriteFunction(new WasmReader(code.Sized()), parameters.Dequeue())));
        return output.ToArray();
    }

    private static byte[] RewriteFunction(WasmReader body, ulong parameters)
    {
        using var output = new MemoryStream();
        var scratch = parameters + CopyLocals(body, output);
        Shape? pending = null;
        while (!body.IsAtEnd)
        {
            var start = body.Rest;
            var opcode = PortableModule.ReadInstruction(body);
            if (pending is not null && !IgnoresNaNBits(opcode))
                WriteCanonicalization(output, pending, scratch);
            output.Write(start.Span[..^body.Rest.Length]);
            pending = ShapeOf(opcode);
        }
        return output.ToArray();
    }

    // Adds the scratch locals, and returns the number of the function's own.
    private static ulong CopyLocals(WasmReader body, MemoryStream output)
    {
        var (groups, total) = (body.Integer(), 0UL);
        WriteInteger(output, groups + (ulong)s_scratchTypes.Length);
        for (; groups > 0; groups--)
        {
            var count = body.Integer();
            WriteInteger(output, count);
            output.WriteByte(body.Byte());
            total += count;
        }
        foreach (var type in s_scratchTypes)
            output.Write([1, type]);
        return total;
    }

    // The instructions that can return any NaN: rounding, sqrt, add, sub, mul, div, min, max, and demote or promote.
    private static Shape? ShapeOf(int opcode) => opcode switch
    {
        (>= 0x8D and <= 0x97) or 0xB6 => s_f32,
        (>= 0x9B and <= 0xA5) or 0xBB => s_f64,
        _ => (opcode - PortableModule.Vector) switch
        {
            (>= 0x67 and <= 0x6A) or (>= 0xE3 and <= 0xE9) or 0x5E => s_f32x4,
            0x74 or 0x75 or 0x7A or 0x94 or (>= 0xEF and <= 0xF5) or 0x5F => s_f64x2,
            _ => null,
        },
    };

    // Scalar arithmetic and comparisons consume the top of the stack, and treat all NaNs alike. A vector may be read in other lanes.
    private static bool IgnoresNaNBits(int opcode) =>
        opcode is >= 0x5B and <= 0x66 || (opcode < PortableModule.Vector && ShapeOf(opcode) is not null);

    // x == x ? x : NaN
    private static void WriteCanonicalization(MemoryStream output, Shape shape, ulong scratch)
    {
        WriteLocal(LocalTee);
        output.Write(shape.NaN);
        WriteLocal(LocalGet);
        WriteLocal(LocalGet);
        output.Write(shape.Choose);

        void WriteLocal(byte opcode)
        {
            output.WriteByte(opcode);
            WriteInteger(output, scratch + shape.Scratch);
        }
    }

    private static void WriteSized(MemoryStream output, ReadOnlySpan<byte> bytes)
    {
        WriteInteger(output, (ulong)bytes.Length);
        output.Write(bytes);
    }

    // Unsigned LEB128.
    private static void WriteInteger(MemoryStream output, ulong value)
    {
        for (; value >= 0x80; value >>= 7)
            output.WriteByte((byte)(value | 0x80));
        output.WriteByte((byte)value);
    }

    /// <summary>A type of floating-point result.</summary>
    /// <param name="Scratch">Which scratch local holds the result.</param>
    /// <param name="NaN">The instruction that gives the canonical NaN.</param>
    /// <param name="Choose">The instructions that compare the result with itself, and select.</param>
    private sealed record Shape(ulong Scratch, byte[] NaN, byte[] Choose);
}
