using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Splitting;

/// <summary>A file of the container <c>grid</c> with one input, or a bundle of them.</summary>
internal sealed record InputFile(string Path, byte[] Content);

/// <summary>Collects the units of a page, and bundles their small inputs.</summary>
internal sealed class PageBuilder(string jobId)
{
    public const int MaxBundledInputBytes = 64 << 10;
    private const int BundleBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _bundle = new();
    private readonly List<(int Index, int Offset, int Length)> _ranges = [];
    private readonly List<UnitSetup> _units = [];

    /// <summary>The units. They know where their inputs are after <see cref="FinishBundle"/>.</summary>
    public IReadOnlyList<UnitSetup> Units => _units;

    /// <returns>The file to write now, if any.</returns>
    public InputFile? Add(UnitSetup unit, ReadOnlyMemory<byte> input)
    {
        _units.Add(unit);
        if (input.Length > MaxBundledInputBytes)
            return new InputFile(GridFiles.Input(jobId, unit.Name), input.ToArray());
        _ranges.Add((_units.Count - 1, _bundle.WrittenCount, input.Length));
        _bundle.Write(input.Span);
        return _bundle.WrittenCount < BundleBytes ? null : FinishBundle();
    }

    /// <returns>The bundle of the inputs that have no file yet; null if there are none.</returns>
    public InputFile? FinishBundle()
    {
        if (_ranges.Count == 0) return null;
        var content = _bundle.WrittenSpan.ToArray();
        var name = Convert.ToHexStringLower(SHA256.HashData(content), 0, 12);
        foreach (var (index, offset, length) in _ranges)
            _units[index] = _units[index] with { Bundled = new InputRange(name, offset, length) };
        _ranges.Clear();
        _bundle.ResetWrittenCount();
        return new InputFile(GridFiles.InputBundle(jobId, name), content);
    }
}
