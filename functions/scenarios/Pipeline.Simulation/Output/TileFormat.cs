using System.Buffers;
using System.Runtime.InteropServices;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Output;

/// <summary>
/// A host's file of a checkpoint or an output: a <see cref="Prefix"/>, a header that lists the parts of arrays, and then the tiles of each
/// part with a checksum after each. The header gives every tile's position, so a reader fetches only those that it needs.
/// </summary>
internal static class TileFormat
{
    public const uint Magic = 0x32534C50; // "PLS2"
    public const int PrefixBytes = 12;

    private const int TileCells = 1 << 14;
    private const int TileWidth = 512;
    private const int BandCells = 1 << 18;

    /// <summary>The tiles of a part, in the order of the file.</summary>
    public static IEnumerable<Window> TilesOf(Window part) => part.Cut(TileCells / WidthOf(part), WidthOf(part));

    /// <summary>Pieces of an array that fit in memory, consist of whole tiles, and have its elements in row-major order.</summary>
    public static IEnumerable<Window> BandsOf(Window whole)
    {
        if (whole.Rows == 1 || whole.IsEmpty) return whole.Cut(1, BandCells);
        var height = TileCells / WidthOf(whole);
        return whole.Cut(height * Math.Max(1, BandCells / height / whole.Columns), whole.Columns);
    }

    public static int BytesOf(Window tile, int elementSize) => checked((tile.Count * elementSize) + sizeof(uint));

    /// <summary>Writes a file straight from the ranks' arrays.</summary>
    /// <param name="stream">Where to.</param>
    /// <param name="header">What the ranks hand over, without data.</param>
    /// <param name="ranks">The number of ranks on all hosts.</param>
    /// <param name="visit">Has them hand it over again.</param>
    public static void Write(Stream stream, Snapshot header, int ranks, Action<IArchive> visit)
    {
        var bytes = SnapshotFormat.Write(header);
        stream.Write(MemoryMarshal.AsBytes([new Prefix(Magic, ranks, bytes.Length)]));
        stream.Write(bytes);
        var expected = new Queue<Snapshot.Part>(header.Parts);
        visit(new TileWriter(stream, expected));
        if (expected.Count > 0) throw Inconsistent(expected.Peek().Name);
    }

    private static int WidthOf(Window part) => part.Rows == 1 ? TileCells : Math.Clamp(part.Columns, 1, TileWidth);

    private static SimulationException Inconsistent(string name) => new(
        $"The program hands over '{name}' differently when it is asked twice.", "State and Output must depend on the rank's state alone.");

    public readonly record struct Prefix(uint Magic, int Ranks, int HeaderBytes);

    private sealed class TileWriter(Stream stream, Queue<Snapshot.Part> expected) : IArchive
    {
        public bool IsRestoring => false;

        public void Array<T>(string name, Window window, Span<T> data, int stride = 0) where T : unmanaged
        {
            if (!expected.TryDequeue(out var part) || (part.Name, part.Window) != (name, window)) throw Inconsistent(name);
            if (stride == 0) stride = window.Width;
            foreach (var tile in TilesOf(window))
            {
                var length = BytesOf(tile, part.ElementSize);
                using var buffer = MemoryPool<byte>.Shared.Rent(length);
                var bytes = buffer.Memory.Span[..length];
                var first = ((tile.Top - window.Top) * stride) + tile.Left - window.Left;
                for (var row = 0; row < tile.Height; row++)
                    data.Slice(first + (row * stride), tile.Width).CopyTo(MemoryMarshal.Cast<byte, T>(bytes)[(row * tile.Width)..]);
                MemoryMarshal.Write(bytes[^sizeof(uint)..], Checksum.Of(bytes[..^sizeof(uint)]));
                stream.Write(bytes);
            }
        }

        public void Value<T>(string name, ref T value) where T : unmanaged
        {
            // The header has it.
        }
    }
}
