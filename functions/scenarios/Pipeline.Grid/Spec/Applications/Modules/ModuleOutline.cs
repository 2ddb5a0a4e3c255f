using System.Text;
using Pipeline.Grid.Browsers;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>What a module's sections say of how the module will run. Reading stops silently at what is not understood: an invalid module
/// fails with the engine's own message.</summary>
internal sealed class ModuleOutline
{
    private const string Wasi = "wasi_snapshot_preview1";
    private const int PageBytes = 1 << 16;
    private const byte I32Const = 0x41;

    private string? _foreignImport;
    private bool _hasEntryPoint;
    private bool _hasSharedMemory;
    private ulong _initialPages;
    private ulong? _stackTop;
    private ulong? _dataStart;
    private bool _isComplete;

    private enum Section { Import = 2, Memory = 5, Global = 6, Export = 7, Data = 11 }

    /// <summary>Whether a stack overflow would overwrite the module's data instead of trapping.</summary>
    public bool HasStackAboveData => _stackTop > _dataStart;

    private long InitialBytes => long.CreateSaturating((UInt128)_initialPages * PageBytes);

    public static ModuleOutline Read(ReadOnlyMemory<byte> module)
    {
        var (outline, reader) = (new ModuleOutline(), new WasmReader(module));
        try
        {
            reader.Bytes(ModuleFile.StartBytes);
            while (!reader.IsAtEnd)
                outline.ReadSection((Section)reader.Byte(), new WasmReader(reader.Sized()));
            outline._isComplete = true;
        }
        catch (InvalidDataException)
        {
            // See the class.
        }
        return outline;
    }

    /// <summary>Why the module would fail on every host, as a sentence; null if no reason is known.</summary>
    /// <param name="memoryBound">The memory of a work unit.</param>
    public string? Obstacle(long memoryBound)
    {
        if (_foreignImport is not null)
            return $"The module imports '{_foreignImport}', but hosts give only the functions of WASI preview 1. Link all that it needs.";
        if (_hasSharedMemory)
            return "The module uses threads, which hosts do not have. Build it without -pthread.";
        if (InitialBytes > memoryBound)
            return $"The module starts with {ByteSize.Format(InitialBytes)} of memory. Raise memoryBound.";
        return _isComplete && !_hasEntryPoint
            ? "The module has no function '_start': build it as a program for WASI preview 1, not as a library."
            : null;
    }

    private void ReadSection(Section kind, WasmReader section)
    {
        switch (kind)
        {
            case Section.Import:
                section.Each(ReadImport);
                break;
            case Section.Memory when section.Integer() > 0:
                (_hasSharedMemory, _initialPages) = ((section.Byte() & 2) != 0, section.Integer());
                break;
            case Section.Export:
                section.Each(ReadExport);
                break;
            // LLVM's first global is the stack pointer: a mutable i32.
            case Section.Global when section.Integer() > 0 && section.Bytes(3).Span is [0x7F, 1, I32Const]:
                _stackTop = section.Integer();
                break;
            case Section.Data when section.Integer() > 0 && section.Bytes(2).Span is [0, I32Const]:
                _dataStart = section.Integer();
                break;
        }
    }

    private void ReadImport(WasmReader import)
    {
        var (module, name) = (Text(import.Sized()), Text(import.Sized()));
        if (module != Wasi || import.Byte() != 0)
        {
            _foreignImport = $"{module}.{name}";
            throw new InvalidDataException("The other kinds of imports are not read.");
        }
        import.Integer();
    }

    private void ReadExport(WasmReader export)
    {
        _hasEntryPoint |= export.Sized().Span.SequenceEqual("_start"u8);
        export.SkipIntegers(2);
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span[..Math.Min(bytes.Length, 100)]);
}
