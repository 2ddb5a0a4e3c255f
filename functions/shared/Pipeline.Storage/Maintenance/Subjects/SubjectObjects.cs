using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Storage;

/// <summary>
/// Finds and erases somebody in single objects, by their extensions: rows of Parquet files, lines of <c>.jsonl</c>, and in <c>.json</c> the elements of a list
/// or the values in a document.
/// </summary>
public sealed class SubjectObjects(IObjectStore store, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    private const int Attempts = 5;

    // People read them, as they were written.
    private static readonly JsonSerializerOptions s_json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly SubjectFiles _files = new(store, footers, fetcher, time);

    /// <summary>Whether a document names somebody.</summary>
    public static bool Names(JsonElement document, DataSubject subject) => SubjectJson.Names(JsonSerializer.SerializeToNode(document), subject);

    /// <summary>Counts what an object has of somebody, and copies it where somebody takes it.</summary>
    public async Task<long> FindAsync(ObjectInfo file, DataSubject subject, TextWriter? rows, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(file);
        if (file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal))
        {
            var (loaded, schema) = await _files.LoadAsync(file, ct);
            return SubjectSql.For(subject, schema.Columns) is not { } sql ? 0 : rows is null ? await _files.CountAsync(loaded, schema, sql, ct) : await _files.CopyAsync(loaded, schema, sql, rows, ct);
        }

        var found = (await ReadAsync(file, ct)).Items.Where(item => SubjectJson.Names(item, subject)).ToList();
        foreach (var item in rows is null ? [] : found) await rows!.WriteLineAsync(item!.ToJsonString(s_json).AsMemory(), ct);
        return found.Count;
    }

    /// <summary>Counts what a table in text, JSON, Excel or Arrow has of somebody, and copies it where somebody takes it.</summary>
    public Task<long> FindInTextAsync(ObjectInfo file, DataSubject subject, TextWriter? rows, CancellationToken ct) =>
        FindInTextAsync(file, TextOptions.None, subject, rows, ct);

    /// <summary>The same for a file that is read with its table's options.</summary>
    internal async Task<long> FindInTextAsync(
        ObjectInfo file, TextOptions options, DataSubject subject, TextWriter? rows, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(file);
        using var folder = TaskFolder.Create();
        var local = await store.DownloadAsync(file.Container, file.Path, folder.File("original"), ct);
        var (parquet, _) = await TableFile.ConvertAsync(local, file.Path, options, folder, ct);
        return await SubjectFiles.FindLocalAsync(parquet, file.Path, subject, rows, ct);
    }

    /// <summary>Erases somebody from an object.</summary>
    /// <returns>Whether it had anything.</returns>
    public async Task<bool> EraseAsync(ObjectInfo file, DataSubject subject, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await TryEraseAsync(file, subject, ct);
            }
            catch (ConditionFailedException) when (attempt < Attempts)
            {
                if (await store.FindAsync(file.Container, file.Path, ct) is not { } now) return true;
                file = now;
            }
        }
    }

    private async Task<bool> TryEraseAsync(ObjectInfo file, DataSubject subject, CancellationToken ct)
    {
        var condition = WriteCondition.IfMatch(file.ETag);
        if (file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal))
        {
            var (loaded, schema) = await _files.LoadAsync(file, ct);
            if (SubjectSql.For(subject, schema.Columns) is not { } sql || await _files.CountAsync(loaded, schema, sql, ct) == 0) return false;
            await _files.WriteRestAsync(loaded, schema, sql, file.Container, file.Path, condition, ct, evenEmpty: true);
            return true;
        }

        var (items, isLines, isList) = await ReadAsync(file, ct);
        if (!items.Any(item => SubjectJson.Names(item, subject))) return false;
        if (!isLines && !isList)
        {
            SubjectJson.Erase(items[0], subject);
            await WriteAsync(items[0] is JsonValue value && value.TryGetValue<string>(out var text) ? subject.Redact(text) : items[0]!.ToJsonString(s_json));
            return true;
        }

        var left = items.Where(item => !SubjectJson.Names(item, subject)).Select(item => item?.ToJsonString(s_json) ?? "null").ToList();
        if (left.Count == 0) await store.DeleteAsync(file.Container, file.Path, ct);
        else await WriteAsync(isLines ? string.Concat(left.Select(line => line + '\n')) : $"[{string.Join(',', left)}]");
        return true;

        Task<ObjectInfo> WriteAsync(string text) => store.WriteAsync(file.Container, file.Path, new MemoryStream(Encoding.UTF8.GetBytes(text)), condition, ct);
    }

    // What is no JSON counts as a text.
    private async Task<(IReadOnlyList<JsonNode?> Items, bool IsLines, bool IsList)> ReadAsync(ObjectInfo file, CancellationToken ct)
    {
        if (await store.TryReadAllAsync(file.Container, file.Path, ct) is not { } bytes) return ([], false, false);
        var isLines = file.Path.EndsWith(".jsonl", StringComparison.Ordinal);
        var texts = isLines ? Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries) : [Encoding.UTF8.GetString(bytes)];
        var items = texts.Select(Parse).ToList();
        return !isLines && items is [JsonArray list] ? (list.ToList(), false, true) : (items, isLines, false);
    }

    private static JsonNode? Parse(string text)
    {
        try
        {
            return JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return JsonValue.Create(text);
        }
    }
}
