namespace Pipeline.Storage;

/// <summary>
/// Commits a transaction. One table needs only its Delta commit. Several are checked and locked in the order of their names. Then one write
/// of the record decides, and their commits are published.
/// </summary>
internal sealed class TransactionCommitter(DatasetCatalog catalog, TimeProvider time, Transactions transactions)
{
    private readonly TransactionStore _records = catalog.Log.Transactions;
    private readonly TransactionPublisher _publisher = new(catalog.Log) { OnPublished = CommitTracker.MarkCommitted };

    /// <summary>Commits an open transaction.</summary>
    /// <exception cref="PartialCommitException">Another engine has undone its change to a table.</exception>
    /// <exception cref="StorageException">It has a conflict, and was rolled back. After other errors, it may have committed.</exception>
    public async Task<CommitOutcome> CommitAsync(TransactionRecord record, CancellationToken ct)
    {
        var tracker = CommitTracker.Start();
        var commits = new List<SquashedCommit>();
        var (warnings, lost) = (new List<string>(), new List<string>());
        try
        {
            var checks = await CheckAsync(record, ct);
            commits.AddRange(checks.Select(check => check.Commit));
            var redefined = commits.Where(commit => commit.Metadata is not null).Select(commit => commit.Table.Name);
            var review = await catalog.Access.BeginReviewAsync([.. redefined], ct);
            record = await PrepareAsync(record, checks, commits, warnings, ct);
            // From here on, a client that goes away must not leave tables locked.
            record = await DecideAsync(record, checks, warnings, CancellationToken.None);
            await FinishAsync(record, commits, warnings, lost, CancellationToken.None);
            warnings.AddRange(await review.EndAsync(CancellationToken.None));
        }
        catch (Exception e) when (tracker.HasCommitted && AfterCommit.IsOutage(e))
        {
            warnings.Add(AfterCommit.Warning("transaction", e));
        }
        catch (StorageException e) when (e is IncompatibleColumnsException or DataPolicyException or { Code: ErrorCodes.WriteConflict })
        {
            await transactions.AbortAsync(record.Id, hasNoCommit: true, CancellationToken.None);
            throw;
        }

        if (lost.Count > 0) throw new PartialCommitException(lost);
        return new CommitOutcome([.. commits.Where(commit => commit.Drops).Select(commit => commit.Table)], warnings);
    }

    /// <summary>Completes a transaction that has decided to commit, and whose host may have died.</summary>
    public async Task RecoverAsync(TransactionRecord record, CancellationToken ct)
    {
        var commits = await Concurrent.SelectAsync(record.Tables, table => _records.SquashAsync(record, table.Name, ct), ct);
        await FinishAsync(record, [.. commits.OfType<SquashedCommit>()], warnings: [], lost: [], ct);
    }

    private async Task<List<ConflictCheck>> CheckAsync(TransactionRecord record, CancellationToken ct)
    {
        var checks = new List<ConflictCheck>();
        foreach (var table in record.Tables.OrderBy(table => table.Name, StringComparer.Ordinal))
        {
            var commit = await _records.SquashAsync(record, table.Name, ct) ?? throw TransactionStore.Conflict(table.Name);
            var check = new ConflictCheck(catalog, record, commit);
            await check.CheckFilesAsync(ct);
            await check.CheckLatestAsync(ct);
            checks.Add(check);
        }

        return checks;
    }

    // Updates the commits of the tables that get a history or a predecessor.
    private async Task<TransactionRecord> PrepareAsync(
        TransactionRecord record, List<ConflictCheck> checks, List<SquashedCommit> commits, List<string> warnings, CancellationToken ct)
    {
        try
        {
            var bin = new RecycleBin(catalog, time);
            var prepared = await new RelationMoves(catalog, bin, record, commits, warnings).PrepareAsync(ct);
            foreach (var name in prepared.Commits.Skip(record.Commits.Count).Select(commit => commit.Table))
            {
                commits[commits.FindIndex(commit => commit.Table.Name == name)] =
                    await _records.SquashAsync(prepared, name, ct) ?? throw TransactionStore.Conflict(name);
            }

            return prepared;
        }
        catch (StorageException e) when (e is ObjectNotFoundException or DeltaException)
        {
            // A table that was being copied may have been dropped.
            foreach (var check in checks) await check.CheckLatestAsync(ct);
            throw;
        }
    }

