namespace Pipeline.Storage;

/// <summary>Reads the commits of a table as <see cref="TableCommit"/>.</summary>
internal static class TableCommits
{
    // Beyond so many commits without a change, one is assumed.
    private const int MaxCommits = 100;

    /// <summary>The commit of a version; null if it is no longer retained.</summary>
    public static async Task<TableCommit?> CommitAtAsync(this DeltaLog log, DeltaSnapshot table, long version, CancellationToken ct) =>
        await log.ReadCommitAsync(table, version, ct) is { } actions ? new TableCommit(actions) : null;

    /// <summary>The commits after a version, up to a snapshot; null if one of them is erased or no longer retained.</summary>
    public static async Task<List<TableCommit>?> CommitsSinceAsync(
        this DeltaLog log, DeltaSnapshot table, long version, CancellationToken ct)
    {
        var commits = new List<TableCommit>();
        for (var next = version + 1; next <= table.Version; next++)
        {
            if (await log.CommitAtAsync(table, next, ct) is not { Kind: not CommitKind.Erased } commit) return null;
            commits.Add(commit);
        }

        return commits;
    }

    /// <summary>The last version after another that changed rows, or else that other. A commit that cannot be read counts.</summary>
    public static async Task<long> LastChangeAsync(this DeltaLog log, DeltaSnapshot table, long after, CancellationToken ct)
    {
        for (var version = table.Version; version > after; version--)
        {
            if (table.Version - version >= MaxCommits || await log.CommitAtAsync(table, version, ct) is not { ChangesRows: false })
                return version;
        }

        return after;
    }
}
