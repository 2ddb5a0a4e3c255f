namespace Pipeline.Storage;

/// <summary>
/// The logs of tables as a transaction sees them. A table that the transaction has changed is the version at the start of its statement,
/// followed by the staged commits.
/// </summary>
internal sealed class StagedLog(DeltaLog log, TransactionRecord record)
{
    /// <summary>The value of <see cref="StagedTable.Pseudonyms"/>.</summary>
    public static async Task<string?> PseudonymsOfAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        (await store.FindAsync(DatasetFolders.Container, $"{dataset}/{DatasetFolders.Pseudonyms}", ct))?.ETag;

    /// <summary>The version that the transaction has of a table.</summary>
    public async Task<DeltaSnapshot> ReadAsync(DeltaSnapshot latest, CancellationToken ct)
    {
        if (record.Find(latest.Dataset) is not { } table) return latest;
        if (latest.Metadata.Id != table.Id) throw TransactionStore.Conflict(table.Name);
        var commits = record.CommitsOf(table.Name);
        DeltaSnapshot? cached = null;
        var known = commits.FindLastIndex(commit => log.Cache.Staged.TryGet(KeyOf(commit), out cached)) + 1;
        if (known == commits.Count) return cached!;

        var before = cached ?? await log.ReadBaseAsync(latest, table, ct);
        return Apply(
            before, await log.Transactions.ReadAsync(record, commits.Skip(known), ct) ?? throw TransactionStore.Conflict(table.Name));
    }

    /// <summary>The actions of a staged version; null if the version is not staged.</summary>
    public async Task<List<DeltaAction>?> ReadCommitAsync(string dataset, long version, CancellationToken ct)
    {
        if (record.Find(dataset) is not { } table || version <= table.Version) return null;
        var commit = record.CommitsOf(dataset).ElementAtOrDefault((int)(version - table.Version - 1));
        return (commit is null ? null : await log.Transactions.ReadAsync(record, commit, ct)) ?? throw TransactionStore.Conflict(dataset);
    }

    /// <summary>Makes and caches the transaction's version of a table, from an earlier version and the staged commits after that.</summary>
    public DeltaSnapshot Apply(DeltaSnapshot before, IReadOnlyList<IReadOnlyList<DeltaAction>> later)
    {
        var state = DeltaState.After(before, later.SelectMany(actions => actions));
        var (table, commits) = (record.Find(before.Dataset)!, record.CommitsOf(before.Dataset));
        var at = DateTimeOffset.FromUnixTimeMilliseconds(later[^1][0].CommitInfo!.Timestamp!.Value);
        var snapshot = new DeltaSnapshot(table.Name, table.Version + commits.Count, at, state) { StagedBy = record.Id };
        log.Cache.Staged.AddOrUpdate(KeyOf(commits[^1]), snapshot);
        if (commits is [.., var previous, _]) log.Cache.Staged.TryRemove(KeyOf(previous));
        return snapshot;
    }

    private string KeyOf(StagedCommit commit) => $"{record.PathOf(commit)}@{record.Find(commit.Table)!.Version}";
}
