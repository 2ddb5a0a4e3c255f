using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Begins and ends transactions over tables. Their statements use <see cref="DatasetCatalog.In"/>.</summary>
internal sealed class Transactions(DatasetCatalog catalog, TimeProvider time)
{
    // Shorter than the two days after which a vacuum deletes the files that no commit has.
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromDays(1);

    private readonly TransactionStore _records = catalog.Log.Transactions;

    private TransactionCommitter Committer => new(catalog, time, this);

    /// <summary>A user's transaction; null if it has ended, or is another's.</summary>
    public async Task<TransactionRecord?> FindAsync(string id, string? owner, CancellationToken ct) =>
        await _records.FindAsync(id, ct) is { } record && record.Owner == owner ? record : null;

    /// <summary>Makes a job the running statement of a transaction. A record that is not stored yet begins one.</summary>
    public Task<TransactionRecord> StartJobAsync(TransactionRecord record, string jobId, CancellationToken ct) =>
        WriteAsync(record with { RunningJob = jobId }, ct);

    /// <summary>Puts the staged commits after what others have committed, so that the next statement sees that too.</summary>
    /// <exception cref="StorageException">They conflict with it.</exception>
    public async Task<TransactionRecord> RebaseAsync(TransactionRecord record, CancellationToken ct)
    {
        var tables = await Concurrent.SelectAsync(record.Tables, async table =>
        {
            if (table.IsReserved || record.DefinitionOf(table.Name) is not null) return table;
            if ((await catalog.Log.FindAsync(table.Name, ct))?.Version == table.Version) return table;
            var commit = await _records.SquashAsync(record, table.Name, ct) ?? throw TransactionStore.Conflict(table.Name);
            return table with { Version = (await new ConflictCheck(catalog, record, commit).CheckLatestAsync(ct)).Version };
        }, ct);
        return tables.SequenceEqual(record.Tables) ? record : await WriteAsync(record with { Tables = tables }, ct);
    }

    /// <summary>Adds tables to a transaction's <see cref="TransactionRecord.Reads"/> before they are read, and stores it.</summary>
    public async Task<TransactionRecord> AddReadsAsync(TransactionRecord record, IEnumerable<DeltaSnapshot> tables, CancellationToken ct)
    {
        var reads = tables.Where(table => record.DefinitionOf(table.Dataset) is null && !SchemaNames.IsTemporary(table.Dataset))
            .Select(table => new ReadVersion(table.Dataset, table.Metadata.Id, record.Find(table.Dataset)?.Version ?? table.Version));
        var all = record.Reads.UnionBy(reads, read => read.Name).ToList();
        return all.Count == record.Reads.Count && record.ETag is not null ? record : await WriteAsync(record with { Reads = all }, ct);
    }

    public Task<TransactionRecord> SaveAsync(TransactionRecord record, string savepoint, CancellationToken ct) =>
        WriteAsync(record with { SavepointStack = [.. record.SavepointStack, record.SavepointOf(savepoint)] }, ct);

    /// <summary>Removes a savepoint, and those after it.</summary>
    public Task<TransactionRecord> ReleaseAsync(TransactionRecord record, string savepoint, CancellationToken ct) =>
        WriteAsync(record with { SavepointStack = [.. record.SavepointStack.Take(IndexOf(record, savepoint))] }, ct);

    /// <summary>Undoes the commits after a savepoint.</summary>
    public async Task<TransactionRecord> RollBackToAsync(TransactionRecord record, string savepoint, CancellationToken ct)
    {
        var stack = record.SavepointStack.Take(IndexOf(record, savepoint) + 1).ToList();
        var kept = record.Commits.Take(stack[^1].Commits).ToList();
        var undone = await WriteAsync(record with
        {
            RunningJob = null,
            Commits = kept,
            Grants = [.. record.Grants.Take(stack[^1].Grants)],
            Schemas = [.. record.Schemas.Take(stack[^1].Schemas)],
            Temporaries = [.. record.Temporaries.Take(stack[^1].Temporaries)],
            Tables = [.. record.Tables.IntersectBy(kept.Select(commit => commit.Table), table => table.Name)],
            SavepointStack = stack,
        }, ct);
        await _records.DiscardAsync(record, record.Commits.Skip(kept.Count), ct);
        await ReleaseNamesAsync(record.Tables.Except(undone.Tables), ct);
        await DeleteTemporariesAsync(record.Temporaries.Skip(undone.Temporaries.Count), ct);
        return undone;
    }

