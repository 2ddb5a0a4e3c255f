using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>What a writer's manifests say of a data file.</summary>
internal enum CommitState
{
    /// <summary>Its writer keeps no manifests, or has vacuumed them.</summary>
    Unknown,

    Committed,

    /// <summary>Its job is running or has failed, or it is the output of a failed task attempt.</summary>
    Uncommitted,

    /// <summary>A later job has overwritten it.</summary>
    Removed,
}

/// <summary>The manifests of writers that put files at their final names first, and list the valid ones afterwards.</summary>
/// <remarks>
/// Databricks writes <c>_started_ID</c> into each folder, then files with <c>-tid-ID-</c> in their names, and then <c>_committed_ID</c>,
/// which lists the names that it has added and removed. A Spark stream lists the files of batch N in <c>_spark_metadata/N</c>, and
/// now and then all files so far in <c>N.compact</c>. A manifest that cannot be parsed is still being written, and commits nothing.
/// </remarks>
internal sealed partial class CommitManifests
{
    private const int ParallelReads = 16;

    private readonly HashSet<(string Folder, string Id)> _transactions = [];
    private readonly HashSet<string> _streamFolders = [];
    private readonly ConcurrentDictionary<string, bool> _added = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DateTimeOffset> _removed = new(StringComparer.Ordinal);

    // A stream logs absolute addresses, which a copy does not keep. Each of its files has a unique name.
    private readonly ConcurrentDictionary<string, bool> _streamed = new(StringComparer.Ordinal);

    /// <summary>The paths that overwrites have removed.</summary>
    public ICollection<string> RemovedPaths => _removed.Keys;

    /// <summary>Whether an object is such a manifest, or marks the start of a transaction.</summary>
    public static bool Is(string path) => Transaction().IsMatch(path) || IsOfStream(path);

    /// <summary>Whether an object commits a batch of a Spark stream.</summary>
    public static bool IsOfStream(string path) => StreamBatch().IsMatch(path);

    /// <summary>Whether a file is named as Spark names its output.</summary>
    public static bool IsOfSpark(string path) => SparkFile().IsMatch(path);

    /// <summary>The id that all files of a Spark job share; null for another name.</summary>
    public static string? JobOf(string path) => SparkFile().Match(path) is { Success: true } name ? name.Groups["job"].Value : null;

    /// <summary>The folder of a path, with its slash.</summary>
    public static string FolderOf(string path) => path[..(path.LastIndexOf('/') + 1)];

    /// <summary>Reads the manifests among the objects of a listing.</summary>
    public static async Task<CommitManifests> ReadAsync(IObjectStore store, IEnumerable<ObjectInfo> listing, CancellationToken ct)
    {
        var manifests = new CommitManifests();
        var commits = new List<ObjectInfo>();
        var batches = new List<Batch>();
        foreach (var file in listing)
        {
            if (Transaction().Match(file.Path) is { Success: true } transaction)
            {
                manifests._transactions.Add((FolderOf(file.Path), transaction.Groups["id"].Value));
                if (transaction.Groups["committed"].Success) commits.Add(file);
            }
            else if (StreamBatch().Match(file.Path) is { Success: true } batch)
            {
                var number = long.Parse(batch.Groups["number"].ValueSpan, CultureInfo.InvariantCulture);
                batches.Add(new Batch(file, file.Path[..(batch.Index + 1)], number, batch.Groups["compact"].Success));
            }
        }

        manifests._streamFolders.UnionWith(batches.Select(batch => batch.Folder));
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForEachAsync(commits, options, (file, token) => manifests.ReadCommitAsync(store, file, token));
        await Parallel.ForEachAsync(
            batches.GroupBy(batch => batch.Folder).SelectMany(SinceLastCompaction), options,
            (batch, token) => manifests.ReadBatchAsync(store, batch.File, token));
        return manifests;
    }

    /// <summary>Whether the writer's own readers would read a file.</summary>
    public bool IsVisible(ObjectInfo file) => StateOf(file) is CommitState.Unknown or CommitState.Committed;

    public CommitState StateOf(ObjectInfo file)
    {
        if (IsRemoved(file.Path, file.LastModified)) return CommitState.Removed;
        if (SparkFile().Match(file.Path) is not { Success: true } name) return CommitState.Unknown;
        if (_added.ContainsKey(file.Path) || _streamed.ContainsKey(NameOf(file.Path))) return CommitState.Committed;
        var hasManifests = _transactions.Contains((FolderOf(file.Path), name.Groups["id"].Value))
            || _streamFolders.Any(folder => file.Path.StartsWith(folder, StringComparison.Ordinal));
        return hasManifests ? CommitState.Uncommitted : CommitState.Unknown;
    }

    /// <summary>Whether an overwrite has removed a file. Spark uses no name twice, but another name may be written again later.</summary>
    public bool IsRemoved(string path, DateTimeOffset written) =>
        _removed.TryGetValue(path, out var removed) && (written <= removed || IsOfSpark(path));

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    private static IEnumerable<Batch> SinceLastCompaction(IGrouping<string, Batch> log)
    {
        var first = log.Max(batch => batch.IsCompact ? batch.Number : 0);
        return log.Where(batch => batch.Number >= first);
    }

    private async ValueTask ReadCommitAsync(IObjectStore store, ObjectInfo file, CancellationToken ct)
    {
        FileChanges changes;
        try
        {
            changes = await store.ReadJsonAsync<FileChanges>(file.Container, file.Path, StoredJson.Options, ct);
        }
        catch (StorageException e) when (e is DamagedObjectException or ObjectNotFoundException)
        {
            return;
        }

        var folder = FolderOf(file.Path);
        foreach (var name in changes.Added ?? []) _added[folder + name] = true;
        foreach (var name in changes.Removed ?? [])
            _removed.AddOrUpdate(folder + name, file.LastModified, (_, other) => other > file.LastModified ? other : file.LastModified);
    }

    private async ValueTask ReadBatchAsync(IObjectStore store, ObjectInfo file, CancellationToken ct)
    {
        var names = new List<string>();
        try
        {
            await using var content = await store.OpenReadAsync(file.Container, file.Path, ct);
            var version = new byte[2];
            await content.ReadExactlyAsync(version, ct);
            if (!version.AsSpan().SequenceEqual("v1"u8)) return;
            var entries = JsonSerializer.DeserializeAsyncEnumerable<SinkFile>(content, topLevelValues: true, StoredJson.Options, ct);
            await foreach (var entry in entries)
            {
                if (entry is { Path: { } path, Action: "add" }) names.Add(NameOf(path));
            }
        }
        catch (Exception e) when (e is JsonException or EndOfStreamException or ObjectNotFoundException)
        {
            return;
        }

        foreach (var name in names) _streamed[name] = true;
    }

    [GeneratedRegex("/_(?:started|(?<committed>committed))_(?<id>[0-9a-z]+)$")]
    private static partial Regex Transaction();

    [GeneratedRegex(@"/_spark_metadata/(?<number>[0-9]{1,18})(?<compact>\.compact)?$")]
    private static partial Regex StreamBatch();

    [GeneratedRegex("/part-[0-9]+-(?:tid-(?<id>[0-9]+)-)?(?<job>[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})[^/]*$")]
    private static partial Regex SparkFile();

    private sealed record Batch(ObjectInfo File, string Folder, long Number, bool IsCompact);

    private sealed record FileChanges(IReadOnlyList<string>? Added, IReadOnlyList<string>? Removed);

    private sealed record SinkFile(string? Path, string? Action);
}
