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
        var actions = new List<DeltaAction>();
        for (var version = from + 1; version <= to; version++)
            actions.AddRange(await log.ReadCommitAsync(table, version, ct) ?? throw Expired());
        if (actions.Exists(action => action.IsErased))
            throw new UntrackedRowsException("an erasure or pseudonymisation has removed its history");
        if (actions.Exists(action => action.MetaData is { } other && !IsSameSchema(other, table.Metadata)))
            throw new UntrackedRowsException("its columns have changed");

        var added = actions.Select(action => action.Add).OfType<DeltaAdd>().ToList();
        var removed = actions.Select(action => action.Remove).Where(file => file?.DataChange == true).Select(file => file!.Path)
            .ToHashSet();
        // Only the action that added a file has its statistics.
        var earlier = removed.Count == 0 ? [] : (await ReadVersionAsync(log, table, from, ct)).Files.Values;
        List<DeltaAdd> left = [.. earlier.Concat(added).Where(file => removed.Contains(file.Path)).DistinctBy(file => file.Key)];
        return new TableDiff(added.FindAll(file => file.DataChange), left);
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

    private static bool IsSameSchema(DeltaMetadata one, DeltaMetadata other) =>
        one.SchemaString == other.SchemaString && one.PartitionColumns.SequenceEqual(other.PartitionColumns);

    public static UntrackedRowsException Expired() => new("the version that was read last is no longer retained");
}
