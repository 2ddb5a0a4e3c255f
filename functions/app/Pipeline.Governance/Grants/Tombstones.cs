using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The lineage of all tables or models that have had a name and lost it.</summary>
/// <param name="At">When the last one lost it.</param>
/// <param name="Sources">The sources of those that were deleted.</param>
/// <param name="RenamedTo">The names that the others got.</param>
internal sealed record Tombstone(DateTimeOffset At, IReadOnlyList<SourceRef> Sources, IReadOnlyList<string> RenamedTo)
{
    /// <summary>The versions that those tables had when grants on them began. Their logs can no longer tell.</summary>
    public IReadOnlyList<VersionSpan>? Granted { get; init; }
}

/// <summary>Stores a <see cref="Tombstone"/> for each name. Results and copies outlive the commits that tell their sources.</summary>
internal sealed class Tombstones(IObjectStore store, TimeProvider time)
{
    public async Task<Tombstone?> FindAsync(string subject, CancellationToken ct) => (await ReadAsync(subject, ct))?.Value;

    public Task AddAsync(string subject, IReadOnlyList<SourceRef> sources, IReadOnlyList<string> renamedTo, CancellationToken ct) =>
        ChangeAsync(subject, stored => stored with
        {
            At = time.GetUtcNow(),
            // Tables that had one name share an entry, so that a table which is rebuilt every hour does not grow its tombstone.
            Sources =
            [
                .. sources.Union(stored.Sources)
                    .GroupBy(source => (source.Subject, source.ReadBy, source.Through, source.Move?.From)).Select(SourceRef.Merge),
            ],
            RenamedTo = [.. renamedTo.Union(stored.RenamedTo)],
        }, ct);

    public Task AddAsync(string subject, IReadOnlyList<VersionSpan> granted, CancellationToken ct) =>
        ChangeAsync(subject, stored => stored with { Granted = [.. granted.Union(stored.Granted ?? [])] }, ct);

    private async Task ChangeAsync(string subject, Func<Tombstone, Tombstone> change, CancellationToken ct)
    {
        while (true)
        {
            var found = await ReadAsync(subject, ct);
            var tombstone = change(found?.Value ?? new Tombstone(DateTimeOffset.MinValue, [], []));
            try
            {
                using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(tombstone, StoredJson.Options));
                var condition = found is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
                await store.WriteAsync(UserStore.Container, PathOf(subject), json, condition, ct);
                return;
            }
            catch (ConditionFailedException)
            {
                // Another deletion has come first.
            }
        }
    }

    private static string PathOf(string subject) => $"deleted/{Fingerprint.Of([subject])}.json";

    private Task<(Tombstone Value, string ETag)?> ReadAsync(string subject, CancellationToken ct) =>
        store.FindJsonAsync<Tombstone>(UserStore.Container, PathOf(subject), StoredJson.Options, ct);
}
