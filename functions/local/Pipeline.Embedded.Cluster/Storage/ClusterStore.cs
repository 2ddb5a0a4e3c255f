using System.Text.Json;
using Azure.Storage.Blobs;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>The JSON documents that members share, in the container <c>HUB-cluster</c>.</summary>
internal sealed class ClusterStore(BlobServiceClient blobs, string hubName)
{
    private readonly BlobObjectStore _store = new(blobs);
    private readonly ConcurrentLru<(string Path, string ETag), object> _versions = new(4096);

    /// <summary>The container, for leases and metadata.</summary>
    public BlobContainerClient Container { get; } = blobs.GetBlobContainerClient($"{hubName.ToLowerInvariant()}-cluster");

    public IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, CancellationToken cancellationToken) =>
        _store.ListSortedAsync(Container.Name, prefix, cancellationToken);

    /// <summary>Reads a document; null if there is none.</summary>
    /// <exception cref="StorageException">It is corrupt.</exception>
    public async Task<T?> ReadAsync<T>(string path, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await _store.TryReadAllAsync(Container.Name, path, cancellationToken) is { } json
                ? JsonSerializer.Deserialize<T>(json, StoredJson.Options)
                : null;
        }
        catch (JsonException e)
        {
            throw new StorageException($"The blob {Container.Name}/{path} is not valid: {e.Message} Restore or delete it.", e);
        }
    }

    /// <summary>Reads a listed document, without a request if this version was read before.</summary>
    public async Task<T?> ReadAsync<T>(ObjectInfo listed, CancellationToken cancellationToken)
        where T : class
    {
        if (_versions.TryGet((listed.Path, listed.ETag), out var cached))
            return (T)cached;
        var document = await ReadAsync<T>(listed.Path, cancellationToken);
        if (document is not null)
            _versions.AddOrUpdate((listed.Path, listed.ETag), document);
        return document;
    }

    /// <summary>The stored document, or else the given one, which is then stored. Of several concurrent callers, one wins.</summary>
    public async Task<T> GetOrAddAsync<T>(string path, T document, CancellationToken cancellationToken)
        where T : class
    {
        while (true)
        {
            if (await ReadAsync<T>(path, cancellationToken) is { } stored)
                return stored;
            try
            {
                await WriteAsync(path, document, WriteCondition.IfAbsent, cancellationToken);
                return document;
            }
            catch (ConditionFailedException)
            {
                // Another member was first.
            }
        }
    }

    public Task WriteAsync<T>(string path, T document, CancellationToken cancellationToken) =>
        WriteAsync(path, document, WriteCondition.None, cancellationToken);

    public Task DeleteAsync(string path, CancellationToken cancellationToken) =>
        _store.DeleteAsync(Container.Name, path, cancellationToken);

    private async Task WriteAsync<T>(string path, T document, WriteCondition condition, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options));
        await _store.WriteAsync(Container.Name, path, content, condition, cancellationToken);
    }
}
