namespace Pipeline.Storage;

/// <summary>Publishes what a transaction has staged for a name: its commit, the file of its view, and its success marker.</summary>
/// <param name="log">The log of the transaction's own COMMIT, or the app's log in a recovery.</param>
internal sealed class TransactionPublisher(DeltaLog log)
{
    private readonly StagedViews _views = new(log.Store, log);

    /// <summary>Is called as soon as readers see a table's commit.</summary>
    public Action? OnPublished { get; init; }

    /// <summary>Publishes a commit after a table's version.</summary>
    public async Task<CommitResult> TryPublishAsync(
        TransactionRecord record, SquashedCommit commit, DeltaSnapshot last, CancellationToken ct)
    {
        var changesView = commit.View is not null || commit.Table.IsReserved;
        if (changesView && !await _views.TryPublishAsync(commit, last, ct)) return CommitResult.Conflict;
        var result = await log.Transitions.TryPublishAsync(last, record, commit, ct);
        if (result is CommitResult.Conflicted) return result;
        OnPublished?.Invoke();
        if (commit.Drops) return result;
        await _views.DeleteReplacedAsync(commit.Table, ct);
        await SuccessMarkers.WriteAsync(log.Store, last.Dataset, ct);
        return result;
    }

    /// <summary>Publishes the commit of a transaction that has decided so, unless somebody has done that.</summary>
    /// <returns>False if the commit is lost, because another engine, which knows no locks, has removed files that it replaces.</returns>
    public async Task<bool> PublishAsync(TransactionRecord record, SquashedCommit commit, CancellationToken ct)
    {
        while (await log.FindHeadAsync(commit.Table.Name, ct) is { } last && last.Metadata.Id == commit.Table.Id)
        {
            if (commit.Table.IsReserved)
            {
                await TryPublishAsync(record, commit, last, ct);
                continue;
            }

            var since = await log.CommitsSinceAsync(last, commit.Table.Version, ct);
            if (since is null || since.Exists(other => other.Id == record.Id)) break;
            if (last.State is NameState.Prepared locked && await log.Transitions.HolderOfAsync(locked, ct) != record.Id)
            {
                await log.Locks.WaitAsync(last.Dataset, ct);
                continue;
            }

            if (!commit.Replaced.TrueForAll(last.Files.ContainsKey)) return false;
            if (await TryPublishAsync(record, commit, last, ct) is CommitResult.Committed) break;
        }

        return true;
    }
}
