using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Finds the rows that were added to a table after a version, from the commits since then.</summary>
internal static class AddedRows
{
    /// <summary>Marks a file as having no new rows, but those of another file that remain.</summary>
    public static DeltaAdd AsRewrite(DeltaAdd file, DeltaAdd source) => RewriteMarks.AsRewrite(Clustering.Like(file, source), source);

    /// <summary>
    /// The data files with those rows. A compaction adds none: the files that it has merged are read instead, while they are retained.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="log">Reads logs.</param>
    /// <param name="table">The table.</param>
    /// <param name="version">The last version that was read.</param>
    /// <param name="mayRepeat">Whether the reader may get rows again, as after CREATE OR REPLACE TABLE.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="UntrackedRowsException">The log or the files no longer tell which rows are new.</exception>
    public static async Task<IReadOnlyList<DeltaAdd>> SinceAsync(
        IObjectStore store, DeltaLog log, DeltaSnapshot table, long version, bool mayRepeat, CancellationToken ct)
    {
        var files = new Dictionary<string, DeltaAdd>(StringComparer.Ordinal);
        var guard = mayRepeat ? null : new RepeatGuard(table, version, files);
        var endedIn = FileRecords.History(table).ToLookup(past => past.Version);
        for (var next = version + 1; next <= table.Version; next++)
        {
            var commit = await log.CommitAtAsync(table, next, ct)
                ?? throw new UntrackedRowsException($"version {next} is older than its retention period");
            Apply(files, commit, next, [.. endedIn[next]], guard);
        }

        guard?.CheckDeliveries();
        foreach (var file in files.Values.Where(file => !table.Files.ContainsKey(file.Key)))
        {
            if (await store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(table.Dataset, file.Path), ct) is null)
                throw new UntrackedRowsException("new files were compacted, and the originals are older than its retention period");
        }

        return [.. files.Values];
    }

    private static void Apply(
        Dictionary<string, DeltaAdd> files, TableCommit commit, long version, List<PastRecord> ended, RepeatGuard? guard)
    {
        var (operation, added) = (commit.Operation, commit.Added.ToList());
        var (isDelete, replacesAll) = (DeltaOperations.IsDelete(operation), DeltaOperations.ReplacesTable(operation));
        if (commit.Kind == CommitKind.Erased && !isDelete && !DeltaOperations.IsCompaction(operation))
            throw new UntrackedRowsException($"an erasure or pseudonymisation has removed version {version} from its history");
        if (files.Count > 0 && DeltaOperations.RewritesColumn(operation))
            throw new UntrackedRowsException($"version {version} ({operation}) changed the columns of rows that had not been read");
        if (commit.Kind == CommitKind.Rewritten && !isDelete)
            throw new UntrackedRowsException($"version {version} ({operation}) changed existing rows");
        var removed = commit.Removed.Select(file => RewriteMarks.IdOf(file.Path)).ToHashSet();
        var isRestated = replacesAll || added.Exists(RewriteMarks.IsRestatement);
        if (guard is not null && isRestated && added.Count > 0 && !removed.IsSubsetOf(files.Keys))
            throw new UntrackedRowsException($"version {version} ({operation}) replaced rows that were read, perhaps by the same rows");
        guard?.Check(commit, version, ended);

        // Another engine's DELETE may not say which file has become which. The rows then count as they were added.
        string? Source(DeltaAdd file) => RewriteMarks.SourceOf(file)
            ?? (removed.Contains(RewriteMarks.IdOf(file.Path)) && isDelete ? RewriteMarks.IdOf(file.Path) : null);
        if (isDelete && added.Exists(file => Source(file) is null)) return;
        var fresh = added.FindAll(file => Source(file) is not { } source || files.ContainsKey(source));
        // An upload replaces an earlier one, also if a compaction has merged that since.
        var names = removed.Count == 0 ? [] : fresh.Select(UploadOrigin.NameOf).OfType<string>().ToHashSet();
        if (names.Count > 0) names.UnionWith(ended.Select(past => past.File.Name));
        if (names.Count > 0)
            removed.UnionWith(files.Where(file => names.Contains(UploadOrigin.NameOf(file.Value) ?? "")).Select(f => f.Key));
        // A restatement replaces whole partitions, with the rows of files that a compaction has merged.
        var partitions = commit.Removed.Where(_ => isRestated).Select(file => PartitionOf(file.PartitionValues)).ToHashSet();
        if (isRestated)
            removed.UnionWith(files.Keys.Where(id => replacesAll || partitions.Contains(PartitionOf(files[id].PartitionValues))));
        foreach (var id in removed) files.Remove(id);
        foreach (var file in fresh) files[RewriteMarks.IdOf(file.Path)] = file;
    }

    private static string PartitionOf(IReadOnlyDictionary<string, string?>? values) =>
        JsonSerializer.Serialize(values?.OrderBy(value => value.Key, StringComparer.Ordinal).ToList() ?? []);
}

/// <summary>The new rows of a table cannot be told from the others.</summary>
/// <param name="reason">Why, as a clause.</param>
internal sealed class UntrackedRowsException(string reason) : StorageException(reason);
