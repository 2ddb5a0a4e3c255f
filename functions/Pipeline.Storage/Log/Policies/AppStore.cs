namespace Pipeline.Storage;

/// <summary>
/// A store whose requests are the app's own, whichever user the caller runs for. No grant applies to them, and what they write does not
/// inherit the policies of the caller's data. Residency still applies.
/// </summary>
/// <param name="inner">The guarded store.</param>
/// <param name="flow">The data whose policies the writes inherit; null for none.</param>
internal sealed class AppStore(IObjectStore inner, DataFlow? flow = null)
    : IObjectStore, IObjectStoreLayer, IGuardedStore, ICopyingStore, IConditionalDeletes
{
    public IObjectStore Inner { get; } = inner is AppStore other ? other.Inner : inner;

    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => Inner.FindAsync(container, path, ct));

    // No guard checks a listing.
    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
        Inner.ListAsync(container, prefix, ct);

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => Inner.OpenReadAsync(container, path, ct));

    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        SendAsync(() => Inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct));

    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        SendAsync(() => Inner.WriteAsync(container, path, content, condition, ct));

    public Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct) =>
        SendAsync(() => ObjectCopies.TryCopyAsync(Inner, container, source, target, ct));

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        SendAsync(() => Inner.DeleteAsync(container, path, ct));

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        SendAsync(() => Inner.DeleteIfMatchAsync(container, path, etag, ct));

    // The task has completed by the time that it is returned.
    public string? LocalPath(string container, string path) =>
        SendAsync(() => Task.FromResult(Inner.LocalPath(container, path))).GetAwaiter().GetResult();

    public async ValueTask EnsureReadableAsync(string container, string path, CancellationToken ct)
    {
        SwitchContext();
        if (IGuardedStore.Of(Inner) is { } guard) await guard.EnsureReadableAsync(container, path, ct);
    }

    public Task PrefetchAsync(string container, string path, CancellationToken ct) =>
        IGuardedStore.PrefetchAsync(Inner, container, path, ct);

    // The switch ends with the asynchronous method, so the caller keeps its own context.
    private async Task<T> SendAsync<T>(Func<Task<T>> request)
    {
        SwitchContext();
        return await request();
    }

    private void SwitchContext()
    {
        AccessContext.Leave();
        DataFlow.Enter(flow);
    }
}
