using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The app's store on a runner: each call is a request with the token of the running task.</summary>
internal sealed class RunnerStore(TimeProvider time) : IObjectStore
{
    /// <summary>The ETag that stands for <see cref="WriteCondition.IfAbsent"/>.</summary>
    public const string Absent = "absent";

    private const int PartBytes = RunnerProtocol.PartBytes;

    // Azure ends a request after 230 seconds.
    private static readonly TimeSpan s_slowJoin = TimeSpan.FromSeconds(200);

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        // Tasks poll for this marker, and each renewal of the lease reports it.
        var lease = RunnerLease.Current;
        if (container == JobFiles.Container && path == JobFiles.Cancelled(lease.JobId))
            return lease.IsJobCancelled ? new ObjectInfo(container, path, 0, "", default) : null;
        return RunnerClient.Parse<ObjectInfo[]>(await SendAsync(HttpMethod.Get, "object", new(container, path), null, ct)).FirstOrDefault();
    }

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var listing = await SendAsync(HttpMethod.Get, "object", new(container, prefix, "&list=1"), null, ct);
        foreach (var blob in RunnerClient.Parse<ObjectInfo[]>(listing))
            yield return blob;
    }

    public async Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        var first = await SendAsync(HttpMethod.Get, "content", new(container, path), null, ct);
        return first.Length < PartBytes
            ? new MemoryStream(first, writable: false)
            : new ObjectStream(this, await this.GetAsync(container, path, ct), PartBytes);
    }

    public async Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        // All parts must be of one version.
        if (buffer.Length > PartBytes)
            ifMatch ??= (await this.GetAsync(container, path, ct)).ETag;
        for (var done = 0; ;)
        {
            var length = Math.Min(PartBytes, buffer.Length - done);
            var range = string.Create(CultureInfo.InvariantCulture, $"&offset={offset + done}&length={length}{ETagOf(ifMatch)}");
            var part = await SendAsync(HttpMethod.Get, "content", new(container, path, range), null, ct);
            part.CopyTo(buffer[done..]);
            done += part.Length;
            if (part.Length < length || done == buffer.Length)
                return done;
        }
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        var target = new Target(container, path, ETagOf(condition.MustBeAbsent ? Absent : condition.ETag));
        var buffer = new byte[content.CanSeek ? Math.Clamp(content.Length - content.Position + 1, 1, PartBytes) : PartBytes];
        var count = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
        if (count < buffer.Length)
            return await WriteWholeAsync(target, buffer.AsMemory(0, count), ct);

        var (upload, parts) = ($"&upload={Guid.NewGuid():n}", 0);
        for (; count > 0; count = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct))
            await SendAsync(HttpMethod.Put, "parts", target with { Query = $"{upload}&part={parts++}" }, buffer.AsMemory(0, count), ct);
        try
        {
            return await JoinAsync(target with { Query = $"{target.Query}{upload}&parts={parts}" }, (long)parts * PartBytes, ct);
        }
        finally
        {
            await SendAsync(HttpMethod.Delete, "parts", target with { Query = upload }, null, ct);
        }
    }

    public async Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        RunnerClient.Parse<bool>(await SendAsync(HttpMethod.Delete, "object", new(container, path), null, ct));

    public string? LocalPath(string container, string path) => null;

    private static string ETagOf(string? etag) => etag is null ? "" : $"&etag={Uri.EscapeDataString(etag)}";

    private static async Task<byte[]> SendAsync(
        HttpMethod method, string route, Target target, ReadOnlyMemory<byte>? body, CancellationToken ct, Action? onRepeat = null)
    {
        var (container, path, query) = target;
        try
        {
            var name = $"container={Uri.EscapeDataString(container)}&path={Uri.EscapeDataString(path)}";
            return await RunnerLease.Current.SendAsync(method, $"{route}?{name}{query}", body, ct, onRepeat);
        }
        catch (RunnerRejectedException e)
        {
            throw e.Status switch
            {
                HttpStatusCode.NotFound => new ObjectNotFoundException(container, path),
                HttpStatusCode.Conflict => ConditionFailedException.Changed(container, path),
                _ => new StorageException(e.Message) { Code = e.Code, IsTransient = e.Status == HttpStatusCode.InsufficientStorage },
            };
        }
    }

    // A join that the app cannot finish within a request would be repeated for as long as the lease is renewed.
    private async Task<ObjectInfo> JoinAsync(Target target, long bytes, CancellationToken ct)
    {
        var (attemptAt, slowAttempts) = (time.GetTimestamp(), 0);
        return RunnerClient.Parse<ObjectInfo>(await SendAsync(HttpMethod.Put, "content", target, null, ct, () =>
        {
            if (time.GetElapsedTime(attemptAt) > s_slowJoin && ++slowAttempts > 1)
                throw new StorageException($"The app cannot store {ByteSize.Format(bytes)} within one request. Write less in each task.");
            attemptAt = time.GetTimestamp();
        }));
    }

    private async Task<ObjectInfo> WriteWholeAsync(Target target, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        var isRepeated = false;
        try
        {
            return RunnerClient.Parse<ObjectInfo>(await SendAsync(HttpMethod.Put, "content", target, content, ct, () => isRepeated = true));
        }
        catch (ConditionFailedException) when (isRepeated)
        {
            // The condition fails too if only the response to the first attempt was lost.
            if (await this.TryReadAllAsync(target.Container, target.Path, ct) is { } stored && content.Span.SequenceEqual(stored))
                return await this.GetAsync(target.Container, target.Path, ct);
            throw;
        }
    }

    private sealed record Target(string Container, string Path, string Query = "");
}
