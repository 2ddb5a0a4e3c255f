using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Storage;

/// <summary>
/// Where the rows of a data file come from, for writers that make some of them anew: the log names the writer and a span, and a list beside the data
/// (<c>_windows/FILE.json</c>) tells the parts of the file in the order of their rows.
/// </summary>
internal static class FileOrigin
{
    private const string Writer = "pipeline.writer";
    private const string From = "pipeline.from";
    private const string To = "pipeline.to";

    /// <summary>The writer of a file; null where none looks after it.</summary>
    public static string? WriterOf(DeltaAdd file) => file.Tags?.GetValueOrDefault(Writer);

    /// <summary>Whether a file has rows of a writer within a span.</summary>
    public static bool Overlaps(DeltaAdd file, string writer, long from, long to) =>
        WriterOf(file) == writer && Number(file.Tags, From) <= to && Number(file.Tags, To) >= from;

    /// <summary>Whether the origin of a file's rows must be carried over when some of them are removed.</summary>
    public static bool IsTracked(DeltaAdd file) => WriterOf(file) is not null || UploadOrigin.NameOf(file) is not null;

    /// <summary>Says of a new file where its rows come from.</summary>
    public static async Task<DeltaAdd> TagAsync<T>(
        IObjectStore store, string dataset, DeltaAdd file, string writer, long from, long to, IReadOnlyList<T> parts, CancellationToken ct)
    {
        var path = DatasetFolders.OriginsOf(dataset, DeltaPath.ToObject(dataset, file.Path));
        await store.WriteJsonAsync(DatasetFolders.Container, path, parts, null, ct);
        return Tagged(file, writer, from, to);
    }

    /// <summary>Tags a file that has its list already, and rows of some files of one stream.</summary>
    public static DeltaAdd Spanning(DeltaAdd file, IReadOnlyList<DeltaAdd> sources) =>
        Tagged(file, WriterOf(sources[0])!, sources.Min(s => Number(s.Tags, From)), sources.Max(s => Number(s.Tags, To)));

    /// <summary>The parts of a file that has a writer.</summary>
    public static async Task<IReadOnlyList<T>> ReadAsync<T>(IObjectStore store, string dataset, DeltaAdd file, CancellationToken ct)
    {
        var path = DatasetFolders.OriginsOf(dataset, DeltaPath.ToObject(dataset, file.Path));
        return await store.FindJsonAsync<List<T>>(DatasetFolders.Container, path, null, ct) is var (parts, _)
            ? parts
            : throw new StorageException(
                $"'{path}' is missing; it records where the rows of '{file.Path}' come from. Restore it from a backup.");
    }

    /// <summary>Says of a file that several have become where its rows come from.</summary>
    public static async Task<DeltaAdd> JoinAsync(IObjectStore store, string dataset, DeltaAdd file, IReadOnlyList<DeltaAdd> sources, CancellationToken ct)
    {
        if (UploadOrigin.StreamOf(sources[0]) is not { } writer) return await UploadOrigin.JoinAsync(store, dataset, file, sources, ct);
        var parts = new List<JsonElement>();
        foreach (var source in sources) parts.AddRange(await ReadAsync<JsonElement>(store, dataset, source, ct));
        return await TagAsync(store, dataset, file, writer, sources.Min(s => Number(s.Tags, From)), sources.Max(s => Number(s.Tags, To)), parts, ct);
    }

    /// <summary>Says where the rows of a file come from that was made of another one without some rows.</summary>
    /// <param name="store">Where the table is.</param>
    /// <param name="dataset">The table.</param>
    /// <param name="file">The new file.</param>
    /// <param name="source">The other one.</param>
    /// <param name="without">The numbers of the rows that it lacks, ascending.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<DeltaAdd> CutAsync(IObjectStore store, string dataset, DeltaAdd file, DeltaAdd source, IReadOnlyList<long> without, CancellationToken ct)
    {
        const string Rows = "Rows";
        if (UploadOrigin.StreamOf(source) is null) return await UploadOrigin.CutAsync(store, dataset, file, source, without, ct);
        var (parts, next, end) = (await ReadAsync<JsonObject>(store, dataset, source, ct), 0, 0L);
        foreach (var part in parts)
        {
            var rows = part[Rows]!.GetValue<long>();
            end += rows;
            for (; next < without.Count && without[next] < end; next++) rows--;
            part[Rows] = rows;
        }

        return await TagAsync(store, dataset, file, WriterOf(source)!, Number(source.Tags, From), Number(source.Tags, To), parts, ct);
    }

    /// <summary>Says of a file that another has become, row for row, where its rows come from.</summary>
    public static async Task<DeltaAdd> MoveAsync(IObjectStore store, string dataset, DeltaAdd file, DeltaAdd source, CancellationToken ct) =>
        WriterOf(source) is null ? file : await JoinAsync(store, dataset, file, [source], ct);

    private static DeltaAdd Tagged(DeltaAdd file, string writer, long from, long to) => file with
    {
        Tags = new Dictionary<string, string?>
        {
            [Writer] = writer,
            [From] = from.ToString(CultureInfo.InvariantCulture),
            [To] = to.ToString(CultureInfo.InvariantCulture),
        },
    };

    private static long Number(IReadOnlyDictionary<string, string?>? tags, string tag) => long.Parse(tags?.GetValueOrDefault(tag) ?? "0", CultureInfo.InvariantCulture);
}
