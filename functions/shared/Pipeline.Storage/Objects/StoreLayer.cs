namespace Pipeline.Storage;

/// <summary>A layer that passes each request to the store beneath it, unless a subclass handles that kind of request itself.</summary>
internal abstract class StoreLayer(IObjectStore inner) : IObjectStore, IObjectStoreLayer, ICopyingStore, IConditionalDeletes
{
    public IObjectStore Inner => inner;

    public virtual Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => inner.FindAsync(container, path, ct), ct);

    public virtual IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
        inner.ListAsync(container, prefix, ct);

    public virtual Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => inner.OpenReadAsync(container, path, ct), ct);

    public virtual Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        SendAsync(() => inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct), ct);

    public virtual Task<ObjectInfo> WriteAsync(
        string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        SendAsync(() => inner.WriteAsync(container, path, content, condition, ct), ct, content);

    public virtual Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct) =>
        SendAsync(() => ObjectCopies.TryCopyAsync(inner, container, source, target, ct), ct);

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => inner.DeleteAsync(container, path, ct), ct);

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        SendAsync(() => inner.DeleteIfMatchAsync(container, path, etag, ct), ct);

    public virtual string? LocalPath(string container, string path) => inner.LocalPath(container, path);

    /// <summary>Surrounds each request but a listing. Only a write has content.</summary>
    protected virtual Task<T> SendAsync<T>(Func<Task<T>> request, CancellationToken ct, Stream? content = null) => request();
}
