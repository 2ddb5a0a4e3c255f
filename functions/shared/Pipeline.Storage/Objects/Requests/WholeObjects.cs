using System.Buffers;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Reads objects that fit into memory: those that the app itself writes, or whose length was looked at before.</summary>
internal static class WholeObjects
{
    /// <summary>Looks up an object that must exist.</summary>
    /// <exception cref="ObjectNotFoundException">There is none.</exception>
    public static async Task<ObjectInfo> GetAsync(this IObjectStore store, string container, string path, CancellationToken ct) =>
        await store.FindAsync(container, path, ct) ?? throw new ObjectNotFoundException(container, path);

    /// <summary>All bytes of an object.</summary>
    /// <exception cref="ObjectNotFoundException">There is none.</exception>
    public static async Task<byte[]> ReadAllAsync(this IObjectStore store, string container, string path, CancellationToken cancellationToken)
    {
        await using var stream = await store.OpenReadAsync(container, path, cancellationToken);
        // A stream need not know its length, and a buffer that doubles would take up to five times the memory of a large object.
        const int ChunkBytes = 1 << 17;
        var (chunks, length) = (new List<byte[]>(), 0);
        while (length == chunks.Count * ChunkBytes)
        {
            chunks.Add(ArrayPool<byte>.Shared.Rent(ChunkBytes));
            var read = await stream.ReadAtLeastAsync(chunks[^1].AsMemory(0, ChunkBytes), ChunkBytes, false, cancellationToken);
            length = read <= Array.MaxLength - length ? length + read : throw new IOException($"{container}/{path} is too large.");
        }
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        foreach (var (index, chunk) in chunks.Index())
        {
            chunk.AsSpan(0, Math.Min(ChunkBytes, length - (index * ChunkBytes))).CopyTo(bytes.AsSpan(index * ChunkBytes));
            ArrayPool<byte>.Shared.Return(chunk);
        }
        return bytes;
    }

    /// <summary>What an object says as JSON.</summary>
    /// <exception cref="ObjectNotFoundException">There is none.</exception>
    /// <exception cref="DamagedObjectException">It is something else.</exception>
    public static async Task<T> ReadJsonAsync<T>(this IObjectStore store, string container, string path, JsonSerializerOptions options, CancellationToken cancellationToken)
    {
        await using var stream = await store.OpenReadAsync(container, path, cancellationToken);
        try
        {
            return await JsonSerializer.DeserializeAsync<T>(stream, options, cancellationToken) ?? throw new JsonException("It is empty.");
        }
        catch (JsonException e)
        {
            throw new DamagedObjectException(container, path, e);
        }
    }

    /// <summary>What an object says as JSON, and the version that says it; null where there is none.</summary>
    /// <exception cref="DamagedObjectException">It is something else.</exception>
    public static async Task<(T Value, string ETag)?> FindJsonAsync<T>(
        this IObjectStore store, string container, string path, JsonSerializerOptions? options, CancellationToken cancellationToken)
    {
        while (await store.FindAsync(container, path, cancellationToken) is { } found)
        {
            var bytes = new byte[found.Length];
            try
            {
                await store.ReadRangeAsync(container, path, 0, bytes, found.ETag, cancellationToken);
                return (JsonSerializer.Deserialize<T>(bytes, options) ?? throw new JsonException("It is empty."), found.ETag);
            }
            catch (JsonException e)
            {
                throw new DamagedObjectException(container, path, e);
            }
            catch (Exception e) when (e is ConditionFailedException or ObjectNotFoundException)
            {
                // It is written right now: read what came.
            }
        }
        return null;
    }

    /// <summary>All bytes of an object; null where there is none.</summary>
    public static Task<byte[]?> TryReadAllAsync(this IObjectStore store, string container, string path, CancellationToken ct) =>
        OrNullAsync(store.ReadAllAsync(container, path, ct));

    /// <summary>An object as JSON with the web's defaults, in one request; null where there is none.</summary>
    /// <exception cref="DamagedObjectException">The object is something else.</exception>
    public static Task<T?> TryReadJsonAsync<T>(this IObjectStore store, string container, string path, CancellationToken ct)
        where T : class => OrNullAsync(store.ReadJsonAsync<T>(container, path, JsonSerializerOptions.Web, ct));

    private static async Task<T?> OrNullAsync<T>(Task<T> reading) where T : class
    {
        try
        {
            return await reading;
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }
}
