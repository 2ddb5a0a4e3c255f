namespace Pipeline.Storage;

/// <summary>Opens rows that a table no longer has. They come with their own sources, on which the user's rights are checked.</summary>
internal sealed class VersionReader(DatasetCatalog datasets)
{
    /// <summary>A version that time travel or a restore asks for.</summary>
    /// <exception cref="DataPolicyException">The user may not read it.</exception>
    public async Task<DatasetSnapshot> OpenAsync(DeltaSnapshot latest, DatasetVersion wanted, CancellationToken ct)
    {
        var past = await datasets.Log.ReadAsync(latest, wanted, ct);
        var rows = RowsOf(past, latest);
        if (await datasets.Access.GrantsApplyAsync(ct))
            await datasets.Access.EnsureVersionAsync(rows, await FindSuccessionAsync(datasets.Log, latest, past, ct), ct);
        return rows;
    }

    /// <summary>The files that were added after a version. Those that a compaction has merged may have been replaced since.</summary>
    /// <exception cref="DataPolicyException">The user may not read them.</exception>
    public async Task<DatasetSnapshot> OpenAddedAsync(DeltaSnapshot latest, long after, IReadOnlyList<DeltaAdd> files, CancellationToken ct)
    {
        var rows = DatasetCatalog.SnapshotOf(latest, files);
        if (TableLineage.Of(latest.Metadata).Revision > after && !files.All(file => latest.Files.ContainsKey(file.Key)))
            rows = WithAllSources(rows, latest);
        await datasets.Access.EnsureVersionAsync(rows, null, ct);
        return rows;
    }

    /// <summary>A version with the sources that count for it.</summary>
    public static DatasetSnapshot RowsOf(DeltaSnapshot past, DeltaSnapshot latest)
    {
        var rows = DatasetCatalog.SnapshotOf(past);
        return past.Version < latest.Version && !TableLineage.IsVersioned(past.Metadata) ? WithAllSources(rows, latest) : rows;
    }

    private static DatasetSnapshot WithAllSources(DatasetSnapshot rows, DeltaSnapshot latest) =>
        rows with { Metadata = TableLineage.Of(latest.Metadata).OfAllVersions().RecordIn(rows.Metadata!) };

    /// <summary>Null for the latest version.</summary>
    public static async Task<Succession?> FindSuccessionAsync(DeltaLog log, DeltaSnapshot latest, DeltaSnapshot past, CancellationToken ct)
    {
        if (past.Version == latest.Version) return null;
        var at = (await log.CommitAtAsync(past, past.Version + 1, ct))?.At ?? past.CommittedAt;
        var lost = past.Columns.ExceptBy(latest.Columns.Select(one => one.Name), one => one.Name, StringComparer.OrdinalIgnoreCase);
        var isOfAnotherTable = TableLineage.Of(past.Metadata).FollowsVersion != TableLineage.Of(latest.Metadata).FollowsVersion;
        return new Succession(at, lost.Any() || isOfAnotherTable);
    }
}

/// <summary>The end of a version as the latest.</summary>
/// <param name="At">When the next one was committed.</param>
/// <param name="HasDroppedColumns">Whether it has columns that the table lacks now. All those of a predecessor count so.</param>
internal sealed record Succession(DateTimeOffset At, bool HasDroppedColumns);
