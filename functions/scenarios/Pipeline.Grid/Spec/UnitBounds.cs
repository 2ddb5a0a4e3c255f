namespace Pipeline.Grid.Spec;

/// <summary>What a work unit takes, where the spec knows better than the application's estimate. Hosts that have less do not get it.</summary>
/// <param name="Flops">Floating-point operations; null for the application's estimate.</param>
/// <param name="MemoryBytes">Memory at most; null likewise.</param>
/// <param name="DiskBytes">Disk space at most; null likewise.</param>
internal sealed record UnitBounds(double? Flops, long? MemoryBytes, long? DiskBytes)
{
    internal sealed class Fields(SpecTable table)
    {
        private readonly SpecField<double?> _flops = table.Number("flopsBound", 1, 1e24,
            "Floating-point operations per work unit; by default the application's estimate.");
        private readonly SpecField<long?> _memory = table.Size("memoryBound", 1, 1L << 44, "Memory per work unit; by default the application's estimate.");
        private readonly SpecField<long?> _disk = table.Size("diskBound", 1, 1L << 50, "Disk space per work unit; by default the application's estimate.");

        public UnitBounds Read(SpecReader reader) => new(reader.Read(_flops), reader.Read(_memory), reader.Read(_disk));
    }
}