    /// <inheritdoc cref="TransactionCommitter.CommitAsync"/>
    public Task<CommitOutcome> CommitAsync(TransactionRecord record, CancellationToken ct) => Committer.CommitAsync(record, ct);

    /// <summary>Ends a transaction, and deletes all that it has staged. One that has decided to commit is completed instead.</summary>
    /// <param name="id">The transaction.</param>
    /// <param name="hasNoCommit">Whether the caller has run its COMMIT, and knows that nothing was published.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task AbortAsync(string id, bool hasNoCommit, CancellationToken ct)
    {
        while (await _records.FindAsync(id, ct) is { } record)
        {
            if (record.State == TransactionState.Committed)
            {
                await Committer.RecoverAsync(record, ct);
            }
            else if (record.State == TransactionState.Committing && record.IsOneCommit() && !hasNoCommit)
            {
                // Its commit may be in the log, or on its way there. If not, a vacuum deletes its files.
                await _records.DeleteAsync(record, ct);
            }
            else if (await _records.TryWriteAsync(record with { State = TransactionState.Aborted }, ct) is { } aborted)
            {
                foreach (var table in record.Tables.Where(_ => record.State != TransactionState.Open))
                    await catalog.Log.FindStateAsync(table.Name, ct); // Releases its lock.
                await _records.DiscardAsync(aborted, aborted.Commits, ct);
                await ReleaseNamesAsync(aborted.Tables, ct);
                await DeleteTemporariesAsync(aborted.Temporaries, ct);
                await _records.DeleteAsync(aborted, ct);
            }
        }
    }

    /// <summary>Aborts the transactions that have changed a table, because their files may have rows that are being erased.</summary>
    public async Task AbortAllAsync(string table, CancellationToken ct)
    {
        foreach (var id in await _records.ListAsync(table, ct)) await AbortAsync(id, hasNoCommit: false, ct);
    }

    /// <summary>Ends the transactions whose clients have gone away without doing that.</summary>
    public async Task ExpireAsync(CancellationToken ct)
    {
        foreach (var id in await _records.ListByPrefixAsync("", ct))
        {
            if (await _records.FindAsync(id, ct) is not { } record || _records.IsCommitting(record)) continue;
            if (record.State != TransactionState.Open || time.GetUtcNow() - record.UpdatedAt > s_idleTimeout)
                await AbortAsync(id, hasNoCommit: false, ct);
        }
    }

    /// <summary>Stores a record.</summary>
    /// <exception cref="StorageException">Another writer has changed or deleted it since it was read.</exception>
    public async Task<TransactionRecord> WriteAsync(TransactionRecord record, CancellationToken ct) =>
        await _records.TryWriteAsync(record, ct) ?? throw TransactionStore.Ended();

    // Frees the names that were reserved for commits which will never be published.
    private Task ReleaseNamesAsync(IEnumerable<StagedTable> tables, CancellationToken ct) =>
        Concurrent.ForEachAsync(tables.Where(table => table.IsReserved), async table =>
        {
            var scope = table.HasCopiedSettings ? DeletionScope.Copy : DeletionScope.Log;
            if (await catalog.Log.FindHeadAsync(table.Name, ct) is { } head && head.Metadata.Id == table.Id)
                await new TableDeletion(catalog.Store, catalog.Listing, time).TryDeleteAsync(table.Name, head, scope, ct);
        }, ct);

    private Task DeleteTemporariesAsync(IEnumerable<string> names, CancellationToken ct) =>
        Concurrent.ForEachAsync(names.Distinct(), async name =>
        {
            while (await catalog.Log.Committed.FindAsync(name, ct) is { } table)
                await new TableDeletion(catalog.Store, catalog.Listing, time).TryDeleteAsync(name, table, DeletionScope.Folder, ct);
        }, ct);

    private static int IndexOf(TransactionRecord record, string savepoint) =>
        record.SavepointStack.ToList().FindLastIndex(one => one.Name == savepoint) is >= 0 and var index ? index
            : throw new StorageException($"There is no savepoint '{savepoint}'.") { Code = ErrorCodes.UnknownObject };
}
