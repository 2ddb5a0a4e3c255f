using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Finds the rows that were added to a table after a version, from the commits since then.</summary>
internal static class AddedRows
{
    // Marks a file that holds the remaining rows of another one. The value identifies that file.
    private const string RewriteOf = "pipeline.rewriteOf";

    // Marks a file of a job that replaced rows of a table after reading it.
    private const string Restates = "pipeline.restates";

    /// <summary>Marks a file as having no new rows, but those of another file that remain.</summary>
    public static DeltaAdd AsRewrite(DeltaAdd file, DeltaAdd source) => Tagged(Clustering.Like(file, source), RewriteOf, IdOf(source.Path));

    /// <summary>Marks a file whose rows may be those that it replaces.</summary>
    public static DeltaAdd AsRestatement(DeltaAdd file) => Tagged(file, Restates, "true");

    /// <summary>A file without either mark.</summary>
    public static DeltaAdd AsNew(DeltaAdd file) =>
        file with { Tags = file.Tags?.Where(tag => tag.Key is not (RewriteOf or Restates)).ToDictionary() };

    /// <summary>Gives a copy the mark of its original.</summary>
    public static DeltaAdd Like(DeltaAdd copy, DeltaAdd original) =>
        SourceOf(original) is { } id ? Tagged(copy, RewriteOf, id) : IsRestatement(original) ? AsRestatement(copy) : copy;

    /// <summary>Gives a file the mark of its source, if that is among some files that readers never see, by their ids.</summary>
    public static DeltaAdd SkipIntermediate(DeltaAdd file, IReadOnlyDictionary<string, DeltaAdd> unseen)
    {
        if (SourceOf(file) is not { } id || !unseen.TryGetValue(id, out var source)) return file;
        return Like(file with { Tags = file.Tags!.Where(tag => tag.Key != RewriteOf).ToDictionary() }, source);
    }

    /// <summary>A commit whose marks name the new paths of the files that it removes.</summary>
    public static IEnumerable<DeltaAction> WithMovedSources(List<DeltaAction> commit, Func<string, string> newPathOf)
    {
        var moved = commit.Select(action => action.Remove?.Path).OfType<string>().Distinct().ToDictionary(IdOf, newPathOf);
        return commit.Select(action => action.Add is { } file && moved.TryGetValue(SourceOf(file) ?? "", out var path)
            ? action with { Add = Tagged(file, RewriteOf, IdOf(path)) } : action);
    }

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
        for (var next = version + 1; next <= table.Version; next++)
        {
            var commit = await log.CommitAtAsync(table, next, ct)
                ?? throw new UntrackedRowsException($"version {next} is older than its retention period");
            Apply(files, commit, next, mayRepeat);
        }

        foreach (var file in files.Values.Where(file => !table.Files.ContainsKey(file.Key)))
        {
            if (await store.FindAsync(DatasetFolders.Container, DeltaPath.ToObject(table.Dataset, file.Path), ct) is null)
                throw new UntrackedRowsException("new files were compacted, and the originals are older than its retention period");
        }

        return [.. files.Values];
    }

    private static void Apply(Dictionary<string, DeltaAdd> files, TableCommit commit, long version, bool mayRepeat)
    {
        var (operation, added) = (commit.Operation, commit.Added.ToList());
        var (isDelete, replacesAll) = (DeltaOperations.IsDelete(operation), DeltaOperations.ReplacesTable(operation));
        if (commit.Kind == CommitKind.Erased && !isDelete && !DeltaOperations.IsCompaction(operation))
            throw new UntrackedRowsException($"an erasure or pseudonymisation has removed version {version} from its history");
        if (files.Count > 0 && DeltaOperations.RewritesColumn(operation))
            throw new UntrackedRowsException($"version {version} ({operation}) changed the columns of rows that had not been read");
        if (commit.Kind == CommitKind.Rewritten && !isDelete)
            throw new UntrackedRowsException($"version {version} ({operation}) changed existing rows");
        var removed = commit.Removed.Select(file => IdOf(file.Path)).ToHashSet();
        var isRestated = replacesAll || added.Exists(IsRestatement);
        if (!mayRepeat && isRestated && added.Count > 0 && !removed.IsSubsetOf(files.Keys))
            throw new UntrackedRowsException($"version {version} ({operation}) replaced rows that were read, perhaps by the same rows");

        // Another engine's DELETE may not say which file has become which. The rows then count as they were added.
        string? Source(DeltaAdd file) => SourceOf(file) ?? (removed.Contains(IdOf(file.Path)) && isDelete ? IdOf(file.Path) : null);
        if (isDelete && added.Exists(file => Source(file) is null)) return;
        var fresh = added.FindAll(file => Source(file) is not { } source || files.ContainsKey(source));
        // An upload replaces an earlier one of the same name, also if a compaction has merged that since.
        var names = removed.Count == 0 ? [] : fresh.Select(UploadOrigin.NameOf).OfType<string>().ToHashSet();
        if (names.Count > 0)
            removed.UnionWith(files.Where(file => names.Contains(UploadOrigin.NameOf(file.Value) ?? "")).Select(f => f.Key));
        // A restatement replaces whole partitions, with the rows of files that a compaction has merged.
        var partitions = commit.Removed.Where(_ => isRestated).Select(file => PartitionOf(file.PartitionValues)).ToHashSet();
        if (isRestated)
            removed.UnionWith(files.Keys.Where(id => replacesAll || partitions.Contains(PartitionOf(files[id].PartitionValues))));
        foreach (var id in removed) files.Remove(id);
        foreach (var file in fresh) files[IdOf(file.Path)] = file;
    }

    private static string PartitionOf(IReadOnlyDictionary<string, string?>? values) =>
        JsonSerializer.Serialize(values?.OrderBy(value => value.Key, StringComparer.Ordinal).ToList() ?? []);

    private static string? SourceOf(DeltaAdd file) => file.Tags?.GetValueOrDefault(RewriteOf);

    private static bool IsRestatement(DeltaAdd file) => file.Tags?.ContainsKey(Restates) == true;

    /// <summary>Identifies a file in a mark. It is a hash, because a path may contain a value that is erased later.</summary>
    public static string IdOf(string path) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)).AsSpan(0, 12));

    private static DeltaAdd Tagged(DeltaAdd file, string tag, string value) =>
        file with { Tags = new Dictionary<string, string?>(file.Tags ?? new Dictionary<string, string?>()) { [tag] = value } };
}

/// <summary>The new rows of a table cannot be told from the others.</summary>
/// <param name="reason">Why, as a clause.</param>
internal sealed class UntrackedRowsException(string reason) : StorageException(reason);
