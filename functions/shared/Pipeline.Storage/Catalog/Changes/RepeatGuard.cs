namespace Pipeline.Storage;

/// <summary>Follows the commits since an incremental reader's last run, and rejects rows that replace those it has read.</summary>
/// <param name="table">The table's latest version.</param>
/// <param name="lastRead">The version that the last run has read.</param>
/// <param name="unread">The files that were added since that run, by their ids. The caller updates them after each check.</param>
internal sealed class RepeatGuard(DeltaSnapshot table, long lastRead, IReadOnlyDictionary<string, DeltaAdd> unread)
{
    // The files into which unread ones were merged, by their ids, and whether they may have read rows too.
    private readonly Dictionary<string, bool> _merged = [];

    /// <summary>Checks the next commit, given the versions of files that it has ended.</summary>
    /// <exception cref="UntrackedRowsException">It has replaced rows that were read.</exception>
    public void Check(TableCommit commit, long version, List<PastRecord> ended)
    {
        var addsRows = !DeltaOperations.IsDelete(commit.Operation) && commit.Added.Any(file => RewriteMarks.SourceOf(file) is null);
        var files = ended.ConvertAll(past => past.File);
        // COPY INTO removes no rows, and the earlier ones of a correction may have been deleted before it.
        var correctsRead = ended.Exists(past => past is { IsSuperseded: true, File.Rows: > 0 } && past.File.Version <= lastRead);
        if (addsRows && (correctsRead || !commit.Removed.All(file => HasOnlyUnreadRows(file, commit, files))))
        {
            var ofFiles = files.Count == 0 ? "" : $", of {FileNames.Some(files.ConvertAll(file => file.ShownName()))}";
            throw new UntrackedRowsException($"version {version} ({commit.Operation}) replaced rows that were read{ofFiles}");
        }

        TrackMerges(commit);
    }

    /// <summary>Checks that no unread file was in the table up to the last run, and has been deleted in between.</summary>
    /// <exception cref="UntrackedRowsException">One was.</exception>
    public void CheckDeliveries()
    {
        if (unread.Count == 0 || LoadOptions.Of(table).Duplicates != LoadPolicy.Reject) return;
        var earlier = FileRecords.History(table).Select(past => past.File).Where(file => file.Version <= lastRead)
            .Select(file => file.ContentKey()).OfType<string>().ToHashSet();
        var files = unread.Values.Select(file => FileRecords.Of(table).GetValueOrDefault(UploadOrigin.NameOf(file) ?? ""));
        if (files.FirstOrDefault(file => file is { MayRepeat: false } && earlier.Contains(file.ContentKey() ?? "")) is { } again)
            throw new UntrackedRowsException($"'{again.ShownName()}' has the content of a deleted file, whose rows may have been read");
    }

    private bool HasOnlyUnreadRows(DeltaRemove file, TableCommit commit, List<FileRecord> ended)
    {
        var id = RewriteMarks.IdOf(file.Path);
        if (unread.ContainsKey(id)) return true;
        if (!_merged.TryGetValue(id, out var hasReadRows))
            return ended.Exists(one => one.Rows == 0 && one.Name == DatasetUploads.ShownName(Uri.UnescapeDataString(file.Path)));

        // An upload has cut the rows of some names out of it.
        var names = unread.Values.Select(UploadOrigin.NameOf).ToHashSet();
        return ended.Count > 0 && ended.TrueForAll(one => one.Rows == 0 || names.Contains(one.Name))
            && (!hasReadRows || commit.Added.Any(rest => RewriteMarks.SourceOf(rest) == id));
    }

    private void TrackMerges(TableCommit commit)
    {
        var sources = commit.Vacated.Select(file => RewriteMarks.IdOf(file.Path)).ToList();
        var mergesUnread = sources.Exists(id => unread.ContainsKey(id) || _merged.ContainsKey(id));
        var mergesRead = sources.Exists(id => !unread.ContainsKey(id) && _merged.GetValueOrDefault(id, true));
        foreach (var file in commit.Written)
        {
            var id = RewriteMarks.IdOf(file.Path);
            if (RewriteMarks.SourceOf(file) is { } source && _merged.TryGetValue(source, out var hasReadRows)) _merged[id] = hasReadRows;
            else if (!file.DataChange && mergesUnread) _merged[id] = mergesRead;
        }
    }
}
