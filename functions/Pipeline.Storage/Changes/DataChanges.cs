namespace Pipeline.Storage;

/// <summary>Finds the commits that have changed a table's rows, unlike a compaction or a comment.</summary>
internal static class DataChanges
{
    // Beyond so many commits without a change, one is assumed.
    private const int MaxCommits = 100;

    /// <summary>The last such version after another; that other if there is none. A commit that cannot be read counts as one.</summary>
    public static async Task<long> LastVersionAsync(DeltaLog log, DeltaSnapshot table, long after, CancellationToken ct)
    {
        for (var version = table.Version; version > after; version--)
        {
            var commit = table.Version - version < MaxCommits ? await log.ReadCommitAsync(table, version, ct) : null;
            if (commit is null || commit.Exists(ChangesRows)) return version;
        }

        return after;
    }

    /// <summary>Whether a materialized view's source has other rows than the view has read.</summary>
    public static async Task<bool> HaveFollowedAsync(DatasetCatalog datasets, ViewSource source, long read, CancellationToken ct) =>
        (await datasets.Relations.FindAsync(source.Dataset, ct)).Table is not { } table || table.Metadata.Id != source.TableId
        || await LastVersionAsync(datasets.Log, table, read, ct) > read;

    private static bool ChangesRows(DeltaAction action) =>
        action is { IsErased: true } or { Add.DataChange: true } or { Remove.DataChange: true };
}
