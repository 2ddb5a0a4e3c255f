namespace Pipeline.Storage;

/// <summary>Adds a statement's commits to the logs. <see cref="StagingCommitter"/> does that in a transaction.</summary>
internal interface ICommitter
{
    /// <summary>Keeps the files that this writer converts apart from those of others; empty if writers may share such files.</summary>
    string FileOwner { get; }

    /// <summary>Whether a name has no table, and this writer may create one without ending a deletion or a reservation first.</summary>
    bool MayCreate(NameState state);

    /// <summary>Adds a version to a table.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="before">The version that the change was made for; null where there is none yet.</param>
    /// <param name="operation">What was done, in Delta's words where it has some.</param>
    /// <param name="actions">The change.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="id">The commit's <c>txnId</c>; null for a random one.</param>
    /// <param name="start">For a first version, the <see cref="NameState.Unused.Start"/> that the writer has found.</param>
    Task<CommitResult> TryCommitAsync(
        string dataset, DeltaSnapshot? before, string operation, IReadOnlyList<DeltaAction> actions, CancellationToken ct,
        string? id = null, long? start = null);

    /// <summary>Tells a table's subscribers of a commit.</summary>
    Task NotifyAsync(string dataset, CancellationToken ct);

    /// <summary>Tells the subscribers in one request, for a writer that has looked up the table's success marker.</summary>
    Task NotifyAsync(string dataset, ObjectInfo? marker, CancellationToken ct);
}

/// <summary>Chooses the committer for a view of the logs.</summary>
internal static class Committers
{
    extension(DeltaLog log)
    {
        /// <summary>Stages commits in a statement of a transaction, and otherwise publishes them.</summary>
        public ICommitter Committer =>
            log.Transaction is { Mode: TransactionMode.Stages } own ? new StagingCommitter(log, own) : new PublishingCommitter(log);
    }
}
