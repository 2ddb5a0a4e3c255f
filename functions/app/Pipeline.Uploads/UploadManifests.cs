using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Tells of uploads that are whole, which starts the jobs that subscribe to their datasets.</summary>
public sealed class UploadManifests(IObjectStore store, DatasetListing datasets)
{
    /// <summary>Their folder in the container of jobs.</summary>
    internal const string Folder = "uploads/";

    private readonly ConcurrentDictionary<string, DateTimeOffset?> _lastRestored = new(StringComparer.Ordinal);

    internal IObjectStore Store => store;

    /// <summary>Writes the manifest, under a name derived from the data: telling the same twice changes nothing.</summary>
    public async Task WriteAsync(string dataset, CancellationToken cancellationToken)
    {
        if (await DescribeAsync(dataset, cancellationToken) is { } manifest) await TryWriteAsync(manifest, cancellationToken);
    }

    /// <summary>Writes the manifest of a version whose commit has changed rows. Returns false if the version has one already.</summary>
    internal Task<bool> TryWriteAsync(DeltaSnapshot changed, CancellationToken ct) => TryWriteAsync(Describe(changed, changed.Version), ct);

    /// <summary>
    /// Writes the manifest of a change that no marker has followed: an erasure, expired rows, or another engine's commit. The changes of
    /// a stream never end, and so are left out.
    /// </summary>
    internal async Task AnnounceUnmarkedAsync(string dataset, DateTimeOffset after, DateTimeOffset now, CancellationToken ct)
    {
        if (await datasets.Log.FindAsync(dataset, ct) is not { } table || table.CommittedAt <= after) return;
        if (now - table.CommittedAt < UploadWatch.QuietPeriod || table.Transactions.Keys.Any(StagedRelations.IsOfStream)) return;
        var version = await datasets.Log.LastChangeAsync(table, after: -1, ct);
        if (version < 0 || await datasets.Log.CommitAtAsync(table, version, ct) is not { } commit) return;
        if (commit.At is null || commit.At > after) await WriteAsync(dataset, ct);
    }

    /// <summary>Whether a file was restored from a backup, before which its upload had ended.</summary>
    internal async Task<bool> WasAnnouncedAsync(string dataset, ObjectInfo file, CancellationToken cancellationToken)
    {
        if (!file.IsRestored) return false;
        if (!_lastRestored.TryGetValue(dataset, out var last))
        {
            _lastRestored[dataset] = last = await store.ListAsync(JobFiles.Container, $"{Folder}{dataset}/", cancellationToken)
                .Where(manifest => manifest.IsRestored).Select(manifest => (DateTimeOffset?)manifest.LastModified)
                .MaxAsync(cancellationToken: cancellationToken);
        }
        return file.LastModified <= last;
    }

    /// <summary>Whether no manifest has followed a delivery, and none describes the dataset as it is.</summary>
    internal async Task<bool> IsMissingAsync(string dataset, DateTimeOffset delivered, CancellationToken ct) =>
        await DescribeAsync(dataset, ct) is { } current && await store.FindAsync(JobFiles.Container, PathOf(current), ct) is null
        && (await FindLatestAsync(dataset, ct)).Latest.TrueForAll(manifest => manifest.LastModified <= delivered);

    /// <summary>The number of a dataset's manifests, and the newest. Times of blobs are whole seconds, so there may be several.</summary>
    internal async Task<(long Count, List<ObjectInfo> Latest)> FindLatestAsync(string dataset, CancellationToken ct)
    {
        var count = 0L;
        var latest = new List<ObjectInfo>();
        await foreach (var manifest in store.ListAsync(JobFiles.Container, $"{Folder}{dataset}/", ct))
        {
            count++;
            latest.RemoveAll(other => other.LastModified < manifest.LastModified);
            if (latest.Count == 0 || latest[0].LastModified == manifest.LastModified) latest.Add(manifest);
        }

        return (count, latest);
    }

    private static string PathOf(UploadManifest manifest) => $"{Folder}{manifest.Dataset}/{manifest.Fingerprint}.json";

    // A copied blob may be overwritten with as many bytes.
    private static string VersionOf(ObjectInfo file) => DatasetFolders.IsDataFile(file.Path) && !DatasetUploads.IsRenamed(file.Path)
        ? FormattableString.Invariant($"{file.Path} {file.Length} {file.LastModified.ToUnixTimeMilliseconds()}")
        : $"{file.Path} {file.ETag}";

    private static UploadManifest Describe(DeltaSnapshot table, long lastChange) => new(
        table.Dataset, Fingerprint.Of(table.Dataset, table.Metadata.Id, SqlText.Number(lastChange)),
        table.Files.Count, table.Files.Values.Sum(file => file.Size));

    private async Task<bool> TryWriteAsync(UploadManifest manifest, CancellationToken ct)
    {
        try
        {
            var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(manifest, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, PathOf(manifest), json, WriteCondition.IfAbsent, ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            return false; // This very data was announced before.
        }
    }

    private async Task<UploadManifest?> DescribeAsync(string dataset, CancellationToken ct)
    {
        // Deleting a file restores the list of files from before it came, so a table is known by its version.
        if (await datasets.Log.FindAsync(dataset, ct) is { HasSchema: true } table)
        {
            var version = await datasets.Log.LastChangeAsync(table, after: -1, ct);
            return version < 0 ? null : Describe(table, version);
        }

        var files = await datasets.ReadAsync(dataset, null, ct);
        return files.Count == 0 ? null
            : new UploadManifest(
                dataset, Fingerprint.Of([dataset, .. files.Select(VersionOf)]), files.Count, files.Sum(file => file.Length));
    }
}
