using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Grid.Browsers;

/// <summary>
/// Checks that a module stays within the part of WebAssembly 2.0 that gives the same result in browsers as in the native client. The
/// page's <c>instructions.js</c> decodes the same instructions. This is no validation: an invalid module fails on every host.
/// </summary>
internal static class PortableModule
{
    // Browsers accept functions of 7.6 MB and 50,000 locals. The page's canonicalisation of NaNs adds to both.
    private const int MaxFunctionBytes = 1 << 20;
    private const ulong MaxLocals = 48_000;
    private const byte FunctionType = 0x60;
    private const ulong EmptyBlock = 0x40;

    /// <summary>Added to the opcodes of vector instructions, which follow a prefix.</summary>
    public const int Vector = 0x100;

    public enum Section { Custom = 0, Type = 1, Import = 2, Function = 3, Memory = 5, Start = 8, Code = 10, Tag = 13 }

    /// <summary>Why browsers cannot run the module; null if they can.</summary>
    public static string? Obstacle(ReadOnlyMemory<byte> module)
    {
        try
        {
            var reader = new WasmReader(module);
            reader.Bytes(ModuleFile.StartBytes);
            while (!reader.IsAtEnd)
                CheckSection((Section)reader.Byte(), new WasmReader(reader.Sized()));
            return null;
        }
        catch (NotSupportedException e)
        {
            return $"the module uses {e.Message}";
        }
        catch (InvalidDataException)
        {
            return "the module is corrupt";
        }
    }

    private static void CheckSection(Section kind, WasmReader section)
    {
        switch (kind)
        {
            case Section.Type:
                section.Each(CheckType);
                break;
            case Section.Import:
                section.Each(CheckImport);
                break;
            case Section.Memory:
                Require(section.Integer() == 1 && section.Byte() <= 1, "shared, 64-bit or several memories");
                break;
            case Section.Code:
                section.Each(code => CheckFunction(code.Sized()));
                break;
            case Section.Start:
                throw new NotSupportedException("a start section");
            case Section.Tag:
                throw new NotSupportedException("exception handling");
        }
    }

    private static void CheckType(WasmReader type)
    {
        Require(type.Byte() == FunctionType, "garbage collection");
        type.Each(parameter => CheckValueType(parameter.Byte()));
        type.Each(result => CheckValueType(result.Byte()));
    }

    // v128, f64, f32, i64 and i32.
    private static void CheckValueType(ulong type) => Require(type is >= 0x7B and <= 0x7F, "references as values");

    private static void CheckImport(WasmReader import)
    {
        var isWasi = import.Sized().Span.SequenceEqual("wasi_snapshot_preview1"u8);
        import.Sized();
        Require(isWasi && import.Byte() == 0, "imports other than the functions of WASI preview 1");
        import.Integer();
    }

    private static void CheckFunction(ReadOnlyMemory<byte> bytes)
    {
        Require(bytes.Length <= MaxFunctionBytes, "a function of more than 1 MB");
        var (body, locals) = (new WasmReader(bytes), 0UL);
        body.Each(group =>
        {
            locals += group.Integer();
            CheckValueType(group.Byte());
        });
        Require(locals <= MaxLocals, "a function with more than 48,000 locals");
        while (!body.IsAtEnd)
            ReadInstruction(body);
    }

    /// <summary>Reads an instruction with its immediates, and returns its opcode.</summary>
    /// <exception cref="NotSupportedException">The instruction is not portable.</exception>
    public static int ReadInstruction(WasmReader code)
    {
        var opcode = code.Byte();
        switch (opcode)
        {
            case 0x00 or 0x01 or 0x05 or 0x0B or 0x0F or 0x1A or 0x1B or (>= 0x45 and <= 0xC4): // no immediates
                break;
            case >= 0x02 and <= 0x04: // block, loop, if
                CheckBlockType(code);
                break;
            case 0x0C or 0x0D or 0x10 or (>= 0x20 and <= 0x24) or (>= 0x3F and <= 0x42): // an index or an integer constant
                code.Integer();
                break;
            case 0x11 or (>= 0x28 and <= 0x3E): // call_indirect, loads, stores
                code.SkipIntegers(2);
                break;
            case 0x0E: // br_table
                code.SkipIntegers(code.Integer() + 1);
                break;
            case 0x1C: // select with types
                code.Each(type => CheckValueType(type.Byte()));
                break;
            case 0x43:
                code.Bytes(sizeof(float));
                break;
            case 0x44:
                code.Bytes(sizeof(double));
                break;
            case 0xFC:
                CheckBulkInstruction(code);
                break;
            case 0xFD:
                return Vector + ReadVectorInstruction(code);
            case 0x12 or 0x13:
                throw new NotSupportedException("tail calls");
            case 0xFE:
                throw new NotSupportedException("atomic instructions");
            default:
                throw new NotSupportedException($"the instruction 0x{opcode:X2}");
        }
        return opcode;
    }

    // Empty, a value type, or the index of a function type.
    private static void CheckBlockType(WasmReader code)
    {
        var first = code.Byte();
        if (first >= 0x80)
            code.Integer();
        else if (first > EmptyBlock)
            CheckValueType(first);
    }

    private static void CheckBulkInstruction(WasmReader code) => code.SkipIntegers(code.Integer() switch
    {
        <= 7 => 0, // saturating conversions
        9 or 11 => 1, // data.drop, memory.fill
        8 or 10 => 2, // memory.init, memory.copy
        var other => throw new NotSupportedException($"the instruction 0xFC {other}"),
    });

    private static int ReadVectorInstruction(WasmReader code)
    {
        var opcode = code.Integer();
        Require(opcode <= 0xFF, "relaxed SIMD, whose results depend on the processor");
        if (opcode is <= 0x0B or (>= 0x54 and <= 0x5D)) // loads, stores
            code.SkipIntegers(2);
        if (opcode is 0x0C or 0x0D) // v128.const, i8x16.shuffle
            code.Bytes(16);
        if (opcode is (>= 0x15 and <= 0x22) or (>= 0x54 and <= 0x5B)) // a lane
            code.Byte();
        return (int)opcode;
    }

    private static void Require(bool isPortable, string feature)
    {
        if (!isPortable)
            throw new NotSupportedException(feature);
    }
}
