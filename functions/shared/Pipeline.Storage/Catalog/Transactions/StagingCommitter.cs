using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stages the commits of a transaction's running statement. Only the transaction sees them until its COMMIT.</summary>
internal sealed class StagingCommitter(DeltaLog log, OpenTransaction transaction) : ICommitter
{
    // A rollback deletes the statement's files.
    public string FileOwner => transaction.Job!;

    public bool MayCreate(NameState state) => state is NameState.Unused || log.IsOwnReservation(state);

    public async Task<CommitResult> TryCommitAsync(
        string dataset, DeltaSnapshot? before, string operation, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        string? id = null, long? start = null)
    {
        var info = await log.InfoOfUserAsync(before, operation, id, ct);
        if (before is not null) return await TryStageAsync(before, [new DeltaAction { CommitInfo = info }, .. actions], origin: null, ct);
        // To give a plain folder its log changes nothing that a rollback would have to undo.
        return DeltaOperations.IsConversion(operation) ? await log.Transitions.TryCommitAsync(dataset, null, info, actions, start, ct)
            : await TryCreateAsync(dataset, [new DeltaAction { CommitInfo = info }, .. actions], origin: null, ct);
    }

    // The COMMIT notifies.
    public Task NotifyAsync(string dataset, CancellationToken ct) => Task.CompletedTask;

    public Task NotifyAsync(string dataset, ObjectInfo? marker, CancellationToken ct) => Task.CompletedTask;

    /// <summary>The record of the transaction.</summary>
    /// <exception cref="StorageException">The transaction has ended, or has gone on to another statement.</exception>
    public async Task<TransactionRecord> RunningAsync(CancellationToken ct) =>
        await log.FindTransactionAsync(ct) is { } record && record.RunningJob == transaction.Job ? record : throw TransactionStore.Ended();

    /// <summary>Stages a commit for a name without a table. An unused name is reserved first.</summary>
    public async Task<CommitResult> TryCreateAsync(
        string name, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin, CancellationToken ct)
    {
        var record = await RunningAsync(ct);
        var state = await log.FindStateAsync(name, ct);
        if (state is NameState.Unused && await log.Transitions.TryReserveAsync(name, transaction.Id, ct) is CommitResult.Committed(var own))
            state = own.State;
        if (state is not NameState.Reserved { Version: var last } || !log.IsOwnReservation(state)) return CommitResult.Conflict;
        if (EffectOf(last, actions) == StagedEffect.CreatesTable)
        {
            if (record.Find(name) is { IsReserved: false } old)
                actions = TableReplacement.Continue(await log.ReadBaseAsync(old, ct), actions, origin);
            actions = [actions[0], .. last.Files.Values.Select(file => DeltaFiles.Removal(file, true, now: 0)), .. actions.Skip(1)];
        }

        return await TryStageAsync(last, actions, origin, ct);
    }

    /// <summary>Stages a statement about grants, unless an earlier attempt has.</summary>
    public async Task AddGrantAsync(AccessStatement statement, CancellationToken ct)
    {
        while (await RunningAsync(ct) is var record && record.Grants.All(grant => grant.Job != record.RunningJob))
        {
            var isOnUnchanged = statement.On.Type == SecurableType.Table && record.Find(statement.On.Name) is null;
            var grant = new StagedGrant(record.RunningJob!, statement, await AccessContext.FindUserAsync(ct), record.Commits.Count)
            {
                TableId = isOnUnchanged ? (await log.FindAsync(statement.On.Name, ct))?.Metadata.Id : null,
            };
            transaction.Cache(await log.Transactions.TryWriteAsync(record with { Grants = [.. record.Grants, grant] }, ct));
        }
    }

    /// <summary>Stages the change of a schema, unless an earlier attempt has.</summary>
    public async Task AddSchemaAsync(string name, StoredSchema? before, StoredSchema? after, CancellationToken ct)
    {
        while (await RunningAsync(ct) is var record && record.Schemas.All(schema => schema.Job != record.RunningJob))
        {
            var schema = new StagedSchema(record.RunningJob!, name, before, after);
            transaction.Cache(await log.Transactions.TryWriteAsync(record with { Schemas = [.. record.Schemas, schema] }, ct));
        }
    }

    private static StagedEffect EffectOf(DeltaSnapshot before, IReadOnlyList<DeltaAction> actions)
    {
        if (actions.LastOrDefault(action => action.MetaData is not null)?.MetaData is not { } metadata) return StagedEffect.Changes;
        if (DeletionMark.Of(metadata) is { } mark) return mark.View is null ? StagedEffect.Drops : StagedEffect.CreatesView;
        return before.State is NameState.Marked ? StagedEffect.CreatesTable : StagedEffect.Changes;
    }

    // A conflict means that another attempt of the job has come first.
    private async Task<CommitResult> TryStageAsync(
        DeltaSnapshot before, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin, CancellationToken ct)
    {
        var record = await RunningAsync(ct);
        var (name, isReserved) = (before.Dataset, before.State is NameState.Marked);
        var table = record.Find(name)
            ?? new StagedTable(name, before.Metadata.Id, before.Version, await StagedLog.PseudonymsOfAsync(log.Store, name, ct))
            {
                IsReserved = isReserved,
                View = isReserved ? await new StagedViews(log.Store, log).VersionOfAsync(name, ct) : null,
            };
        if (before.Version != table.Version + record.CommitsOf(name).Count) return CommitResult.Conflict;

        var commit = new StagedCommit(name, transaction.Job!, TransactionId.New())
        {
            Effect = EffectOf(before, actions),
            Origin = origin,
            OwnsFiles = actions.All(action => action.Add is not { Key: var key } || !before.Files.ContainsKey(key)),
        };
        var staged = await log.Transactions.TryAppendAsync(record with { Tables = [.. record.Tables.Union([table])] }, commit, actions, ct);
        transaction.Cache(staged);
        return staged is null ? CommitResult.Conflict : new CommitResult.Committed(new StagedLog(log, staged).Apply(before, [actions]));
    }
}
