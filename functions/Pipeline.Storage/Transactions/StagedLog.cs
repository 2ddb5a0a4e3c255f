using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>
/// The logs of tables as the current <see cref="TransactionScope"/> sees them. A table that the transaction has changed is the version at
/// its first change, followed by the staged commits.
/// </summary>
internal sealed class StagedLog(IObjectStore store, DeltaLog log, TransactionStore transactions)
{
    private const int CachedSnapshots = 32;

    // By the path of the last commit, whose name is random.
    private readonly ConcurrentLru<string, DeltaSnapshot> _snapshots = new(CachedSnapshots);

    /// <summary>The version that the transaction has of a table.</summary>
    public async Task<DeltaSnapshot> ApplyAsync(DeltaSnapshot latest, CancellationToken ct)
    {
        if (await FindAsync(ct) is not { } record || record.Find(latest.Dataset) is not { } table) return latest;
        if (latest.Metadata.Id != table.Id) throw TransactionStore.Conflict(table.Name);
        var commits = record.CommitsOf(table.Name);
        DeltaSnapshot? cached = null;
        var known = commits.FindLastIndex(commit => _snapshots.TryGet(record.PathOf(commit), out cached)) + 1;
        if (known == commits.Count) return cached!;

        var state = new DeltaState(cached ?? await ReadBaseAsync(latest, table, ct));
        var read = await transactions.ReadAsync(record, commits.Skip(known), ct) ?? throw TransactionStore.Conflict(table.Name);
        foreach (var action in read.SelectMany(actions => actions)) state.Apply(action);
        return Keep(record, table, read[^1], state);
    }

    /// <summary>The actions of a staged version; null if the version is not staged.</summary>
    public async Task<List<DeltaAction>?> ReadCommitAsync(string dataset, long version, CancellationToken ct)
    {
        if (await FindAsync(ct) is not { } record || record.Find(dataset) is not { } table || version <= table.Version) return null;
        var commit = record.CommitsOf(dataset).ElementAtOrDefault((int)(version - table.Version - 1));
        return (commit is null ? null : await transactions.ReadAsync(record, commit, ct)) ?? throw TransactionStore.Conflict(dataset);
    }

    /// <summary>Stages a commit, and returns the new version; null if another attempt of the job has come first.</summary>
    public async Task<DeltaSnapshot?> TryStageAsync(DeltaSnapshot before, IReadOnlyList<DeltaAction> actions, CancellationToken ct)
    {
        var scope = TransactionScope.Current!;
        if (await FindAsync(ct) is not { } record || record.RunningJob != scope.Job) throw TransactionStore.Ended();
        var name = before.Dataset;
        var table = record.Find(name)
            ?? new StagedTable(name, before.Metadata.Id, before.Version, await PseudonymsOfAsync(store, name, ct));
        if (before.Version != table.Version + record.CommitsOf(name).Count) return null;

        var commit = new StagedCommit(name, scope.Job!, TransactionScope.NewId());
        using var lines = new MemoryStream(DeltaAction.Write(actions));
        await store.WriteAsync(DatasetFolders.Container, record.PathOf(commit), lines, WriteCondition.None, ct);
        var staged = await transactions.TryWriteAsync(
            record with { Tables = [.. record.Tables.Union([table])], Commits = [.. record.Commits, commit] }, ct);
        scope.Keep(staged);
        if (staged is null)
        {
            await store.DeleteAsync(DatasetFolders.Container, record.PathOf(commit), ct);
            return null;
        }

        var state = new DeltaState(before);
        foreach (var action in actions) state.Apply(action);
        return Keep(staged, table, actions, state);
    }

    /// <summary>The value of <see cref="StagedTable.Pseudonyms"/>.</summary>
    public static async Task<string?> PseudonymsOfAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        (await store.FindAsync(DatasetFolders.Container, DatasetPseudonyms.PathOf(dataset), ct))?.ETag;

    private async Task<TransactionRecord?> FindAsync(CancellationToken ct) =>
        TransactionScope.Current is { } scope ? await scope.FindAsync(transactions, ct) : null;

    private async Task<DeltaSnapshot> ReadBaseAsync(DeltaSnapshot latest, StagedTable table, CancellationToken ct)
    {
        if (latest.Version == table.Version) return latest;
        try
        {
            return await log.ReadAsync(latest, new DatasetVersion(table.Name, table.Version), ct);
        }
        catch (DeltaException)
        {
            throw TransactionStore.Conflict(table.Name);
        }
    }

    private DeltaSnapshot Keep(TransactionRecord record, StagedTable table, IReadOnlyList<DeltaAction> last, DeltaState state)
    {
        var commits = record.CommitsOf(table.Name);
        var at = DateTimeOffset.FromUnixTimeMilliseconds(last[0].CommitInfo!.Timestamp!.Value);
        var snapshot = new DeltaSnapshot(table.Name, table.Version + commits.Count, at, state) { IsStaged = true };
        _snapshots.AddOrUpdate(record.PathOf(commits[^1]), snapshot);
        if (commits is [.., var previous, _]) _snapshots.TryRemove(record.PathOf(previous));
        return snapshot;
    }
}
