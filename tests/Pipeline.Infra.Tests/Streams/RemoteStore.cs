using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>An instance's client of the storage account. The work that precedes a request takes its time on the core here.</summary>
internal sealed class RemoteStore(FlexApp app, FlexInstance instance) : IObjectStore
{
    private readonly HashSet<string> _compiled = [];

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        await SendAsync(Item.Reads, "HEAD", container, path);
        return await app.Objects.FindAsync(container, path, ct);
    }

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        await SendAsync(Item.Writes, "LIST", container, prefix);
        await foreach (var found in app.Objects.ListAsync(container, prefix, ct)) yield return found;
    }

    public async Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        await ReadAsync(container, path);
        return await app.Objects.OpenReadAsync(container, path, ct);
    }

    public async Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        await ReadAsync(container, path);
        return await app.Objects.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        using var body = new MemoryStream();
        await content.CopyToAsync(body, ct);
        if (IsDataFile(container, path)) await instance.ComputeAsync(Durations.DataFile);
        if (path.EndsWith("/state.json", StringComparison.Ordinal) && await IsNewCommitAsync(path, body.ToArray(), ct))
            await instance.ComputeAsync(Durations.Checkpoint);
        await app.BeforeWriteAsync(instance, container, path);
        await SendAsync(Item.Writes, "PUT", container, path);
        body.Position = 0;
        var written = await app.Objects.WriteAsync(container, path, body, condition, ct);
        if (container == DatasetFolders.Container && path.EndsWith(".json", StringComparison.Ordinal))
            await app.AfterCommit(path.Split('/')[0]);
        return written;
    }

    // Deletions are free.
    public async Task<bool> DeleteAsync(string container, string path, CancellationToken ct)
    {
        await instance.RequestAsync($"DELETE {container}/{path}", Durations.Request);
        return await app.Objects.DeleteAsync(container, path, ct);
    }

    public string? LocalPath(string container, string path) => null;

    private static bool IsDataFile(string container, string path) => container == DatasetFolders.Container
        && path.EndsWith(".parquet", StringComparison.Ordinal) && !path.Contains("_delta_log", StringComparison.Ordinal);

    private async Task<bool> IsNewCommitAsync(string path, byte[] state, CancellationToken ct) =>
        await app.Objects.TryReadAllAsync(StateStore.Container, path, ct) is not { } last
        || JsonElement.Parse(last).GetProperty("commit").GetInt64() != JsonElement.Parse(state).GetProperty("commit").GetInt64();

    private async Task ReadAsync(string container, string path)
    {
        await SendAsync(Item.Reads, "GET", container, path);
        if (IsDataFile(container, path)) await instance.ComputeAsync(Durations.Scan);
        bool compiles;
        lock (_compiled)
            compiles = container == DefinitionStore.Container && DefinitionStore.NameOf(path) is { } name && _compiled.Add(name);
        if (compiles) await instance.ComputeAsync(Durations.Compilation);
    }

    private async Task SendAsync(Item item, string method, string container, string path)
    {
        await instance.RequestAsync($"{method} {container}/{path}", Durations.Request);
        var kind = path.StartsWith("_lease.", StringComparison.Ordinal) ? "leases" : container;
        if (path.Contains("/_delta_log/", StringComparison.Ordinal)) kind += " log";
        if (path.EndsWith("/state.json", StringComparison.Ordinal)) kind += " checkpoints";
        app.Meter.Add(item, $"{instance.Group} {method} {kind}");
    }
}