    // This follows the locking of the changed tables. To wait for the lock of another transaction could be a deadlock.
    private Task CheckReadsAsync(TransactionRecord record, CancellationToken ct) =>
        Concurrent.ForEachAsync(record.Reads.Where(read => record.Find(read.Name) is not { IsReserved: false }), async read =>
        {
            var latest = await catalog.Log.FindAsync(read.Name, ct);
            if (latest?.State is NameState.Prepared) throw TransactionStore.Conflict(read.Name);
            await Conflicts.EnsureReadHoldsAsync(catalog.Log, read, latest, ct);
        }, ct);

    private async Task<TransactionRecord> DecideAsync(
        TransactionRecord record, List<ConflictCheck> checks, List<string> warnings, CancellationToken ct)
    {
        record = await _records.TryWriteAsync(record with { State = TransactionState.Committing }, ct) ?? throw TransactionStore.Ended();
        foreach (var check in checks) await LockOrPublishAsync(record, check, ct);

        // A transaction that only reads has seen one moment, as each of its statements has checked.
        if (!record.HasChanges() || record.IsOneCommit()) return record;
        await CheckReadsAsync(record, ct);
        var schemas = new StagedSchemas(catalog, record);
        await schemas.CheckAsync(ct);
        await new StagedGrants(catalog).RestrictAsync(record, warnings, ct);
        await schemas.CreateAsync(ct);
        record = await _records.TryWriteAsync(record with { State = TransactionState.Committed }, ct) ?? throw TransactionStore.Ended();
        CommitTracker.MarkCommitted();
        return record;
    }

    // A reservation is a lock already.
    private async Task LockOrPublishAsync(TransactionRecord record, ConflictCheck check, CancellationToken ct)
    {
        while (await check.CheckLatestAsync(ct) is var latest && !check.Commit.Table.IsReserved)
        {
            var result = record.IsOneCommit()
                ? await _publisher.TryPublishAsync(record, check.Commit, latest, ct)
                : await catalog.Log.Transitions.TryPrepareAsync(latest, record, ct);
            if (result is CommitResult.Committed) return;
        }
    }

    private async Task FinishAsync(
        TransactionRecord record, List<SquashedCommit> commits, List<string> warnings, List<string> lost, CancellationToken ct)
    {
        foreach (var commit in record.State == TransactionState.Committed ? commits : [])
        {
            if (!await _publisher.PublishAsync(record, commit, ct)) lost.Add(commit.Table.Name);
        }

        await new StagedSchemas(catalog, record).ApplyAsync(ct);
        await new StagedGrants(catalog).ApplyAsync(record, warnings, ct);
        await _records.DeleteAsync(record, ct);
        await Concurrent.ForEachAsync(commits, async commit =>
        {
            var table = await catalog.Log.FindHeadAsync(commit.Table.Name, ct);
            if (table?.Metadata.Id == commit.Table.Id) await catalog.Listing.Upkeep.CheckpointAsync(table, ct);
            if (commit.Drops && table?.Metadata.Id == commit.Metadata!.Id)
                await new TableDeletion(catalog.Store, catalog.Listing, time).RemoveAsync(table, ct);
            if (commit is { Drops: false, Table.View: not null } && table?.Metadata.Id == commit.Metadata!.Id)
                await new StagedViews(catalog.Store, catalog.Log).DeleteReplacedAsync(commit.Table, ct);
        }, ct);
    }
}

/// <summary>What follows from a commit.</summary>
/// <param name="Dropped">The tables that it has dropped.</param>
/// <param name="Warnings">What has failed after it.</param>
internal sealed record CommitOutcome(IReadOnlyList<StagedTable> Dropped, IReadOnlyList<string> Warnings);
