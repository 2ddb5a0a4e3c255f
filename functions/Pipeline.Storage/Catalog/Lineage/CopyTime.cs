namespace Pipeline.Storage;

/// <summary>
/// Since when a table's rows have been read from its sources. Appending to a table or changing it keeps rows that are older, so only
/// a query that replaces all rows, or the refresh of a view, moves that time.
/// </summary>
internal static class CopyTime
{
    private const string AppId = "pipeline.copiedAt";

    /// <summary>That of a table's latest version.</summary>
    public static DateTimeOffset Of(DeltaSnapshot table) => table.Transactions.GetValueOrDefault(AppId) is { Version: > 0 } stamp
        ? DateTimeOffset.FromUnixTimeMilliseconds(stamp.Version) : OfAllVersions(table.Metadata);

    /// <summary>One that holds for every version of a table.</summary>
    public static DateTimeOffset OfAllVersions(DeltaMetadata table) => DateTimeOffset.FromUnixTimeMilliseconds(table.CreatedTime ?? 0);

    /// <summary>A change with the time that it sets, if it sets any. A restore brings back rows of any age.</summary>
    public static TableChange Stamp(TableChange change, DeltaSnapshot? before, long now)
    {
        if (before is null || change is not ({ Sources.Count: > 0 } and ({ EndsSources: true } or { View: not null }))) return change;
        var stamp = new DeltaTransaction { AppId = AppId, Version = DeltaOperations.IsRestore(change.Operation) ? 0 : now };
        return change with { Transactions = [.. change.Transactions, stamp] };
    }
}
