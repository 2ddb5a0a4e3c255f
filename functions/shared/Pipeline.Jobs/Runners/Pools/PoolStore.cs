using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Stores all pools in one document. Nothing is cached, so a revoked token ends at once.</summary>
internal sealed class PoolStore(IObjectStore store) : IErasureStep
{
    public const int MaxPools = 200;

    private const string Container = "access";
    private const string Path = "pools.json";
    private const string TokenPrefix = "pool_";

    public string Place => "runners";

    /// <summary>A new token, and its hash.</summary>
    public static (string Token, string Hash) CreateToken()
    {
        var token = TokenPrefix + RunnerSecret.Create();
        return (token, RunnerSecret.HashOf(token));
    }

    public async Task<IReadOnlyList<RunnerPool>> ListAsync(CancellationToken ct) => (await ReadAsync(ct)).Pools;

    public async Task<RunnerPool?> FindByTokenAsync(string token, CancellationToken ct) =>
        token.StartsWith(TokenPrefix, StringComparison.Ordinal)
            ? (await ListAsync(ct)).FirstOrDefault(pool => RunnerSecret.Matches(token, pool.TokenHash))
            : null;

    /// <summary>Adds, replaces or removes a pool.</summary>
    /// <param name="name">The pool.</param>
    /// <param name="change">Gets the stored pool, or null, and returns the new one, or null. It may be called again.</param>
    /// <param name="ct">Cancels the change.</param>
    public Task ChangeAsync(string name, Func<RunnerPool?, RunnerPool?> change, CancellationToken ct) => UpdateAsync(document =>
    {
        var changed = change(document.Pools.FirstOrDefault(pool => pool.Name == name));
        var pools = document.Pools.Where(pool => pool.Name != name).Append(changed).OfType<RunnerPool>().ToList();
        return pools.Count <= MaxPools
            ? document with { Pools = [.. pools.OrderBy(pool => pool.Name, StringComparer.Ordinal)] }
            : throw new ConflictException($"The app has {MaxPools} pools, which is the limit. Remove one first.");
    }, ct);

    /// <summary>Records that a pool is about to get data. The record outlives the pool, as its disks do.</summary>
    public async Task NoteUseAsync(RunnerPool pool, CancellationToken ct)
    {
        if (!(await ReadAsync(ct)).Used.Contains(pool.Name))
            await UpdateAsync(document => document with { Used = [.. document.Used.Union([pool.Name])] }, ct);
    }

    public async Task<(long Erased, IReadOnlyList<SubjectRest> Remains)> EraseAsync(
        DataSubject subject, CancellationToken cancellationToken) =>
        (0, [.. (await ReadAsync(cancellationToken)).Used.Select(name => new SubjectRest(
            $"the disks of the runners of pool {name}",
            "a task's files are deleted when it ends; those of a killed runner when the next one starts on that machine"))]);

    private async Task<Document> ReadAsync(CancellationToken ct) =>
        await store.TryReadJsonAsync<Document>(Container, Path, ct) ?? new Document([], []);

    private async Task UpdateAsync(Func<Document, Document> change, CancellationToken ct)
    {
        while (true)
        {
            var found = await store.FindJsonAsync<Document>(Container, Path, JsonSerializerOptions.Web, ct);
            var changed = change(found?.Value ?? new Document([], []));
            if (await store.TryWriteJsonAsync(Container, Path, changed, WriteCondition.IfUnchanged(found?.ETag), ct) is not null)
                return;
        }
    }

    private sealed record Document(IReadOnlyList<RunnerPool> Pools, IReadOnlyList<string> Used);
}
