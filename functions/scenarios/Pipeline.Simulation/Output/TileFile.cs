using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Pipeline.Jobs;
using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Running;
using Pipeline.Storage;

namespace Pipeline.Simulation.Output;

/// <summary>Reads a blob in the <see cref="TileFormat"/> by ranges. One that version 1.4 or earlier wrote is read whole.</summary>
internal sealed class TileFile
{
    private const int MaxHeaderBytes = 256 << 20;
    private const int TilesPerBatch = 64;

    private readonly IObjectStore _store;
    private readonly string _path;
    private readonly List<long> _offsets = [];
    private ReadOnlyMemory<byte> _start;

    private TileFile(IObjectStore store, string path) => (_store, _path) = (store, path);

    public Snapshot Header { get; private set; } = new();

    /// <summary>The number of ranks on all hosts that wrote it; null for a file without tiles, whose header has the data.</summary>
    public int? Ranks { get; private set; }

    /// <summary>Reads the header, and as many tiles as lie within the first bytes.</summary>
    /// <exception cref="LostException">It is missing or corrupt.</exception>
    public static async Task<TileFile> OpenAsync(IObjectStore store, string path, int firstBytes, CancellationToken ct)
    {
        var file = new TileFile(store, path);
        file._start = await file.FetchAsync(0, firstBytes, ct);
        await file.ReadHeaderAsync(ct);
        return file;
    }

    /// <summary>The tiles of an array that overlap a window.</summary>
    /// <exception cref="LostException">One is missing or corrupt.</exception>
    public async IAsyncEnumerable<Snapshot.Part> ReadAsync(string name, Window window, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var (index, part) in Header.Parts.Index())
        {
            if (part.Name != name || part.Window.Intersect(window).IsEmpty) continue;
            if (Ranks is null)
            {
                yield return part;
                continue;
            }

            foreach (var batch in Locate(part, _offsets[index]).Where(tile => !tile.Window.Intersect(window).IsEmpty).Chunk(TilesPerBatch))
            {
                var runs = await Concurrent.SelectAsync(Adjacent(batch), run => ReadRunAsync(part, run, ct), ct);
                foreach (var tile in runs.SelectMany(run => run)) yield return tile;
            }
        }
    }

    private static IEnumerable<Tile> Locate(Snapshot.Part part, long offset)
    {
        foreach (var window in TileFormat.TilesOf(part.Window))
        {
            var tile = new Tile(window, offset, offset + TileFormat.BytesOf(window, part.ElementSize));
            offset = tile.End;
            yield return tile;
        }
    }

    private static List<List<Tile>> Adjacent(Tile[] tiles)
    {
        var runs = new List<List<Tile>>();
        foreach (var tile in tiles)
        {
            if (runs.Count == 0 || runs[^1][^1].End != tile.Start) runs.Add([]);
            runs[^1].Add(tile);
        }

        return runs;
    }

    private async Task ReadHeaderAsync(CancellationToken ct)
    {
        if (!MemoryMarshal.TryRead(_start.Span, out TileFormat.Prefix prefix) || prefix.Magic != TileFormat.Magic)
        {
            Header = SnapshotFormat.Read(await _store.TryReadAsync(_path, ct) ?? []) ?? throw Corrupt();
            return;
        }

        if ((uint)prefix.HeaderBytes > MaxHeaderBytes) throw Corrupt();
        long offset = TileFormat.PrefixBytes + prefix.HeaderBytes;
        Header = SnapshotFormat.Read((await ReadExactlyAsync(TileFormat.PrefixBytes, offset, ct)).ToArray()) ?? throw Corrupt();
        Ranks = prefix.Ranks;
        foreach (var part in Header.Parts)
        {
            _offsets.Add(offset);
            offset += Locate(part, 0).LastOrDefault().End;
        }
    }

    private async Task<List<Snapshot.Part>> ReadRunAsync(Snapshot.Part part, List<Tile> run, CancellationToken ct)
    {
        var bytes = await ReadExactlyAsync(run[0].Start, run[^1].End, ct);
        return run.ConvertAll(tile =>
        {
            var stored = bytes.Slice((int)(tile.Start - run[0].Start), (int)(tile.End - tile.Start));
            var data = stored[..^sizeof(uint)];
            var isIntact = Checksum.Of(data.Span) == MemoryMarshal.Read<uint>(stored.Span[data.Length..]);
            return isIntact ? part with { Window = tile.Window, Data = data } : throw Corrupt();
        });
    }

    private async Task<ReadOnlyMemory<byte>> ReadExactlyAsync(long start, long end, CancellationToken ct)
    {
        var bytes = end <= _start.Length ? _start[(int)start..(int)end] : await FetchAsync(start, (int)(end - start), ct);
        return bytes.Length == end - start ? bytes : throw Corrupt();
    }

    private async Task<ReadOnlyMemory<byte>> FetchAsync(long offset, int length, CancellationToken ct)
    {
        try
        {
            var bytes = GC.AllocateUninitializedArray<byte>(length);
            return bytes.AsMemory(0, await _store.ReadRangeAsync(JobFiles.Container, _path, offset, bytes, null, ct));
        }
        catch (ObjectNotFoundException)
        {
            throw Corrupt();
        }
    }

    private LostException Corrupt() => new($"{JobFiles.Container}/{_path} is missing or corrupt.", checkpoint: true);

    private readonly record struct Tile(Window Window, long Start, long End);
}
