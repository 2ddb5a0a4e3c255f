using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Tells of uploads that are whole, which starts the jobs that subscribe to their datasets.</summary>
public sealed class UploadManifests(IObjectStore store, DatasetListing datasets)
{
    private readonly ConcurrentDictionary<string, DateTimeOffset?> _lastRestored = new(StringComparer.Ordinal);

    /// <summary>Writes the manifest, under a name derived from the data: telling the same twice changes nothing.</summary>
    public async Task WriteAsync(string dataset, CancellationToken cancellationToken)
    {
        var versions = new List<string>();
        long bytes = 0;
        foreach (var blob in await datasets.ReadAsync(dataset, null, cancellationToken))
        {
            versions.Add($"{blob.Path} {blob.ETag}");
            bytes += blob.Length;
        }
        if (versions.Count == 0)
            return;
        var manifest = new UploadManifest(dataset, Fingerprint.Of([dataset, .. versions]), versions.Count, bytes);
        try
        {
            var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(manifest, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, $"uploads/{dataset}/{manifest.Fingerprint}.json", json, WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // This very data was announced before.
        }
    }

    /// <summary>Whether a file was restored from a backup, before which its upload had ended.</summary>
    internal async Task<bool> WasAnnouncedAsync(string dataset, string path, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(DatasetFolders.Container, path, cancellationToken) is not { IsRestored: true } file)
            return false;
        if (!_lastRestored.TryGetValue(dataset, out var last))
        {
            _lastRestored[dataset] = last = await store.ListAsync(JobFiles.Container, $"uploads/{dataset}/", cancellationToken)
                .Where(manifest => manifest.IsRestored).Select(manifest => (DateTimeOffset?)manifest.LastModified)
                .MaxAsync(cancellationToken: cancellationToken);
        }
        return file.LastModified <= last;
    }
}
