using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Writes objects from memory, and objects that other writers may be writing too.</summary>
internal static class ObjectWrites
{
    /// <summary>Writes JSON, whatever the path has.</summary>
    public static Task<ObjectInfo> WriteJsonAsync<T>(
        this IObjectStore store, string container, string path, T value, JsonSerializerOptions? options, CancellationToken ct) =>
        store.WriteAsync(container, path, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, options)), WriteCondition.None, ct);

    /// <summary>Writes JSON with the web's defaults; null if the condition does not hold.</summary>
    public static Task<ObjectInfo?> TryWriteJsonAsync<T>(
        this IObjectStore store, string container, string path, T value, WriteCondition condition, CancellationToken ct) =>
        store.TryWriteAsync(container, path, JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web), condition, ct);

    /// <summary>Writes an object; null if the condition does not hold.</summary>
    public static Task<ObjectInfo?> TryWriteAsync(
        this IObjectStore store, string container, string path, byte[] content, WriteCondition condition, CancellationToken ct) =>
        store.TryWriteAsync(container, path, new MemoryStream(content, writable: false), condition, ct);

    /// <summary>Writes an object; null if the condition does not hold.</summary>
    public static async Task<ObjectInfo?> TryWriteAsync(
        this IObjectStore store, string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        try
        {
            return await store.WriteAsync(container, path, content, condition, ct);
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }

    /// <summary>Writes a task's output, unless another attempt of the task has: later tasks may be reading that output by now.</summary>
    /// <returns>The object that is there.</returns>
    public static async Task<ObjectInfo> CommitAsync(
        this IObjectStore store, string container, string path, Stream content, CancellationToken ct) =>
        await store.TryWriteAsync(container, path, content, WriteCondition.IfAbsent, ct) ?? await store.GetAsync(container, path, ct);

    /// <summary>
    /// Writes or renews an object whose path determines its content, such as one that is named by a checksum. On Blob storage, the first
    /// writer to finish discards the blocks of the other writers, whose content then counts as written.
    /// </summary>
    public static async Task<ObjectInfo> WriteIdenticalAsync(
        this IObjectStore store, string container, string path, Stream content, CancellationToken ct) =>
        await store.TryWriteAsync(container, path, content, WriteCondition.None, ct) ?? await store.FindAsync(container, path, ct)
        ?? throw ConditionFailedException.Changed(container, path);
}
