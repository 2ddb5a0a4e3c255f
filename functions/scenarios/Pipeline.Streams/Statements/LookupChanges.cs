using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Tells whether the lookup tables of a live view have changed since the view was created.</summary>
internal sealed class LookupChanges(DatasetCatalog datasets, DatasetListing listing)
{
    /// <summary>The <see cref="StreamPart.LookupFolders"/> of a new view.</summary>
    public async Task<IReadOnlyDictionary<string, string>?> FingerprintFoldersAsync(
        string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        // The view's owner need not be allowed to read the lookup tables of the views below it.
        AccessContext.Leave();
        var fingerprints = new Dictionary<string, string>();
        foreach (var lookup in LookupsOf(view, parts))
        {
            if (await datasets.Relations.FindOrUnreadableAsync(lookup, ct) is PlainFolder)
                fingerprints[lookup] = FingerprintOf(await listing.ReadAsync(lookup, null, ct));
        }

        return fingerprints.Count > 0 ? fingerprints : null;
    }

    /// <summary>The name of one that has changed; null if none has.</summary>
    public async Task<string?> FindChangedAsync(string view, IReadOnlyDictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        foreach (var lookup in LookupsOf(view, parts))
        {
            if (await HasChangedAsync(lookup, parts[view].Stream!, ct)) return lookup;
        }

        return null;
    }

    private async Task<bool> HasChangedAsync(string lookup, StreamPart view, CancellationToken ct)
    {
        var relation = await datasets.Relations.FindAsync(lookup, ct);
        if (relation is not PlainFolder) return relation.Table?.CommittedAt > view.CreatedAt;

        var files = await listing.ReadAsync(lookup, null, ct);
        if (view.LookupFolders?.GetValueOrDefault(lookup) is { } fingerprint) return fingerprint != FingerprintOf(files);
        // A view from before 1.5 has no fingerprint, nor has one that a replacement gave this lookup table.
        return files.Any(file => file.LastModified > view.CreatedAt);
    }

    private static IEnumerable<string> LookupsOf(string view, IReadOnlyDictionary<string, ViewDefinition> parts) =>
        InlinedQuery.Of(view, parts).Tables.Values.Where(table => !parts.ContainsKey(table));

    private static string FingerprintOf(IEnumerable<ObjectInfo> files) =>
        Fingerprint.Of(files.Select(file => $"{file.Path} {file.ETag}"));
}
