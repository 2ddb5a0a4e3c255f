namespace Pipeline.Storage;

/// <summary>Opens rows that a table no longer has. The user needs a grant from their time, and the right to their sources.</summary>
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
    /// <exception cref="UntrackedRowsException">They may have rows that were deleted before the user's grant.</exception>
    public async Task<DatasetSnapshot> OpenAddedAsync(DeltaSnapshot latest, long after, IReadOnlyList<DeltaAdd> files, CancellationToken ct)
    {
        var rows = DatasetCatalog.SnapshotOf(latest, files);
        var hasLeft = !files.All(file => latest.Files.ContainsKey(file.Key));
        if (hasLeft && TableLineage.Of(latest.Metadata).Revision > after) rows = WithAllSources(rows, latest);
        await datasets.Access.EnsureVersionAsync(rows, null, ct);
        for (var version = hasLeft ? await FirstCoveredAsync(latest, ct) : 0; version > after + 1; version--)
        {
            if (await datasets.Log.CommitAtAsync(latest, version, ct) is not { Removed.Count: 0 })
                throw new UntrackedRowsException($"version {version} removed rows before you were granted the table");
        }

        return rows;
    }

    /// <summary>The first version that the user's grants cover.</summary>
    public async Task<long> FirstCoveredAsync(DeltaSnapshot latest, CancellationToken ct) =>
        await datasets.Access.ReadableSinceAsync(DataUse.Dataset(latest.Dataset), ct) is var since && since == default ? 0
            : await datasets.Log.VersionAtAsync(latest, since.AddTicks(-1), ct);

    /// <summary>Whether they cover one version. That reads at most one commit.</summary>
    public async Task<bool> IsCoveredAsync(DeltaSnapshot latest, long version, CancellationToken ct) => version >= latest.Version
        || (await datasets.Access.ReadableSinceAsync(DataUse.Dataset(latest.Dataset), ct) is var since
            && (since == default || (await datasets.Log.CommitAtAsync(latest, version + 1, ct))?.At >= since));

    /// <summary>A version with the sources that count for it.</summary>
    public static DatasetSnapshot RowsOf(DeltaSnapshot past, DeltaSnapshot latest)
    {
        var rows = DatasetCatalog.SnapshotOf(past);
        if (past.Version >= latest.Version) return rows;
        rows = rows with { WasLatestAt = past.CommittedAt };
        return TableLineage.IsVersioned(past.Metadata) ? rows : WithAllSources(rows, latest);
    }

    private static DatasetSnapshot WithAllSources(DatasetSnapshot rows, DeltaSnapshot latest) =>
        rows with { Metadata = TableLineage.Of(latest.Metadata).OfAllVersions().RecordIn(rows.Metadata!) };

    /// <summary>Null for the latest version.</summary>
    public static async Task<Succession?> FindSuccessionAsync(DeltaLog log, DeltaSnapshot latest, DeltaSnapshot past, CancellationToken ct)
    {
        if (past.Version == latest.Version) return null;
        return new Succession((await log.CommitAtAsync(past, past.Version + 1, ct))?.At ?? past.CommittedAt);
    }
}

/// <summary>The end of a version as the latest.</summary>
/// <param name="At">When the next one was committed.</param>
internal sealed record Succession(DateTimeOffset At);
