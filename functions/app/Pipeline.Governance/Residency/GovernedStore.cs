using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The store as rooms see it: every opening and writing of what has a policy asks the rules first, and the audit log only
/// grows.</summary>
internal sealed class GovernedStore(IObjectStore inner, ResidencyRules rules)
    : IObjectStore, IObjectStoreLayer, IGrantingStore, ICopyingStore, IConditionalDeletes
{
    public IObjectStore Inner => inner;

    public DataAccess Access => rules.Access;

    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) => inner.FindAsync(container, path, ct);

    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) => inner.ListAsync(container, prefix, ct);

    public async Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        if (GovernedSubject.Of(container, path) is { } subject)
            await EnsureReadAsync(subject, path, ct);
        return await inner.OpenReadAsync(container, path, ct);
    }

    public async Task<int> ReadRangeAsync(string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        if (GovernedSubject.Of(container, path) is { } subject)
            await EnsureReadAsync(subject, path, ct);
        return await inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        await BeforeWriteAsync(container, path, ct);
        var written = await inner.WriteAsync(container, path, content, condition, ct);
        Access.AfterChange(container, path);
        return written;
    }

    public async Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct)
    {
        await EnsureReadableAsync(container, source, ct);
        await BeforeWriteAsync(container, target, ct);
        var isCopied = await ObjectCopies.TryCopyAsync(inner, container, source, target, ct);
        Access.AfterChange(container, target);
        return isCopied;
    }

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        DeleteAsync(container, path, () => inner.DeleteAsync(container, path, ct));

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        DeleteAsync(container, path, () => inner.DeleteIfMatchAsync(container, path, etag, ct));

    public string? LocalPath(string container, string path)
    {
        if (inner.LocalPath(container, path) is not { } local)
            return null;
        // Only a store on this machine's own disk has local paths, so that nobody waits for a network here.
        if (GovernedSubject.Of(container, path) is { } subject)
            EnsureReadAsync(subject, path, CancellationToken.None).AsTask().GetAwaiter().GetResult();
        return local;
    }

    public ValueTask EnsureReadableAsync(string container, string path, CancellationToken ct) =>
        GovernedSubject.Of(container, path) is { } subject ? EnsureReadAsync(subject, path, ct) : ValueTask.CompletedTask;

    public Task PrefetchAsync(string container, string path, CancellationToken ct) =>
        GovernedSubject.Of(container, path) is { } subject ? rules.PrefetchAsync(subject, ct) : Task.CompletedTask;

    private async Task<bool> DeleteAsync(string container, string path, Func<Task<bool>> delete)
    {
        KeepAudit(container);
        await AuditScope.FlushAsync();
        var existed = await delete();
        Access.AfterChange(container, path);
        return existed;
    }

    private async ValueTask BeforeWriteAsync(string container, string path, CancellationToken ct)
    {
        KeepAudit(container);
        if (GovernedSubject.Of(container, path) is { } subject)
        {
            if (!subject.IsOfJob && NeedsGrant(subject, path))
                await Access.EnsureFileAsync(subject.Name, Privilege.Modify, ct);
            await rules.EnsureWriteAsync(subject, ct);
        }

        await AuditScope.FlushAsync();
    }

    private async ValueTask EnsureReadAsync(GovernedSubject subject, string path, CancellationToken ct)
    {
        if (NeedsGrant(subject, path))
            await Access.EnsureFileAsync(subject.Name, Privilege.Select, ct);
        await rules.EnsureReadAsync(subject, ct);
    }

    // Logs, settings and definitions are read to resolve names, before the admission. Routes guard what is kept aside.
    private static bool NeedsGrant(GovernedSubject subject, string path) =>
        !subject.IsAside && AccessContext.Current is { IsOperator: false } && subject.Name != DataUse.Result(DataFlow.Current?.JobId ?? "")
        && path.Split('/', 3) is not [_, ['_', ..], ..];

    private static void KeepAudit(string container)
    {
        if (container == AuditLog.Container)
            throw new InvalidOperationException("Only the audit log may write to its container.");
    }
}
