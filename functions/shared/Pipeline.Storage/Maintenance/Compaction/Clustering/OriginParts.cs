using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Storage;

/// <summary>
/// The <see cref="FileOrigin"/> of rows through a sort. An upload or a stream's window is replaced by its position in a file, so a sorted
/// file has a range of keys, and within it the rows of each part together. A part is identified by its JSON without its number of rows.
/// </summary>
internal static class OriginParts
{
    private const string Rows = nameof(UploadPart.Rows);

    /// <summary>The part of all rows that jobs have written.</summary>
    public static string Untracked { get; } = JsonSerializer.Serialize(new UploadPart(null, 0, 0, 0));

    /// <summary>The parts of a file, in the order of its rows.</summary>
    public static async Task<List<(string Part, long Rows)>> ReadAsync(
        IObjectStore store, string dataset, DeltaAdd file, CancellationToken ct)
    {
        if (UploadOrigin.StreamOf(file) is null)
        {
            return [.. (await UploadOrigin.PartsAsync(store, dataset, file, ct))
                .Select(part => (part.Name is null ? Untracked : JsonSerializer.Serialize(part with { Rows = 0 }), part.Rows))];
        }

        return [.. (await FileOrigin.ReadAsync<JsonObject>(store, dataset, file, ct)).Select(part =>
        {
            var rows = part[Rows]!.GetValue<long>();
            part[Rows] = 0;
            return (part.ToJsonString(), rows);
        })];
    }

    /// <summary>Writes the list of a new file.</summary>
    public static Task WriteAsync(
        IObjectStore store, string dataset, string path, IEnumerable<(string Part, long Rows)> parts, CancellationToken ct)
    {
        var list = parts.Select(part =>
        {
            var json = JsonNode.Parse(part.Part)!;
            json[Rows] = part.Rows;
            return json;
        });
        return store.WriteJsonAsync(DatasetFolders.Container, DatasetFolders.OriginsOf(dataset, path), list, null, ct);
    }

    /// <summary>Tags a new file by its list.</summary>
    public static async Task<DeltaAdd> TagAsync(
        IObjectStore store, string dataset, DeltaAdd file, IReadOnlyList<DeltaAdd> sources, CancellationToken ct) =>
        UploadOrigin.StreamOf(sources[0]) is not null ? FileOrigin.Spanning(file, sources)
            : await UploadOrigin.TagAsync(store, dataset, file, [.. await FileOrigin.ReadAsync<UploadPart>(store, dataset, file, ct)], ct);
}
