using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Rows of a data file that one window, or one commit of rows without windows, has given: what a correction or a replay makes anew.</summary>
/// <param name="Place">The partition of the stream, as <see cref="StreamOrigin.Place"/> has it.</param>
/// <param name="Generation">The generation of the stream; 0 where it is not known.</param>
/// <param name="Start">The window's start, in microseconds since 1970; of rows, when the hub took the last event of the commit.</param>
/// <param name="End">The window's end; of rows, the same as <paramref name="Start"/>.</param>
/// <param name="Rows">How many rows.</param>
/// <param name="Commit">The commit, of rows without windows; null for a window.</param>
internal sealed record SinkPart(string Place, int Generation, long Start, long End, long Rows, long? Commit = null);

/// <summary>Tells which parts of a stream a table's files hold: by what the log says of them, or by the names that streams gave before datasets had logs.</summary>
internal static class SinkParts
{
    /// <summary>Whether a file may hold parts of a stream that begin in a span of time.</summary>
    public static bool MayHold(DeltaAdd file, string stream, long from, long to)
    {
        if (FileOrigin.WriterOf(file) is not null) return FileOrigin.Overlaps(file, stream, from, to);
        var path = DatasetUploads.ShownName(Uri.UnescapeDataString(file.Path));
        return SinkFileName.TryParse(path, out var old) ? old.Stream == stream && old.Start <= to && old.End >= from
            : CompactionFiles.IsCompacted(path) && CompactionFiles.SeriesOf(path) == stream;
    }

    /// <summary>The parts of a file, in the order of its rows.</summary>
    public static async Task<IReadOnlyList<SinkPart>> ReadAsync(IObjectStore store, string dataset, DeltaAdd file, CancellationToken cancellationToken)
    {
        if (FileOrigin.WriterOf(file) is not null) return await FileOrigin.ReadAsync<SinkPart>(store, dataset, file, cancellationToken);
        var path = DatasetUploads.ShownName(DeltaPath.ToObject(dataset, file.Path));
        if (!CompactionFiles.IsCompacted(path)) return await ReadOldAsync(store, dataset, path, DeltaStatistics.Rows(file.Stats) ?? 0, cancellationToken);
        var sources = (await CompactionFiles.ReadAsync<CompactionManifest>(store, CompactionFiles.Manifest(dataset, path), cancellationToken))?.Value.Sources ?? [];
        var found = new List<SinkPart>();
        foreach (var source in sources) found.AddRange(await ReadOldAsync(store, dataset, source.Path, source.Rows, cancellationToken));
        return found;
    }

    // One window, or a commit with a list of its windows beside it, or one without windows.
    private static async Task<IReadOnlyList<SinkPart>> ReadOldAsync(IObjectStore store, string dataset, string path, long rows, CancellationToken cancellationToken)
    {
        if (!SinkFileName.TryParse(path, out var name)) return [new SinkPart("", 0, 0, 0, rows)];
        return await store.FindJsonAsync<List<OutputWindow>>(DatasetFolders.Container, DatasetFolders.OriginsOf(dataset, path), null,
            cancellationToken) is var (windows, _)
            ? [.. windows.Select(w => new SinkPart(name.Place, name.Commit?.Generation ?? 0, w.Start, w.End, w.Rows))]
            : [new SinkPart(name.Place, name.Commit?.Generation ?? 0, name.Start, name.End, rows, name.Commit?.Number)];
    }
}
