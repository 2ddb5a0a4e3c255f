using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Keeps releases and their answers.</summary>
internal sealed class ReleaseStore(IObjectStore store)
{
    /// <summary>A release; null where there is none of that name.</summary>
    public async Task<Release?> FindAsync(string name, CancellationToken cancellationToken) => ReleaseSpec.NameFault(name) is not null ? null
        : (await store.FindJsonAsync<Release>(Release.Container, Release.PathOf(name), StoredJson.Options, cancellationToken))?.Value;

    /// <summary>All releases, by name.</summary>
    public async IAsyncEnumerable<Release> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var file in store.ListSortedAsync(Release.Container, "", cancellationToken))
        {
            if (file.Path.Split('/') is [var name, _] && file.Path == Release.PathOf(name) && await FindAsync(name, cancellationToken) is { } release)
                yield return release;
        }
    }

    /// <summary>Writes a release in the place of the one that has its name.</summary>
    public Task WriteAsync(Release release, CancellationToken cancellationToken) => WriteAsync(Release.PathOf(release.Name), release, WriteCondition.None, cancellationToken);

    /// <summary>Deletes a release. Its answers stay where they were sent to, and what they took of the budget stays taken.</summary>
    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var existed = await store.DeleteAsync(Release.Container, Release.PathOf(name), cancellationToken);
        await foreach (var file in store.ListAsync(Release.Container, $"{name}/", cancellationToken))
            await store.DeleteAsync(Release.Container, file.Path, cancellationToken);
        return existed;
    }

    /// <summary>The answer of a turn; null where there is none yet.</summary>
    public async Task<ReleaseAnswer?> FindAnswerAsync(Release release, ReleaseTurn turn, CancellationToken cancellationToken) =>
        (await store.FindJsonAsync<ReleaseAnswer>(Release.Container, AnswerOf(release, turn), StoredJson.Options, cancellationToken))?.Value;

    /// <summary>Keeps the answer of a turn.</summary>
    /// <returns>The answer that counts: the first one that was kept.</returns>
    public async Task<ReleaseAnswer> KeepAnswerAsync(Release release, ReleaseTurn turn, ReleaseAnswer answer, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(AnswerOf(release, turn), answer, WriteCondition.IfAbsent, cancellationToken);
            return answer;
        }
        catch (ConditionFailedException)
        {
            return await FindAnswerAsync(release, turn, cancellationToken) ?? throw new StorageException("The release was deleted concurrently.");
        }
    }

    private static string AnswerOf(Release release, ReleaseTurn turn) => FormattableString.Invariant($"{release.Name}/{release.Revision}/{turn.Number}.json");

    private Task<ObjectInfo> WriteAsync<T>(string path, T value, WriteCondition condition, CancellationToken cancellationToken) =>
        store.WriteAsync(Release.Container, path, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options)), condition, cancellationToken);
}
