using System.Globalization;
using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The app's store within the <see cref="TaskScope"/> of a lease. The store itself checks the grants of the job's owner.</summary>
internal sealed class TaskObjects(IObjectStore store, RunnerTaskKinds kinds)
{
    private readonly ClassicLru<string, TaskScope> _scopes = new(capacity: 64);

    public async Task<ObjectInfo?> FindAsync(OfferedTask task, string container, string path, CancellationToken ct)
    {
        Ensure((await ScopeAsync(task, ct)).MayRead(container, path), "read", container, path);
        return await store.FindAsync(container, path, ct);
    }

    public async Task<List<ObjectInfo>> ListAsync(OfferedTask task, string container, string prefix, CancellationToken ct)
    {
        Ensure((await ScopeAsync(task, ct)).MayList(container, prefix), "list", container, prefix);
        return await store.ListAsync(container, prefix, ct).ToListAsync(ct);
    }

    public async Task<int> ReadAsync(
        OfferedTask task, string container, string path, long offset, Memory<byte> buffer, string? etag, CancellationToken ct)
    {
        var scope = await ScopeAsync(task, ct);
        var pinned = scope.VersionOf(container, path);
        Ensure(scope.MayRead(container, path) && (etag is null || pinned is null || etag == pinned), "read", container, path);
        return await store.ReadRangeAsync(container, path, offset, buffer, pinned ?? etag, ct);
    }

    public async Task<ObjectInfo> WriteAsync(
        OfferedTask task, string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        var scope = await ScopeAsync(task, ct);
        Ensure(scope.MayCreate(container, path), "write", container, path);
        if (condition.MustBeAbsent || scope.MayWrite(container, path))
            return await store.WriteAsync(container, path, content, condition, ct);
        // A repeated request finds the blob of its first attempt.
        return await store.CommitAsync(container, path, content, ct);
    }

    /// <summary>Stores a part of a large blob in the job's folder, until <see cref="JoinAsync"/>.</summary>
    public async Task AddPartAsync(
        OfferedTask task, string container, string path, string upload, int part, Stream content, CancellationToken ct)
    {
        Ensure((await ScopeAsync(task, ct)).MayCreate(container, path), "write", container, path);
        await store.WriteIdenticalAsync(JobFiles.Container, PartOf(task, upload, part), content, ct);
    }

    /// <summary>Writes a blob from its parts. They stay until <see cref="DeletePartsAsync"/>, for a repeated request.</summary>
    public async Task<ObjectInfo> JoinAsync(
        OfferedTask task, string container, string path, string upload, int parts, WriteCondition condition, CancellationToken ct)
    {
        await using var content = new Parts(store, task, upload, parts);
        return await WriteAsync(task, container, path, content, condition, ct);
    }

    public Task DeletePartsAsync(OfferedTask task, string upload, CancellationToken ct) =>
        store.DeleteAllAsync(store.ListAsync(JobFiles.Container, FolderOf(task, upload), ct), ct);

    public async Task<bool> DeleteAsync(OfferedTask task, string container, string path, CancellationToken ct)
    {
        Ensure((await ScopeAsync(task, ct)).MayWrite(container, path), "delete", container, path);
        return await store.DeleteAsync(container, path, ct);
    }

    private static string FolderOf(OfferedTask task, string upload) => $"{task.JobId}/parts/{task.Id}-{Fingerprint.Of(upload)}/";

    private static string PartOf(OfferedTask task, string upload, int part) =>
        string.Create(CultureInfo.InvariantCulture, $"{FolderOf(task, upload)}{part:D6}.bin");

    private static void Ensure(bool isAllowed, string action, string container, string path)
    {
        if (!isAllowed)
            throw new DataPolicyException(PoolRules.ScopeRule, $"this task may not {action} '{container}/{path}'.");
    }

    // A plan never changes, and the id of an offer is derived from its run.
    private async Task<TaskScope> ScopeAsync(OfferedTask task, CancellationToken ct)
    {
        if (!_scopes.TryGet(task.Id, out var scope))
            _scopes.AddOrUpdate(task.Id, scope = await kinds.Of(task.Activity).ScopeAsync(task.Input, ct));
        return scope;
    }

    private sealed class Parts(IObjectStore store, OfferedTask task, string upload, int count) : Storage.JoinedStream(count)
    {
        protected override Task<Stream> OpenAsync(int part, CancellationToken ct) =>
            store.OpenReadAsync(JobFiles.Container, PartOf(task, upload, part), ct);
    }
}
