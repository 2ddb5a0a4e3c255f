using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Reads, writes and deletes the records of transactions and their staged commits.</summary>
internal sealed class TransactionStore(IObjectStore store, TimeProvider time)
{
    // Without a slash, a record belongs to no dataset.
    private const string Prefix = ".transaction-";
    private const string Container = DatasetFolders.Container;

    // A commit that takes longer is taken for dead, and the next user of one of its tables aborts it.
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Null once the transaction has ended.</summary>
    public async Task<TransactionRecord?> FindAsync(string id, CancellationToken ct) =>
        await store.FindJsonAsync<TransactionRecord>(Container, Prefix + id, JsonSerializerOptions.Web, ct) is var (record, etag)
            ? record with { ETag = etag } : null;

    /// <summary>The ids of the transactions that start with a prefix.</summary>
    public async Task<List<string>> ListByPrefixAsync(string prefix, CancellationToken ct) =>
        await store.ListAsync(Container, Prefix + prefix, ct).Select(file => file.Path[Prefix.Length..]).ToListAsync(ct);

    /// <summary>The ids of the transactions that have staged commits of a table.</summary>
    public async Task<List<string>> ListAsync(string table, CancellationToken ct) =>
        await store.ListAsync(Container, $"{table}/{TransactionRecord.Folder}/", ct)
            .Select(file => file.Path.Split('/')[2]).Distinct().ToListAsync(ct);

    /// <summary>Stores a record, and returns it; null if another writer has changed or deleted it since it was read.</summary>
    public async Task<TransactionRecord?> TryWriteAsync(TransactionRecord record, CancellationToken ct)
    {
        record = record with { UpdatedAt = time.GetUtcNow(), Revision = Guid.NewGuid() };
        var condition = WriteCondition.IfUnchanged(record.ETag);
        if (await store.TryWriteJsonAsync(Container, Prefix + record.Id, record, condition, ct) is { } written)
            return record with { ETag = written.ETag };
        return await FindAsync(record.Id, ct) is { } stored && stored.Revision == record.Revision ? stored : null;
    }

    /// <summary>The same with one more staged commit.</summary>
    public async Task<TransactionRecord?> TryAppendAsync(
        TransactionRecord record, StagedCommit commit, IEnumerable<DeltaAction> actions, CancellationToken ct)
    {
        using var lines = new MemoryStream(DeltaAction.Write(actions));
        await store.WriteAsync(Container, record.PathOf(commit), lines, WriteCondition.None, ct);
        var appended = await TryWriteAsync(record with { Commits = [.. record.Commits, commit] }, ct);
        if (appended is null) await store.DeleteAsync(Container, record.PathOf(commit), ct);
        return appended;
    }

    /// <summary>Whether its COMMIT may still be running.</summary>
    public bool IsCommitting(TransactionRecord record) =>
        record.State == TransactionState.Committing && IsActive(record);

    /// <summary>Whether it has made a step within the last minute.</summary>
    public bool IsActive(TransactionRecord record) => time.GetUtcNow() - record.UpdatedAt < s_commitTimeout;

    /// <summary>The actions of a staged commit; null if it was deleted, with its transaction or with its table.</summary>
    public Task<List<DeltaAction>?> ReadAsync(TransactionRecord record, StagedCommit commit, CancellationToken ct) =>
        store.ReadActionsAsync(commit.Table, record.PathOf(commit), ct);

    /// <summary>The actions of some staged commits, in their order; null if one was deleted.</summary>
    public async Task<List<List<DeltaAction>>?> ReadAsync(TransactionRecord record, IEnumerable<StagedCommit> commits, CancellationToken ct)
    {
        var read = await Concurrent.SelectAsync(commits.ToList(), commit => ReadAsync(record, commit, ct), ct);
        return read.Contains(null) ? null : [.. read.OfType<List<DeltaAction>>()];
    }

    /// <summary>All that a transaction changes about a table; null if its staged commits were deleted.</summary>
    public async Task<SquashedCommit?> SquashAsync(TransactionRecord record, string dataset, CancellationToken ct) =>
        record.Find(dataset) is { } table && await ReadAsync(record, record.CommitsOf(dataset), ct) is { } commits
            ? SquashedCommit.Of(table, commits) : null;

    /// <summary>Deletes staged commits that will never be published, with the data files that their jobs have written.</summary>
    public Task DiscardAsync(TransactionRecord record, IEnumerable<StagedCommit> commits, CancellationToken ct) =>
        Concurrent.ForEachAsync(commits, async commit =>
        {
            var actions = await ReadAsync(record, commit, ct) ?? [];
            var paths = actions.Select(action => action.Add?.Path ?? action.Remove?.Path).OfType<string>()
                .Where(path => commit.Job == record.Id || $"/{path}".Contains($"/{commit.Job}~", StringComparison.Ordinal));
            // Converted files and the copies of a rename are not named after their job.
            if (commit.OwnsFiles || commit.Effect == StagedEffect.CreatesTable)
                paths = paths.Union(actions.Select(action => action.Add?.Path).OfType<string>().Where(DatasetFolders.IsTableFile));
            foreach (var path in paths)
                await DeltaFiles.DeleteAsync(store, commit.Table, DeltaPath.ToObject(commit.Table, path), ct);
            await store.DeleteAsync(Container, record.PathOf(commit), ct);
        }, ct);

    /// <summary>Deletes a record with its staged commits. Data files stay.</summary>
    public async Task DeleteAsync(TransactionRecord record, CancellationToken ct)
    {
        // The listing also has the commits of attempts that have lost a race.
        foreach (var table in record.Tables)
        {
            var files = await store.ListAsync(Container, $"{table.Name}/{TransactionRecord.Folder}/{record.Id}/", ct).ToListAsync(ct);
            await Concurrent.ForEachAsync(files, file => store.DeleteAsync(Container, file.Path, ct), ct);
        }

        await store.DeleteAsync(Container, Prefix + record.Id, ct);
    }

    /// <summary>The error for a transaction that cannot go on.</summary>
    public static StorageException Ended() => StorageException.WriteConflict(
        "The transaction has ended: it was committed or rolled back, was idle for a day, or was aborted by an erasure or by a writer that "
        + "needed one of its names. Start a new one.");

    /// <summary>The error for a table that others have changed.</summary>
    public static StorageException Conflict(string table) => StorageException.WriteConflict(
        $"Write conflict: another writer has changed '{table}' during the transaction, so nothing was written. Run it again.");
}
