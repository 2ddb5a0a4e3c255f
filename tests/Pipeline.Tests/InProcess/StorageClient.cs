using System.Runtime.CompilerServices;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.InProcess;

/// <summary>One host's client of the <see cref="SimulatedStorage"/>. Once the host is killed, it sends and receives nothing.</summary>
internal sealed class StorageClient(SimulatedStorage account, int host, CancellationToken killed)
    : IObjectStore, IFolderStore, IHierarchicalStore, ICopyingStore, IConditionalDeletes
{
    private readonly MemoryStore _objects = account.Objects;

    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
        SendAsync("HEAD", container, path, () => _objects.FindAsync(container, path, ct));

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var listed = await SendAsync("LIST", container, prefix, () => _objects.ListAsync(container, prefix, ct).ToListAsync(ct).AsTask());
        foreach (var found in listed.OrderBy(one => account.IsDataLake ? one.Path.Replace('/', '\0') : one.Path, StringComparer.Ordinal))
            yield return found;
    }

    public Task<List<string>> ListFoldersAsync(string container, string prefix, CancellationToken ct) =>
        SendAsync("LIST", container, prefix, async () =>
        {
            var kept = FoldersOf(container).Where(name => !name.Contains('/') && name.StartsWith(prefix, StringComparison.Ordinal));
            return kept.Union(await _objects.ListFoldersAsync(container, prefix, ct)).ToList();
        });

    public Task<bool> HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        SendAsync("LIST", container, folder, () => _objects.HasObjectsAsync(container, folder, ct));

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        SendAsync("GET", container, path, () => _objects.OpenReadAsync(container, path, ct), content => content.Length);

    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        SendAsync("GET", container, path, () => _objects.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct), count => count);

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        using var body = new MemoryStream();
        await content.CopyToAsync(body, ct);
        return await SendAsync("PUT", container, path, () =>
        {
            body.Position = 0;
            return StoreAsync(container, path, body, condition);
        }, written => written.Length);
    }

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        SendAsync("DELETE", container, path, () => _objects.DeleteAsync(container, path, ct));

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        SendAsync("DELETE", container, path, () => _objects.DeleteIfMatchAsync(container, path, etag, ct));

    public async Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct)
    {
        return await SendAsync("COPY", container, target, CopyAsync, copy => copy?.Length ?? 0) is not null;

        async Task<ObjectInfo?> CopyAsync() => await _objects.TryReadAllAsync(container, source, default) is { } content
            ? await StoreAsync(container, target, new MemoryStream(content), WriteCondition.None) : null;
    }

    public Task<List<string>> ListEmptyFoldersAsync(string container, CancellationToken ct) => SendAsync("LIST", container, "", () =>
        Task.FromResult(FoldersOf(container).Except(_objects.Paths(container).SelectMany(EmptyFolders.Above)).ToList()));

    public Task DeleteFolderAsync(string container, string path, CancellationToken ct) => SendAsync("DELETE", container, path, async () =>
        !await _objects.HasObjectsAsync(container, $"{path}/", ct)
        && !FoldersOf(container).Any(other => other.StartsWith($"{path}/", StringComparison.Ordinal))
        && account.Folders.TryRemove((container, path), out _));

    public string? LocalPath(string container, string path)
    {
        ObjectName.CheckPath(path);
        return null;
    }

    private IEnumerable<string> FoldersOf(string container) =>
        account.Folders.Keys.Where(folder => folder.Container == container).Select(folder => folder.Name);

    // Its sender cannot call back a request that is on its way.
    private Task<ObjectInfo> StoreAsync(string container, string path, Stream content, WriteCondition condition)
    {
        foreach (var folder in account.IsDataLake ? EmptyFolders.Above(path) : []) account.Folders[(container, folder)] = true;
        return _objects.WriteAsync(container, path, content, condition, CancellationToken.None);
    }

    private async Task<T> SendAsync<T>(string method, string container, string path, Func<Task<T>> apply, Func<T, long>? bytesOf = null)
    {
        ObjectName.CheckContainer(container);
        if (method != "LIST") ObjectName.CheckPath(path);
        killed.ThrowIfCancellationRequested();
        var response = await account.ServeAsync(new StorageRequest(host, method, $"{container}/{path}"), apply, bytesOf);
        killed.ThrowIfCancellationRequested();
        return response;
    }
}
