using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The store as rooms see it: every opening and writing of what has a policy asks the rules first, and the audit log only
/// grows.</summary>
internal sealed class GovernedStore(IObjectStore inner, ResidencyRules rules) : IObjectStore, IObjectStoreLayer
{
    public IObjectStore Inner => inner;

    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) => inner.FindAsync(container, path, ct);

    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) => inner.ListAsync(container, prefix, ct);

    public async Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        if (GovernedSubject.Of(container, path) is { } subject)
            await rules.EnsureReadAsync(subject, ct);
        return await inner.OpenReadAsync(container, path, ct);
    }

    public async Task<int> ReadRangeAsync(string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        if (GovernedSubject.Of(container, path) is { } subject)
            await rules.EnsureReadAsync(subject, ct);
        return await inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        KeepAudit(container);
        if (GovernedSubject.Of(container, path) is { } subject)
            await rules.EnsureWriteAsync(subject, ct);
        await AuditScope.FlushAsync();
        return await inner.WriteAsync(container, path, content, condition, ct);
    }

    public async Task<bool> DeleteAsync(string container, string path, CancellationToken ct)
    {
        KeepAudit(container);
        await AuditScope.FlushAsync();
        return await inner.DeleteAsync(container, path, ct);
    }

    public string? LocalPath(string container, string path)
    {
        if (inner.LocalPath(container, path) is not { } local)
            return null;
        // Only a store on this machine's own disk has local paths, so that nobody waits for a network here.
        if (GovernedSubject.Of(container, path) is { } subject)
            rules.EnsureReadAsync(subject, CancellationToken.None).AsTask().GetAwaiter().GetResult();
        return local;
    }

    private static void KeepAudit(string container)
    {
        if (container == AuditLog.Container)
            throw new InvalidOperationException("Only the audit log may write to its container.");
    }
}
