using System.Runtime.CompilerServices;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>One host's client of a <see cref="SimulatedStorage"/>. Once the host is killed, it sends and receives nothing.</summary>
internal sealed partial class StorageClient(SimulatedStorage account, int host, CancellationToken killed)
    : IObjectStore, IFolderStore, IHierarchicalStore, ICopyingStore, IConditionalDeletes
{
    /// <summary>The only client of an account over some store.</summary>
    public StorageClient(IObjectStore objects) : this(new SimulatedStorage(objects, seed: 0) { IsRecorded = false }, host: 0, default)
    {
    }

    /// <inheritdoc cref="SimulatedStorage.Objects"/>
    public IObjectStore Inner => account.Objects;

    private bool IsRemote { get; init; }

    // A real store checks names itself, and takes content of any size.
    private bool IsInMemory => Inner is MemoryStore;

    /// <summary>A client whose objects cannot be read in place, as in Blob storage.</summary>
    public static StorageClient Remote(IObjectStore objects) => new(objects) { IsRemote = true };

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        var found = await SendAsync("HEAD", container, path, () => Inner.FindAsync(container, path, ct));
        await AfterLookup();
        return found;
    }

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var listed = await SendAsync("LIST", container, prefix, () => Inner.ListAsync(container, prefix, ct).ToListAsync(ct).AsTask());
        if (account.IsDataLake) listed = [.. listed.OrderBy(one => one.Path.Replace('/', '\0'), StringComparer.Ordinal)];
        foreach (var found in listed.Where(one => IsListed(one.Path))) yield return found;
    }

    public Task<List<string>> ListFoldersAsync(string container, string prefix, CancellationToken ct) =>
        SendAsync("LIST", container, prefix, async () =>
        {
            var kept = FoldersOf(container).Where(name => !name.Contains('/') && name.StartsWith(prefix, StringComparison.Ordinal));
            return kept.Union(await Inner.ListFoldersAsync(container, prefix, ct)).ToList();
        });

    public Task<bool> HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        SendAsync("LIST", container, folder, () => Inner.HasObjectsAsync(container, folder, ct));

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        SendAsync("GET", container, path, () => Inner.OpenReadAsync(container, path, ct), content => content.CanSeek ? content.Length : 0);

    public async Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        var read = await SendAsync(
            "GET", container, path, () => Inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct), count => count);
        Interlocked.Add(ref _bytesRead, read);
        return read;
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        if (!IsInMemory && OnWrite is null)
            return await SendAsync("PUT", container, path, () => Inner.WriteAsync(container, path, content, condition, ct));
        using var body = new MemoryStream();
        await content.CopyToAsync(body, ct);
        return await SendAsync("PUT", container, path, StoreBodyAsync, written => written.Length);

        async Task<ObjectInfo> StoreBodyAsync() => Damage(path, body.ToArray()) is { } stored
            ? await StoreAsync(container, path, stored, condition)
            : new ObjectInfo(container, path, body.Length, "lost", DateTimeOffset.UnixEpoch);
    }

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        SendAsync("DELETE", container, path, () => Inner.DeleteAsync(container, path, ct));

    public Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        SendAsync("DELETE", container, path, () => Inner.DeleteIfMatchAsync(container, path, etag, ct));

    public async Task<bool> TryCopyAsync(string container, string source, string target, CancellationToken ct)
    {
        return IsInMemory && await SendAsync("COPY", container, target, CopyAsync, copy => copy?.Length ?? 0) is not null;

        async Task<ObjectInfo?> CopyAsync() => await Inner.TryReadAllAsync(container, source, default) is { } content
            ? await StoreAsync(container, target, content, WriteCondition.None) : null;
    }

    public async Task<List<string>> ListEmptyFoldersAsync(string container, CancellationToken ct) => !account.IsDataLake ? []
        : await SendAsync("LIST", container, "", () =>
            Task.FromResult(FoldersOf(container).Except(account.Paths(container).SelectMany(IHierarchicalStore.Above)).ToList()));

    public Task DeleteFolderAsync(string container, string path, CancellationToken ct) => SendAsync("DELETE", container, path, async () =>
        !await Inner.HasObjectsAsync(container, $"{path}/", ct)
        && !FoldersOf(container).Any(other => other.StartsWith($"{path}/", StringComparison.Ordinal))
        && account.Folders.TryRemove((container, path), out _));

    public string? LocalPath(string container, string path)
    {
        if (IsInMemory) ObjectName.CheckPath(path);
        return IsRemote ? null : Inner.LocalPath(container, path);
    }

    private IEnumerable<string> FoldersOf(string container) =>
        account.Folders.Keys.Where(folder => folder.Container == container).Select(folder => folder.Name);

    // Its sender cannot call back a request that is on its way.
    private Task<ObjectInfo> StoreAsync(string container, string path, byte[] content, WriteCondition condition)
    {
        foreach (var folder in account.IsDataLake ? IHierarchicalStore.Above(path) : []) account.Folders[(container, folder)] = true;
        return Inner.WriteAsync(container, path, new MemoryStream(content), condition, CancellationToken.None);
    }

    private async Task<T> SendAsync<T>(string method, string container, string path, Func<Task<T>> apply, Func<T, long>? bytesOf = null)
    {
        if (IsInMemory) ObjectName.CheckContainer(container);
        if (IsInMemory && method != "LIST") ObjectName.CheckPath(path);
        killed.ThrowIfCancellationRequested();
        var request = new StorageRequest(host, method, container, path);
        await BeginAsync(request);
        var response = await account.ServeAsync(request, apply, bytesOf);
        if (request.IsChange) await After(request);
        killed.ThrowIfCancellationRequested();
        return response;
    }
}
