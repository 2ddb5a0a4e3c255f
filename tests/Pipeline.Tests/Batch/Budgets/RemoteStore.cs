using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Budgets;

/// <summary>A request to a store. Its start and end are positions in the order of all such events.</summary>
internal sealed record StoreRequest(string Verb, string Path, long Start, long End)
{
    /// <summary>The objects that it has listed.</summary>
    public IReadOnlyList<string> Listed { get; init; } = [];

    public override string ToString() => $"{Start}-{End} {Verb} {Path}";
}

/// <summary>A store without local files that records its requests, as Blob storage would get them.</summary>
internal sealed class RemoteStore : IObjectStore, IFolderStore
{
    private readonly ConcurrentQueue<StoreRequest> _requests = new();
    private long _events;

    /// <summary>The objects, for requests that are not recorded.</summary>
    public MemoryStore Objects { get; } = new();

    /// <summary>How long a request takes, so that those which do not wait for each other overlap.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>The greatest number of some requests that ran one after another.</summary>
    public static int InSequence(IEnumerable<StoreRequest> requests)
    {
        var (count, end) = (0, 0L);
        foreach (var request in requests.OrderBy(request => request.End))
        {
            if (request.Start > end) (count, end) = (count + 1, request.End);
        }

        return count;
    }

    /// <summary>The requests since the last call.</summary>
    public List<StoreRequest> Take()
    {
        var taken = new List<StoreRequest>();
        while (_requests.TryDequeue(out var request)) taken.Add(request);
        return [.. taken.OrderBy(request => request.Start)];
    }

    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
        SendAsync("HEAD", container, path, () => Objects.FindAsync(container, path, ct));

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var listed = await SendAsync("LIST", container, prefix, () => Objects.ListAsync(container, prefix, ct).ToListAsync(ct).AsTask());
        foreach (var found in listed) yield return found;
    }

    public Task<List<string>> ListFoldersAsync(string container, string prefix, CancellationToken ct) =>
        SendAsync("FOLDERS", container, prefix, () => Objects.ListFoldersAsync(container, prefix, ct));

    public Task<bool> HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        SendAsync("ANY", container, folder, () => Objects.HasObjectsAsync(container, folder, ct));

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        SendAsync("GET", container, path, () => Objects.OpenReadAsync(container, path, ct));

    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        SendAsync("GET", container, path, () => Objects.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct));

    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        SendAsync("PUT", container, path, () => Objects.WriteAsync(container, path, content, condition, ct));

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        SendAsync("DELETE", container, path, () => Objects.DeleteAsync(container, path, ct));

    public string? LocalPath(string container, string path) => null;

    private async Task<T> SendAsync<T>(string verb, string container, string path, Func<Task<T>> send)
    {
        var start = Interlocked.Increment(ref _events);
        T? response = default;
        try
        {
            await Task.Delay(Latency);
            return response = await send();
        }
        finally
        {
            _requests.Enqueue(new StoreRequest(verb, $"{container}/{path}", start, Interlocked.Increment(ref _events))
            {
                Listed = (response as List<ObjectInfo>)?.ConvertAll(found => $"{container}/{found.Path}") ?? [],
            });
        }
    }
}
