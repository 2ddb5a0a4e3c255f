namespace Pipeline.Storage;

/// <summary>The files that hold every row which has joined or left a table between two versions. Compactions do not count.</summary>
/// <param name="Added">The files that joined it, also those that have left since.</param>
/// <param name="Removed">The files that left it.</param>
internal sealed record TableDiff(IReadOnlyList<DeltaAdd> Added, IReadOnlyList<DeltaAdd> Removed)
{
    public bool IsEmpty => Added.Count + Removed.Count == 0;

    /// <summary>Reads the commits between two versions.</summary>
    /// <param name="log">Reads logs.</param>
    /// <param name="table">The table, at the later version or after it.</param>
    /// <param name="from">The earlier version.</param>
    /// <param name="to">The later version.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="UntrackedRowsException">The log no longer tells, or the schema has changed.</exception>
    public static async Task<TableDiff> ReadAsync(DeltaLog log, DeltaSnapshot table, long from, long to, CancellationToken ct)
    {
        var commits = new List<TableCommit>();
        for (var version = from + 1; version <= to; version++) commits.Add(await log.CommitAtAsync(table, version, ct) ?? throw Expired());
        if (commits.Exists(commit => commit.Kind == CommitKind.Erased))
            throw new UntrackedRowsException("an erasure or pseudonymisation has removed its history");
        if (commits.Exists(commit => commit.Metadata?.HasSchemaOf(table.Metadata) == false))
            throw new UntrackedRowsException("its columns have changed");
        return await OfAsync(log, table, from, commits, ct);
    }

    /// <summary>That of the commits which follow a version.</summary>
    /// <exception cref="UntrackedRowsException">That version is no longer retained.</exception>
    public static async Task<TableDiff> OfAsync(
        DeltaLog log, DeltaSnapshot table, long from, IReadOnlyList<TableCommit> commits, CancellationToken ct)
    {
        var removed = commits.SelectMany(commit => commit.Removed).Select(file => file.Path).ToHashSet();
        // Only the action that added a file has its statistics.
        var earlier = removed.Count == 0 ? [] : (await ReadVersionAsync(log, table, from, ct)).Files.Values;
        var left = earlier.Concat(commits.SelectMany(commit => commit.Written)).Where(file => removed.Contains(file.Path));
        return new TableDiff([.. commits.SelectMany(commit => commit.Added)], [.. left.DistinctBy(file => file.Key)]);
    }

    /// <exception cref="UntrackedRowsException">It is no longer retained.</exception>
    public static async Task<DeltaSnapshot> ReadVersionAsync(DeltaLog log, DeltaSnapshot table, long version, CancellationToken ct)
    {
        try
        {
            return await log.ReadAsync(table, new DatasetVersion(table.Dataset, version), ct);
        }
        catch (DeltaException)
        {
            throw Expired();
        }
    }

    public static UntrackedRowsException Expired() => new("the version that was read last is no longer retained");
}
