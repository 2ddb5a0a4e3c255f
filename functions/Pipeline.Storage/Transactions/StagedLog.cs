using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>
/// The logs of tables as the current <see cref="TransactionScope"/> sees them. A table that the transaction has changed is the version at
/// the start of its statement, followed by the staged commits.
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
        var known = commits.FindLastIndex(commit => _snapshots.TryGet(KeyOf(record, commit), out cached)) + 1;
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

    /// <summary>Whether a version says that a name has no table, and the running statement may stage on top of it.</summary>
    public static bool IsVacant(DeltaSnapshot last) =>
        last.IsDeleted && TransactionScope.IsStaging && (last.IsStaged || NameReservations.IsOwn(last));

    /// <summary>The same as <see cref="TryStageAsync"/> for a name that has no table. It reserves one that has no log.</summary>
    public async Task<DeltaSnapshot?> TryStageOnVacantAsync(
        string name, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin, CancellationToken ct)
    {
        var record = await RunningAsync(ct);
        var last = await log.FindLastAsync(name, ct) ?? await log.Reservations.TryReserveAsync(name, ct);
        if (last is null || !IsVacant(last)) return null;
        if (EffectOf(last, actions) == StagedEffect.CreatesTable)
        {
            if (record.Find(name) is { IsReserved: false } old)
                actions = TableReplacement.Continue(await ReadBaseAsync(old, ct), actions, origin);
            actions = [actions[0], .. last.Files.Values.Select(file => TableCommitter.Removal(file, true, now: 0)), .. actions.Skip(1)];
        }

        return await TryStageAsync(last, actions, ct, origin);
    }

    /// <summary>The transaction of the running statement.</summary>
    /// <exception cref="StorageException">It has ended, or has gone on to another statement.</exception>
    public async Task<TransactionRecord> RunningAsync(CancellationToken ct) =>
        await FindAsync(ct) is { } record && record.RunningJob == TransactionScope.Current!.Job ? record : throw TransactionStore.Ended();

    /// <summary>What the current transaction has made of a name.</summary>
    public async Task<StagedEffect> EffectOnAsync(string name, CancellationToken ct) =>
        (await FindAsync(ct))?.DefinitionOf(name)?.Effect ?? StagedEffect.Changes;

    /// <summary>The committed version that a table's staged commits follow.</summary>
    public async Task<DeltaSnapshot> ReadBaseAsync(StagedTable table, CancellationToken ct) =>
        await log.FindHeadAsync(table.Name, ct) is { } head && head.Metadata.Id == table.Id
            ? await ReadBaseAsync(head, table, ct) : throw TransactionStore.Conflict(table.Name);

    /// <summary>Stages a commit, and returns the new version; null if another attempt of the job has come first.</summary>
    public async Task<DeltaSnapshot?> TryStageAsync(
        DeltaSnapshot before, IReadOnlyList<DeltaAction> actions, CancellationToken ct, RenameOrigin? origin = null)
    {
        var scope = TransactionScope.Current!;
        var record = await RunningAsync(ct);
        var name = before.Dataset;
        var table = record.Find(name) ?? new StagedTable(name, before.Metadata.Id, before.Version, await PseudonymsOfAsync(store, name, ct))
        {
            IsReserved = before.IsDeleted,
            View = before.IsDeleted ? await new StagedViews(store, log).VersionOfAsync(name, ct) : null,
        };
        if (before.Version != table.Version + record.CommitsOf(name).Count) return null;

        var commit = new StagedCommit(name, scope.Job!, TransactionScope.NewId())
        {
            Effect = EffectOf(before, actions),
            Origin = origin,
            OwnsFiles = actions.All(action => action.Add is not { Key: var key } || !before.Files.ContainsKey(key)),
        };
        var staged = await transactions.TryAppendAsync(record with { Tables = [.. record.Tables.Union([table])] }, commit, actions, ct);
        scope.Keep(staged);
        if (staged is null) return null;

        var state = new DeltaState(before);
        foreach (var action in actions) state.Apply(action);
        return Keep(staged, table, actions, state);
    }

    /// <summary>The value of <see cref="StagedTable.Pseudonyms"/>.</summary>
    public static async Task<string?> PseudonymsOfAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        (await store.FindAsync(DatasetFolders.Container, DatasetPseudonyms.PathOf(dataset), ct))?.ETag;

    private static string KeyOf(TransactionRecord record, StagedCommit commit) =>
        $"{record.PathOf(commit)}@{record.Find(commit.Table)!.Version}";

    private static StagedEffect EffectOf(DeltaSnapshot before, IReadOnlyList<DeltaAction> actions)
    {
        if (actions.LastOrDefault(action => action.MetaData is not null)?.MetaData is not { } metadata) return StagedEffect.Changes;
        if (metadata.Configuration.ContainsKey(StagedViews.Setting)) return StagedEffect.CreatesView;
        if (metadata.Configuration.ContainsKey(TableRules.Deleted)) return StagedEffect.Drops;
        return before.IsDeleted ? StagedEffect.CreatesTable : StagedEffect.Changes;
    }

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
        _snapshots.AddOrUpdate(KeyOf(record, commits[^1]), snapshot);
        if (commits is [.., var previous, _]) _snapshots.TryRemove(KeyOf(record, previous));
        return snapshot;
    }
}
