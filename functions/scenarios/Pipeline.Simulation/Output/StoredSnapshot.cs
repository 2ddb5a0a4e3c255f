using Pipeline.Simulation.Grids;
using Pipeline.Simulation.Ranks;
using Pipeline.Storage;

namespace Pipeline.Simulation.Output;

/// <summary>A checkpoint or an output in the files of its hosts. Only their headers are in memory.</summary>
internal sealed class StoredSnapshot
{
    // For all files together. A small snapshot then takes one request for each.
    private const int FirstBytes = 256 << 10;
    private const int MinFirstBytes = 8 << 10;

    private readonly TileFile[] _files;

    private StoredSnapshot(TileFile[] files, CancellationToken ct)
    {
        _files = files;
        Header = Snapshot.Join(files.Select(file => file.Header));
        // A program restores its state synchronously.
        Header.Load = (name, window) => files.SelectMany(file => file.ReadAsync(name, window, ct).ToBlockingEnumerable(ct));
    }

    /// <summary>The snapshot, which fetches the elements of its arrays when they are read.</summary>
    public Snapshot Header { get; }

    /// <inheritdoc cref="TileFile.Ranks"/>
    public int? Ranks => _files[0].Ranks;

    public IReadOnlyList<string> FieldNames => [.. Header.Parts.Select(part => part.Name).Distinct(StringComparer.Ordinal)];

    /// <summary>The rows and columns that all fields have.</summary>
    public Window Shape => Header.Parts.Select(part => part.Window.Whole).Distinct().ToList() is { Count: <= 1 } shapes
        ? shapes.FirstOrDefault() : throw new SimulationException("The fields of an output must all have the same rows and columns.");

    /// <inheritdoc cref="TileFile.OpenAsync"/>
    public static async Task<StoredSnapshot> OpenAsync(IObjectStore store, IReadOnlyList<string> paths, CancellationToken ct)
    {
        var firstBytes = Math.Max(MinFirstBytes, FirstBytes / paths.Count);
        return new StoredSnapshot(await Concurrent.SelectAsync(paths, path => TileFile.OpenAsync(store, path, firstBytes, ct), ct), ct);
    }

    /// <summary>The values of a field in a window, row by row.</summary>
    public async Task<double[]> ReadAsync(string name, Window window, CancellationToken ct)
    {
        var tiles = await Concurrent.SelectAsync(_files, file => file.ReadAsync(name, window, ct).ToListAsync(ct).AsTask(), ct);
        var loaded = new Snapshot();
        loaded.Parts.AddRange(tiles.SelectMany(ofFile => ofFile));
        var values = new double[window.Count];
        new Snapshot.Reader(loaded).Array(name, window, values.AsSpan());
        return values;
    }
}
