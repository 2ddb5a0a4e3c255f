using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>
/// The container <c>jobs</c> of an app with two accounts. Shuffle files are stored in the working account, which does not retain and bill
/// what is deleted. They keep their names in their job's folder, so residency, grants, erasure and cleanup treat them as its other files.
/// </summary>
/// <remarks>A job that an earlier version has started may have shuffle files in the data account.</remarks>
internal sealed partial class ShuffleRouting(IObjectStore data, IObjectStore working) : IObjectStore
{
    /// <summary>The container in the working account.</summary>
    public const string Container = "shuffles";

    /// <summary>The container whose paths it routes.</summary>
    public const string Jobs = "jobs";

    // These folders are no jobs, and every sweep lists them.
    private const string JobFolder = @"\A(?!(?:inbox|receipts|subscriptions|uploads)/)";

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
        ShufflePath().IsMatch(path) && await working.FindAsync(Container, path, ct) is { } found
            ? found with { Container = container } : await data.FindAsync(container, path, ct);

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var earlier = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var file in data.ListAsync(container, prefix, ct))
        {
            if (ShufflePath().IsMatch(file.Path)) earlier.Add(file.Path);
            yield return file;
        }

        if (!ShufflePrefix().IsMatch(prefix)) yield break;
        await foreach (var file in working.ListAsync(Container, prefix, ct).Where(file => !earlier.Contains(file.Path)))
            yield return file with { Container = container };
    }

    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
        ReadAsync(path, (account, name) => account.OpenReadAsync(name, path, ct));

    public Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        ReadAsync(path, (account, name) => account.ReadRangeAsync(name, path, offset, buffer, ifMatch, ct));

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        if (!ShufflePath().IsMatch(path)) return await data.WriteAsync(container, path, content, condition, ct);
        return await working.WriteAsync(Container, path, content, condition, ct) with { Container = container };
    }

    public async Task<bool> DeleteAsync(string container, string path, CancellationToken ct)
    {
        var routed = ShufflePath().IsMatch(path) ? working.DeleteAsync(Container, path, ct) : Task.FromResult(false);
        return (await Task.WhenAll(routed, data.DeleteAsync(container, path, ct))).Contains(true);
    }

    public string? LocalPath(string container, string path) => ShufflePath().IsMatch(path) ? null : data.LocalPath(container, path);

    private async Task<T> ReadAsync<T>(string path, Func<IObjectStore, string, Task<T>> read)
    {
        if (!ShufflePath().IsMatch(path)) return await read(data, Jobs);
        try
        {
            return await read(working, Container);
        }
        catch (StorageException e) when (e is ObjectNotFoundException or ConditionFailedException)
        {
            return await read(data, Jobs);
        }
    }

    [GeneratedRegex(JobFolder + "[^/]+/[0-9a-f]+/shuffle/")]
    private static partial Regex ShufflePath();

    [GeneratedRegex(JobFolder + @"[^/]*(?:\z|/[0-9a-f]*(?:/?\z|/s))")]
    private static partial Regex ShufflePrefix();
}
