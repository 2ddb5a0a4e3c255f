namespace Pipeline.Storage;

/// <summary>
/// A store whose requests are the app's own, whichever user the caller runs for. No grant applies to them, and what they write does not
/// inherit the policies of the caller's data. Residency still applies.
/// </summary>
/// <param name="inner">The guarded store.</param>
/// <param name="flow">The data whose policies the writes inherit; null for none.</param>
internal sealed class AppStore(IObjectStore inner, DataFlow? flow = null)
    : StoreLayer(inner is AppStore other ? other.Inner : inner), IGuardedStore
{
    // The task has completed by the time that it is returned.
    public override string? LocalPath(string container, string path) =>
        SendAsync(() => Task.FromResult(Inner.LocalPath(container, path)), default).GetAwaiter().GetResult();

    public async ValueTask EnsureReadableAsync(string container, string path, CancellationToken ct)
    {
        SwitchContext();
        if (IGuardedStore.Of(Inner) is { } guard) await guard.EnsureReadableAsync(container, path, ct);
    }

    public Task PrefetchAsync(string container, string path, CancellationToken ct) =>
        IGuardedStore.PrefetchAsync(Inner, container, path, ct);

    // The switch ends with the asynchronous method, so the caller keeps its own context. No guard checks a listing.
    protected override async Task<T> SendAsync<T>(Func<Task<T>> request, CancellationToken ct, Stream? content = null)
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
